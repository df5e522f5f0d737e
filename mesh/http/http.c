/* Asynchronous HTTP client that runs connection pools (mesh/http/curl_pool.h) on the libuv event loop. */
#include "mesh/http/http.h"

#include <assert.h>
#include <curl/curl.h>
#include <netinet/tcp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "mesh/base/alloc.h"
#include "mesh/base/num.h"
#include "mesh/http/curl_pool.h"
#include "mesh/http/curl_request.h"
#include "mesh/http/resolve.h"
#include "mesh/os/log.h"

#define HEADER_MAX 64 /* buffer size for a response header value */

typedef struct transfer {
    struct transfer *next, **link;
    mesh_http *http;
    void *ticket;
    mesh_curl_request options;
    struct lane *lane;
    mesh_curl_call call;
    struct curl_slist *headers, *pins;
    mesh_ms token_at;
    bool is_chunked, is_whole, is_too_large;
    mesh_buf answer;
    char retry_after[HEADER_MAX], date[HEADER_MAX], ttl[HEADER_MAX];
    char error[CURL_ERROR_SIZE]; /* libcurl's error message */
    bool tls_failed;
} transfer;

/* A pool with its handles in the event loop. */
typedef struct lane {
    uv_poll_t poll;
    uv_timer_t timer;
    unsigned open_handles; /* libuv closes them later, and the last one frees this struct */
    mesh_curl_pool *pool;
} lane;

struct mesh_http {
    mesh_http_conf conf;
    /* Untrusted hosts have their own pool, so that a hanging one cannot renew the connections to configured hosts. */
    lane *trusted, *untrusted;
    mesh_resolver *resolver;
    mesh_http_done *done;
    void *arg;
    transfer *transfers;
};

/* ---- requests ---- */

void mesh_http_request_clear(mesh_http_request *request)
{
    mesh_buf_clear(&request->url);
    mesh_buf_clear(&request->headers);
    mesh_buf_clear(&request->body);
    request->untrusted_host = false;
    request->token_at = 0;
    request->renewed_at = 0;
}

void mesh_http_request_fini(mesh_http_request *request)
{
    mesh_buf_fini(&request->url);
    mesh_buf_fini(&request->headers);
    mesh_buf_fini(&request->body);
}

void mesh_http_request_header(mesh_http_request *request, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    int n = vsnprintf(NULL, 0, format, args);
    va_end(args);
    assert(n > 0);
    char *to = (char *)mesh_buf_grow(&request->headers, (size_t)n + 1);
    va_start(args, format);
    (void)vsnprintf(to, (size_t)n + 1, format, args);
    va_end(args);
}

/* ---- request completion ---- */

static void transfer_destroy(transfer *t)
{
    *t->link = t->next;
    if (t->next) {
        t->next->link = t->link;
    }
    curl_easy_cleanup(t->call.easy);
    curl_slist_free_all(t->headers);
    curl_slist_free_all(t->pins);
    mesh_buf_fini(&t->answer);
    free(t);
}

static bool is_multiplexed(const transfer *t)
{
    long version = CURL_HTTP_VERSION_NONE;
    curl_easy_getinfo(t->call.easy, CURLINFO_HTTP_VERSION, &version);
    return version >= CURL_HTTP_VERSION_2_0;
}

static void finish(transfer *t, mesh_http_error error, int status)
{
    const mesh_http_reply reply = { .transport_error = error,
                                    .status = status,
                                    .tls = t->tls_failed ? t->error : NULL,
                                    .is_whole = t->is_whole,
                                    .is_too_large = t->is_too_large,
                                    .is_multiplexed = error == MESH_HTTP_ANSWERED && is_multiplexed(t),
                                    .token_at = t->token_at,
                                    .retry_after = t->retry_after[0] ? t->retry_after : NULL,
                                    .date = t->date[0] ? t->date : NULL,
                                    .ttl = t->ttl[0] ? t->ttl : NULL,
                                    .body = mesh_buf_slice(&t->answer) };
    t->http->done(t->http->arg, t->ticket, &reply);
    transfer_destroy(t);
}

