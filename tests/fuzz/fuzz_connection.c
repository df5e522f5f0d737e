/* Drives one client connection from raw socket bytes: PROXY header, pipelined HTTP requests, file transfers and the
 * WebSocket upgrade. API requests get a fixed response; fuzz_http.c covers what the edge core does with them.
 *
 * Input: one byte of flags, one byte that chooses the read boundaries, then the stream. The stream is sent twice, whole
 * and in pieces, and the edge must see the same requests both times. "$PUT" and "$GET" in the stream are replaced with
 * signed file links. */
#include <assert.h>
#include <errno.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "edge/http/http_conn.h"
#include "edge/http/http_media.h"
#include "edge/ws/ws.h"
#include "mesh/base/num.h"
#include "mesh/base/rand.h"
#include "tests/fuzz/fuzz.h"

enum {
    FROM_PROXY = 1,     /* the peer is a trusted proxy */
    PROXY_PROTOCOL = 2, /* trusted proxies send a PROXY header */
    NO_RESPONSE = 4,    /* API requests stay unanswered */
    NO_ROOM = 8         /* the edge has reached its connection limit */
};

#define PROXY_ADDRESS 0xc0000201u /* 192.0.2.1; only a label, the transport is a socket pair */
#define BODY_MAX 20000u           /* large enough to need several reads */
#define FILE_ID "6b2c36af9098423e2de53e654019f91f"
#define IDLE_TURNS 20
#define LATER_MS 100000 /* later than every socket timeout */

typedef struct trace {
    mesh_buf requests;  /* requests passed to the handler */
    mesh_buf responses; /* what the client received */
} trace;

static struct {
    uv_loop_t uv;
    mesh_allow proxies;
    mesh_conf *conf;
    edge_core *core;
    edge_ws *ws;
    edge_http_static *http;
    edge_media *media;
    edge_media_conns *files;
    edge_http_conns *conns;
    edge_conn_limit_table *addresses;
    mesh_out *out;
    mesh_arena *arena;
    uint8_t flags;
    bool open;       /* the edge holds the socket */
    uint64_t caller; /* ID of the pending request; 0 if none */
    trace *trace;
} edge;

static void record(const char *kind, const edge_http_head *head, mesh_slice body)
{
    const mesh_slice parts[] = { head->path, head->query, head->host, head->token, body };
    mesh_buf *out = &edge.trace->requests;
    mesh_buf_printf(out, "%s %d", kind, (int)head->method);
    mesh_buf_put(out, &head->address, sizeof head->address);
    for (size_t i = 0; i < sizeof parts / sizeof *parts; i++) {
        mesh_buf_printf(out, " %zu:", parts[i].size);
        mesh_buf_put(out, parts[i].data, parts[i].size);
    }
}

static mesh_err on_open(void *arg, const edge_http_head *head, edge_session_id *session_p)
{
    (void)arg;
    record("upgrade", head, (mesh_slice){ 0 });
    return edge_core_open(edge.core, head->kind, NULL, mesh_clock_now(), session_p);
}

static void on_adopt(void *arg, edge_session_id session, edge_codec_kind kind, int fd, edge_conn_limit *address,
                     mesh_slice request)
{
    (void)arg;
    edge_ws_adopt(edge.ws, session, kind, fd, address, request);
}

static void on_file(void *arg, int fd, edge_conn_limit *address, mesh_slice request)
{
    (void)arg;
    mesh_buf_puts(&edge.trace->requests, "file");
    edge_media_conns_add(edge.files, fd, address, request);
}

static size_t body_max(void *arg, const edge_http_head *head)
{
    (void)arg;
    (void)head;
    return BODY_MAX;
}

static mesh_err on_ask(void *arg, uint64_t caller, const edge_http_head *head, mesh_slice body)
{
    (void)arg;
    assert(edge.caller == 0 && body.size <= BODY_MAX && (head->length == 0 || head->length == body.size));
    record("call", head, body);
    edge.caller = caller;
    return MESH_OK;
}

static void on_gone(void *arg, uint64_t caller)
{
    (void)arg;
    assert(caller == edge.caller);
    edge.caller = 0;
}

static void on_metrics(void *arg, mesh_buf *out)
{
    (void)arg;
    edge_http_conns_print_stats(edge.conns, "edge1", out);
}

static void on_release(void *arg, edge_conn_limit *address)
{
    (void)arg;
    assert(edge.open);
    edge_conn_limit_drop(edge.addresses, address);
    edge.open = false;
}