static mesh_http_error transport_error_of(const transfer *t, CURLcode code)
{
    if (t->options.bad_address) {
        return MESH_HTTP_BAD_ADDRESS;
    }
    switch (code) {
    case CURLE_OPERATION_TIMEDOUT:
        return MESH_HTTP_TIMEOUT;
    case CURLE_SEND_ERROR:
    case CURLE_RECV_ERROR:
    case CURLE_GOT_NOTHING:
    case CURLE_PARTIAL_FILE:
    case CURLE_SEND_FAIL_REWIND:
    case CURLE_WEIRD_SERVER_REPLY:
    case CURLE_UNSUPPORTED_PROTOCOL: /* the response has no status line */
    case CURLE_HTTP2:
    case CURLE_HTTP2_STREAM:
        return MESH_HTTP_DISCONNECTED;
    default:
        return MESH_HTTP_UNREACHABLE;
    }
}

/* Returns true if the whole body arrived. Some responses declare no length and end when the connection closes. For such
 * a response, an empty body counts as incomplete, because the connection may have been cut after the headers. */
static bool is_body_complete(const transfer *t, CURLcode code, long status)
{
    curl_off_t length = -1;
    curl_easy_getinfo(t->call.easy, CURLINFO_CONTENT_LENGTH_DOWNLOAD_T, &length);
    bool has_end = length >= 0 || t->is_chunked || status == 204 || is_multiplexed(t);
    return code == CURLE_OK && (has_end || t->answer.size > 0);
}

static void complete(transfer *t)
{
    const CURLcode code = t->call.result;
    long status = 0;
    curl_easy_getinfo(t->call.easy, CURLINFO_RESPONSE_CODE, &status);
    t->is_whole = is_body_complete(t, code, status);
    t->is_too_large = code == CURLE_WRITE_ERROR;
    /* A request counts as answered once a final HTTP status has arrived, even if the body is too long or incomplete.
     * The status alone is enough to decide the result of a notification. */
    mesh_http_error error = status >= 200 ? MESH_HTTP_ANSWERED : transport_error_of(t, code);
    t->tls_failed = code == CURLE_PEER_FAILED_VERIFICATION || code == CURLE_SSL_CONNECT_ERROR;
    if (error != MESH_HTTP_ANSWERED) {
        mesh_log(MESH_DEBUG, "push_no_answer", "error=%s", curl_easy_strerror(code));
    }
    finish(t, error, (int)status);
}

/* ---- libuv integration ---- */

static void on_timer(uv_timer_t *timer);

static void set_timer(lane *l)
{
    const mesh_ms timeout = mesh_curl_pool_timeout(l->pool);
    if (timeout == MESH_NEVER) {
        uv_timer_stop(&l->timer);
    } else {
        uv_timer_start(&l->timer, on_timer, (uint64_t)timeout, 0);
    }
}

static void run(lane *l)
{
    mesh_curl_pool_run(l->pool);
    for (const mesh_curl_call *call; (call = mesh_curl_pool_take(l->pool)) != NULL;) {
        complete(call->owner);
    }
    set_timer(l);
}

static void on_timer(uv_timer_t *timer)
{
    run(timer->data);
}

static void on_readable(uv_poll_t *poll, int status, int events)
{
    (void)status;
    (void)events;
    run(poll->data);
}

static lane *open_lane(uv_loop_t *uv, unsigned connections)
{
    lane *l = mesh_alloc(sizeof *l);
    l->pool = mesh_curl_pool_new(connections, MESH_HTTP_CONNECTIONS_MAX);
    uv_timer_init(uv, &l->timer);
    int rc = uv_poll_init(uv, &l->poll, mesh_curl_pool_fd(l->pool));
    assert(rc == 0);
    l->timer.data = l->poll.data = l;
    l->open_handles = 2;
    uv_poll_start(&l->poll, UV_READABLE, on_readable);
    return l;
}

static void on_handle_closed(uv_handle_t *handle)
{
    lane *l = handle->data;
    if (--l->open_handles == 0) {
        free(l);
    }
}