static void start(void)
{
    static const char key[] = "0123456789abcdef0123456789abcdef";
    edge_core_conf core = { .conf = fuzz_conf_nodes(),
                            .self = FUZZ_EDGE,
                            .seed = 1,
                            .keys = edge_jwt_keys_of_text((mesh_slice){ (const uint8_t *)key, sizeof key - 1 }) };
    edge.arena = mesh_arena_new();
    edge.out = mesh_out_new(FUZZ_NODES);
    edge.core = edge_core_new(&core, mesh_clock_now());
    edge.conf = mesh_conf_new();
    edge_ws_conf ws = { .uv = &edge.uv, .core = edge.core, .out = edge.out, .release = on_release };
    if (uv_loop_init(&edge.uv) != 0 || mesh_ip_filter_parse("192.0.2.1", &edge.proxies) != MESH_OK ||
        edge_ws_new(&ws, &edge.ws) != MESH_OK || edge_http_static_new("web/console", &edge.http) != MESH_OK ||
        mesh_conf_set(edge.conf, "media.dir", fuzz_dir()) != MESH_OK ||
        mesh_conf_set(edge.conf, "media.free_min_mib", "1") != MESH_OK ||
        edge_media_new(edge.conf, &edge.media) != MESH_OK) {
        abort();
    }
    edge.addresses = edge_conn_limit_new(100, &edge.proxies);
    edge.files =
        edge_media_conns_new(&(edge_media_conns_conf){ .uv = &edge.uv, .media = edge.media, .release = on_release });
}

static int connect_client(void)
{
    static const edge_http_conn_handler handler = { .open = on_open,
                                                    .adopt = on_adopt,
                                                    .file = on_file,
                                                    .body_max = body_max,
                                                    .submit = on_ask,
                                                    .disconnected = on_gone,
                                                    .metrics = on_metrics };
    int fds[2];
    uint32_t from = (edge.flags & FROM_PROXY) != 0 ? PROXY_ADDRESS : INADDR_LOOPBACK;
    struct sockaddr_in peer = { .sin_family = AF_INET, .sin_addr.s_addr = htonl(from) };
    edge_conn_limit *address;
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, fds) != 0 ||
        edge_conn_limit_hold(edge.addresses, (struct sockaddr *)&peer, &address) != MESH_OK) {
        abort();
    }
    edge.conns = edge_http_conns_new(&(edge_http_conn_conf){ .uv = &edge.uv,
                                                             .http = edge.http,
                                                             .origins = "https://example.org",
                                                             .proxy_protocol = (edge.flags & PROXY_PROTOCOL) != 0,
                                                             .handler = &handler,
                                                             .release = on_release });
    edge.open = true;
    edge_http_conns_add(edge.conns, fds[0], address, (edge.flags & NO_ROOM) != 0 ? 503 : 0);
    return fds[1];
}

/* Runs the edge once and reads its responses. Returns whether there were any. */
static bool turn(int fd, uv_run_mode mode, mesh_ms later)
{
    uv_run(&edge.uv, mode);
    while (edge.caller != 0 && (edge.flags & NO_RESPONSE) == 0) {
        edge_reply reply = { .caller = edge.caller, .status = 200, .type = "application/json" };
        edge.caller = 0;
        edge_http_conns_reply(edge.conns, &reply);
    }
    mesh_time now = mesh_clock_now();
    now.mono += later;
    (void)edge_http_conns_tick(edge.conns, now.mono);
    (void)edge_core_turn(edge.core, now, edge.out);
    edge_ws_flush(edge.ws, now);
    (void)edge_ws_tick(edge.ws, now);
    edge_ws_resume(edge.ws);
    fuzz_drain(edge.out, edge.arena);

    uint8_t piece[16384];
    size_t before = edge.trace->responses.size;
    for (ssize_t n; (n = recv(fd, piece, sizeof piece, 0)) > 0;) {
        mesh_buf_put(&edge.trace->responses, piece, (size_t)n);
    }
    return edge.trace->responses.size > before;
}

/* Sends the stream in pieces of 1 to piece_max bytes, or all at once if piece_max is 0. Then waits until the edge
 * releases the socket. */
static void run(mesh_slice stream, size_t piece_max, trace *out)
{
    mesh_rand rand = { piece_max };
    edge.trace = out;
    int fd = connect_client();
    while (stream.size > 0 && edge.open && edge.caller == 0) {
        size_t size = piece_max > 0 ? 1 + (size_t)mesh_rand_below(&rand, piece_max) : stream.size;
        ssize_t n = send(fd, stream.data, mesh_min(size, stream.size), MSG_NOSIGNAL);
        if (n < 0 && errno != EAGAIN) {
            break;
        }
        if (n > 0) {
            stream = (mesh_slice){ stream.data + n, stream.size - (size_t)n };
        }
        (void)turn(fd, UV_RUN_NOWAIT, 0);
    }
    (void)shutdown(fd, SHUT_WR);
    for (unsigned idle = 0; edge.open;) {
        assert(idle < 1000);                                     /* no input may leak a socket */
        bool transfers = edge_media_conns_count(edge.files) > 0; /* file transfers run in other threads */
        bool answered = turn(fd, transfers ? UV_RUN_ONCE : UV_RUN_NOWAIT, idle > IDLE_TURNS ? LATER_MS : 0);
        idle = answered || transfers ? 0 : idle + 1;
        /* Stop waiting if an API request is unanswered. This fuzz target never times such a request out, so the socket
         * would stay open. */
        if (idle > IDLE_TURNS && edge.caller != 0) {
            break;
        }
    }
    edge_http_conns_destroy(&edge.conns);
    assert(!edge.open && edge.caller == 0 && edge_conn_limit_count(edge.addresses) == 0);
    uv_run(&edge.uv, UV_RUN_NOWAIT);
    close(fd);
}

static void expand_links(mesh_slice input, mesh_buf *out)
{
    edge_media_signed_url link = { .until = INT64_MAX, .id = FILE_ID, .size = 5, .type = "image/png", .name = "a.png" };
    const uint8_t *at = input.data, *end = input.data + input.size;
    for (const uint8_t *mark; (mark = memchr(at, '$', (size_t)(end - at))) != NULL && end - mark >= 4;) {
        link.upload = memcmp(mark, "$PUT", 4) == 0;
        bool is_link = link.upload || memcmp(mark, "$GET", 4) == 0;
        mesh_buf_put(out, at, (size_t)(mark - at) + !is_link);
        if (is_link) {
            edge_media_signed_url_put(edge_media_key(edge.media), &link, out);
        }
        at = mark + (is_link ? 4 : 1);
    }
    mesh_buf_put(out, at, (size_t)(end - at));
}

/* Returns true if the edge served a static file. After such a response, the edge closes the connection if the next
 * request has already arrived. The responses then depend on how the input was split, and cannot be compared. */
static bool depends_on_timing(const trace *t)
{
    return t->responses.size > 0 && memmem(t->responses.data, t->responses.size, "\r\nETag: ", 8) != NULL;
}

/* provided by libFuzzer; NULL in the replay build */
size_t LLVMFuzzerMutate(uint8_t *data, size_t size, size_t max) __attribute__((weak));
size_t LLVMFuzzerCustomMutator(uint8_t *data, size_t size, size_t max, unsigned seed);

/* Parsers tend to disagree on line endings, which random mutations rarely change. One mutation in eight therefore
 * removes a CR or an LF. */
size_t LLVMFuzzerCustomMutator(uint8_t *data, size_t size, size_t max, unsigned seed)
{
    mesh_rand rand = { seed };
    if (size > 2 && mesh_rand_below(&rand, 8) == 0) {
        size_t at = 2 + (size_t)mesh_rand_below(&rand, size - 2);
        for (uint64_t skip = mesh_rand_below(&rand, 4); at < size; at++) {
            if ((data[at] == '\r' || data[at] == '\n') && skip-- == 0) {
                memmove(data + at, data + at + 1, size - at - 1);
                return size - 1;
            }
        }
    }
    return LLVMFuzzerMutate(data, size, max);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (size < 3) {
        return 0;
    }
    if (edge.core == NULL) {
        start();
    }
    mesh_buf stream = { 0 };
    trace whole = { 0 }, split = { 0 };
    edge.flags = data[0];
    expand_links((mesh_slice){ data + 2, size - 2 }, &stream);
    run(mesh_buf_slice(&stream), 0, &whole);
    run(mesh_buf_slice(&stream), 1u + data[1] + stream.size / 512, &split);
    size_t common = mesh_min(whole.requests.size, split.requests.size);
    assert(common == 0 || memcmp(whole.requests.data, split.requests.data, common) == 0);
    assert(whole.requests.size == split.requests.size || depends_on_timing(&whole));
    mesh_buf_fini(&stream);
    mesh_buf_fini(&whole.requests);
    mesh_buf_fini(&whole.responses);
    mesh_buf_fini(&split.requests);
    mesh_buf_fini(&split.responses);
    return 0;
}