static void close_lane(lane *l)
{
    uv_close((uv_handle_t *)&l->poll, on_handle_closed);
    uv_close((uv_handle_t *)&l->timer, on_handle_closed);
    mesh_curl_pool_destroy(&l->pool);
}

/* ---- request setup ---- */

static size_t on_header(char *data, size_t size, size_t n, void *arg)
{
    transfer *t = arg;
    const struct {
        const char *name;
        char *value;
    } kept[] = { { "retry-after:", t->retry_after }, { "date:", t->date }, { "ttl:", t->ttl } };
    static const char chunked[] = "transfer-encoding:";
    t->is_chunked =
        t->is_chunked || (n * size >= sizeof chunked && strncasecmp(data, chunked, sizeof chunked - 1) == 0);
    for (size_t i = 0; i < sizeof kept / sizeof *kept; i++) {
        size_t head = strlen(kept[i].name);
        if (n * size > head && strncasecmp(data, kept[i].name, head) == 0) {
            const char *from = data + head;
            size_t rest = n * size - head;
            for (; rest > 0 && *from == ' '; rest--) {
                from++;
            }
            for (; rest > 0 && (from[rest - 1] == '\r' || from[rest - 1] == '\n'); rest--) {
            }
            snprintf(kept[i].value, HEADER_MAX, "%.*s", (int)rest, from);
        }
    }
    return n * size;
}

/* Sets TCP_USER_TIMEOUT, so that the kernel closes a connection whose peer has stopped acknowledging data. If the
 * network silently drops a connection, its requests then fail without waiting for the request timeout. */
static int set_up_socket(void *arg, curl_socket_t fd, curlsocktype purpose)
{
    unsigned ms = MESH_HTTP_CONNECT_MS;
    (void)arg;
    (void)purpose;
    (void)setsockopt(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, &ms, sizeof ms);
    return CURL_SOCKOPT_OK;
}

static void set_connection(CURL *easy, const char *url)
{
    curl_easy_setopt(easy, CURLOPT_HTTP_VERSION, (long)CURL_HTTP_VERSION_2TLS);
    /* Prefer multiplexing to opening another connection. Without TLS, libcurl would wait for the first response to
     * learn that it cannot multiplex, so one slow request would delay all others. */
    curl_easy_setopt(easy, CURLOPT_PIPEWAIT, strncasecmp(url, "https:", 6) == 0 ? 1L : 0L);
    curl_easy_setopt(easy, CURLOPT_TCP_KEEPALIVE, 1L);
    curl_easy_setopt(easy, CURLOPT_TCP_KEEPIDLE, (long)MESH_HTTP_KEEPALIVE_S);
    curl_easy_setopt(easy, CURLOPT_TCP_KEEPINTVL, (long)MESH_HTTP_KEEPALIVE_S);
    curl_easy_setopt(easy, CURLOPT_MAXAGE_CONN, (long)MESH_HTTP_IDLE_S);
    curl_easy_setopt(easy, CURLOPT_SOCKOPTFUNCTION, set_up_socket);
}

static void set_request(transfer *t, const mesh_http_request *request)
{
    const char *header = (const char *)request->headers.data;
    const char *end = header + request->headers.size;
    for (; header && header < end; header += strlen(header) + 1) {
        t->headers = curl_slist_append(t->headers, header);
    }
    if (request->renewed_at > 0) {
        mesh_ms age = (mesh_clock_now().mono - request->renewed_at) / 1000;
        curl_easy_setopt(t->call.easy, CURLOPT_MAXLIFETIME_CONN, (long)mesh_later(age, 1));
    }
    curl_easy_setopt(t->call.easy, CURLOPT_HTTPHEADER, t->headers);
    curl_easy_setopt(t->call.easy, CURLOPT_POSTFIELDSIZE, (long)request->body.size);
    curl_easy_setopt(t->call.easy, CURLOPT_COPYPOSTFIELDS, request->body.data);
    curl_easy_setopt(t->call.easy, CURLOPT_HEADERFUNCTION, on_header);
    curl_easy_setopt(t->call.easy, CURLOPT_HEADERDATA, t);
    curl_easy_setopt(t->call.easy, CURLOPT_ERRORBUFFER, t->error);
}

static void start(transfer *t)
{
    mesh_curl_pool_start(t->lane->pool, &t->call);
    set_timer(t->lane);
}

static void on_resolved(void *arg, mesh_http_error error, const char *pins)
{
    transfer *t = arg;
    if (error != MESH_HTTP_ANSWERED) {
        finish(t, error, 0);
        return;
    }
    t->pins = curl_slist_append(NULL, pins);
    curl_easy_setopt(t->call.easy, CURLOPT_RESOLVE, t->pins);
    start(t);
}

static void start_foreign(transfer *t, const char *url)
{
    CURLU *parts = curl_url();
    char *host = NULL, *port = NULL;
    bool ok = curl_url_set(parts, CURLUPART_URL, url, 0) == CURLUE_OK &&
              curl_url_get(parts, CURLUPART_HOST, &host, 0) == CURLUE_OK &&
              curl_url_get(parts, CURLUPART_PORT, &port, CURLU_DEFAULT_PORT) == CURLUE_OK;
    if (!ok) {
        finish(t, MESH_HTTP_BAD_ADDRESS, 0);
    } else if (host[0] == '[') {
        /* An IPv6 literal needs no DNS lookup. The address filter checks it when libcurl opens the socket. */
        start(t);
    } else {
        mesh_resolve(t->http->resolver, host, port, on_resolved, t);
    }
    curl_free(host);
    curl_free(port);
    curl_url_cleanup(parts);
}

void mesh_http_post(mesh_http *http, const mesh_http_request *request, void *ticket)
{
    transfer *t = mesh_alloc(sizeof *t);
    char *url = mesh_alloc(request->url.size + 1);
    memcpy(url, request->url.data, request->url.size);
    t->http = http;
    t->lane = request->untrusted_host ? http->untrusted : http->trusted;
    t->call.owner = t;
    t->ticket = ticket;
    t->token_at = request->token_at;
    t->options = (mesh_curl_request){ .plain = http->conf.plain,
                                      .ca_file = http->conf.ca_file,
                                      .connect_ms = MESH_HTTP_CONNECT_MS,
                                      .timeout_ms = http->conf.answer_ms,
                                      .body = &t->answer,
                                      .body_max = http->conf.body_max,
                                      .public_only = request->untrusted_host,
                                      .allow = http->conf.allow };
    t->call.easy = mesh_curl_request_new(&t->options, url);
    t->next = http->transfers;
    t->link = &http->transfers;
    if (t->next) {
        t->next->link = &t->next;
    }
    http->transfers = t;
    set_connection(t->call.easy, url);
    set_request(t, request);
    if (request->untrusted_host) {
        start_foreign(t, url);
    } else {
        start(t);
    }
    free(url);
}

/* ---- lifecycle ---- */

mesh_http *mesh_http_new(mesh_loop *loop, const mesh_http_conf *conf, mesh_http_done *done, void *arg)
{
    mesh_http *http = mesh_alloc(sizeof *http);
    http->conf = *conf;
    http->conf.answer_ms = conf->answer_ms > 0 ? conf->answer_ms : MESH_HTTP_ANSWER_MS;
    http->conf.body_max = conf->body_max > 0 ? conf->body_max : MESH_HTTP_BODY_MAX;
    http->trusted = open_lane(mesh_loop_uv(loop), conf->connections);
    http->untrusted = open_lane(mesh_loop_uv(loop), conf->connections);
    http->resolver = mesh_resolver_new(loop, conf->allow);
    http->done = done;
    http->arg = arg;
    return http;
}

void mesh_http_destroy(mesh_http **http_p)
{
    mesh_http *http = *http_p;
    if (!http) {
        return;
    }
    mesh_resolver_destroy(&http->resolver);
    while (http->transfers) {
        mesh_curl_pool_cancel(http->transfers->lane->pool, &http->transfers->call);
        transfer_destroy(http->transfers);
    }
    close_lane(http->trusted);
    close_lane(http->untrusted);
    free(http);
    *http_p = NULL;
}
