/* Connects to edges with libwebsockets. The callback sequences are:
 * - WebSocket: ESTABLISHED, message fragments (client/partial.c), CLOSED.
 * - HTTP without TLS, on a raw connection: WRITEABLE for the request (client/ask.c), RX for the response
 *   (client/answer.c), CLOSE.
 * - HTTP with TLS: libwebsockets writes the head and parses the response, until COMPLETED.
 * A connection ends with the first of a CLOSE, CONNECTION_ERROR, or the destruction of its wsi.
 *
 * A wsi is the libwebsockets handle of a connection. Its opaque data points to the client_wire. Releasing the wsi sets
 * that pointer to NULL, so later callbacks are ignored. */
#include "client/wire.h"

#include <libwebsockets.h>
#include <stdlib.h>
#include <string.h>

#include "client/ask.h"
#include "client/partial.h"
#include "client/tls.h"
#include "mesh/base/alloc.h"
#include "mesh/base/num.h"
#include "mesh/net/lws.h"
#include "mesh/version.h"

/* The size of the libwebsockets descriptor table, which would otherwise have a row for each possible descriptor. */
#define EMBEDDED_FILES 16 /* if the client is embedded in another program */
#define SPARE_FILES 256   /* otherwise, in addition to the caller's sockets */
/* Size in bytes of each chunk of an HTTP body. The same amount of buffer space is reserved for the request headers, not
 * counting the token. */
#define CHUNK_BYTES 16384
#define PROTOCOL "parley.v1.protobuf"

struct client_wire {
    client_wires *wires;
    void *arg;
    struct lws *wsi;
    /* True while lws_client_connect_via_info runs. A failure during that call is reported by dial(), not by the
     * `closed` callback. */
    bool opening;
    bool accepted;
    bool pings;
    client_wire_closing closing;
    mesh_buf in;      /* fragments of the current message */
    bool is_http;     /* the remaining fields are for HTTP */
    bool waits;       /* a response is pending */
    mesh_buf request; /* LWS_PRE bytes of padding, then the unsent data; empty if none */
    /* The bearer token. Stored only with TLS, where libwebsockets asks for the request headers in a later callback. */
    char *token;
    client_answer answer;
};

struct client_wires {
    mesh_lws lws;
    struct ssl_ctx_st *tls;
    const client_wire_handler *handler;
    mesh_buf tx;
};

/* ---- closing ---- */

static void detach(client_wire *wire)
{
    if (wire->wsi) {
        lws_set_opaque_user_data(wire->wsi, NULL);
        wire->wsi = NULL;
    }
}

static void destroy(client_wire *wire)
{
    detach(wire);
    mesh_buf_fini(&wire->in);
    mesh_buf_fini(&wire->request);
    client_answer_close(&wire->answer);
    free(wire->token);
    free(wire);
}

static void gone(client_wire *wire)
{
    detach(wire);
    wire->closing.idle = wire->is_http && !wire->waits;
    if (!wire->opening) {
        wire->wires->handler->closed(wire->arg, wire, &wire->closing);
        destroy(wire);
    }
}

void client_wire_drop(client_wire **wire_p)
{
    client_wire *wire = *wire_p;
    if (wire) {
        struct lws *wsi = wire->wsi;
        destroy(wire);
        if (wsi) {
            lws_set_timeout(wsi, PENDING_TIMEOUT_USER_OK, LWS_TO_KILL_ASYNC);
        }
        *wire_p = NULL;
    }
}

/* ---- connect ---- */

static mesh_err dial(client_wire *wire, const client_url *url, const char *local, client_wire **wire_p)
{
    struct lws_client_connect_info info = { 0 };
    info.context = wire->wires->lws.context;
    info.address = url->host;
    const client_host host = client_url_host(url);
    info.host = host.s;
    info.port = url->port;
    info.path = url->path;
    info.ssl_connection = url->tls ? LCCSCF_USE_SSL : 0;
    info.alpn = "http/1.1";
    info.local_protocol_name = PROTOCOL;
    info.iface = local;
    info.opaque_user_data = wire;
    info.pwsi = &wire->wsi;
    if (wire->token) {
        info.method = "POST";
        info.ssl_connection |= LCCSCF_HTTP_NO_FOLLOW_REDIRECT; /* never send the token to another host */
    } else if (wire->is_http) {
        info.method = "RAW";
    } else {
        info.protocol = PROTOCOL;
    }
    wire->opening = true;
    struct lws *wsi = lws_client_connect_via_info(&info);
    wire->opening = false;
    if (!wsi || !wire->wsi) { /* the connect failed, or a callback has already closed the connection */
        wire->wsi = NULL;
        destroy(wire);
        return MESH_IO;
    }
    *wire_p = wire;
    return MESH_OK;
}

mesh_err client_wire_open(client_wires *wires, const client_url *url, const char *local, void *arg,
                          client_wire **wire_p)
{
    client_wire *wire = mesh_alloc(sizeof *wire);
    wire->wires = wires;
    wire->arg = arg;
    return dial(wire, url, local, wire_p);
}

bool client_wire_was_accepted(const client_wire *wire)
{
    return wire->accepted;
}

/* ---- WebSockets ---- */

mesh_buf *client_wire_begin(client_wire *wire)
{
    mesh_buf *tx = &wire->wires->tx;
    if (lws_partial_buffered(wire->wsi) || lws_send_pipe_choked(wire->wsi)) {
        lws_callback_on_writable(wire->wsi);
        return NULL;
    }
    mesh_buf_clear(tx);
    mesh_buf_grow(tx, LWS_PRE);
    return tx;
}

bool client_wire_send(client_wire *wire)
{
    mesh_buf *tx = &wire->wires->tx;
    int n = (int)(tx->size - LWS_PRE);
    return lws_write(wire->wsi, tx->data + LWS_PRE, (size_t)n, LWS_WRITE_BINARY) >= n;
}

void client_wire_ping(client_wire *wire)
{
    wire->pings = true;
    lws_callback_on_writable(wire->wsi);
}

static int on_writable(client_wire *wire)
{
    if (wire->pings) {
        uint8_t ping[LWS_PRE + 1] = { 0 };
        wire->pings = false;
        return lws_write(wire->wsi, ping + LWS_PRE, 1, LWS_WRITE_PING) < 0 ? -1 : 0;
    }
    wire->wires->handler->writable(wire->arg, wire);
    return 0;
}

static int on_receive(client_wire *wire, mesh_slice piece)
{
    if (lws_is_first_fragment(wire->wsi)) {
        client_partial_clear(&wire->in);
    }
    bool last = lws_is_final_fragment(wire->wsi) && lws_remaining_packet_payload(wire->wsi) == 0;
    mesh_slice whole;
    mesh_err err = client_partial_put(&wire->in, piece, last, &whole);
    if (err == MESH_OK) {
        wire->wires->handler->received(wire->arg, wire, whole);
        client_partial_clear(&wire->in);
    }
    return err == MESH_TOO_BIG ? -1 : 0;
}

/* ---- requests ---- */

static void put_request(client_wire *wire, const client_url *url, const char *token, mesh_slice body)
{
    mesh_buf_grow(&wire->request, LWS_PRE);
    if (url->tls) {
        wire->token = mesh_strdup(client_ask_token(token));
    } else {
        client_ask_head(url, token, body.size, &wire->request);
    }
    mesh_buf_put(&wire->request, body.data, body.size);
    client_answer_close(&wire->answer);
    client_answer_open(&wire->answer);
    wire->waits = true;
}

mesh_err client_wire_post(client_wires *wires, const client_url *url, const char *local, const char *token,
                          mesh_slice body, void *arg, client_wire **wire_p)
{
    client_wire *wire = *wire_p;
    if (wire && !wire->waits && wire->answer.keep_alive) {
        put_request(wire, url, token, body);
        lws_callback_on_writable(wire->wsi);
        return MESH_OK;
    }
    client_wire_drop(wire_p);
    wire = mesh_alloc(sizeof *wire);
    wire->wires = wires;
    wire->arg = arg;
    wire->is_http = true;
    put_request(wire, url, token, body);
    return dial(wire, url, local, wire_p);
}

static int send_request(client_wire *wire)
{
    mesh_buf *out = &wire->request;
    if (out->size == 0) {
        return 0;
    }
    int n = (int)(out->size - LWS_PRE);
    /* libwebsockets buffers whatever the socket does not accept immediately. */
    bool sent = lws_write(wire->wsi, out->data + LWS_PRE, (size_t)n, LWS_WRITE_RAW) >= n;
    mesh_buf_fini(out);
    return sent ? 0 : -1;
}

/* Passes the HTTP response to the handler. The handler may close the connection and free `wire`. */
static int on_answer(client_wire *wire)
{
    client_answer answer = wire->answer;
    mesh_buf_init(&wire->answer.body);
    wire->answer.parser = NULL;
    wire->waits = false;
    wire->wires->handler->answered(wire->arg, wire, &answer);
    client_answer_close(&answer);
    return answer.keep_alive ? 0 : -1;
}

static int on_piece(client_wire *wire, mesh_slice piece)
{
    if (!wire->waits) {
        return -1; /* unsolicited data */
    }
    mesh_err err = client_answer_take(&wire->answer, piece);
    if (err == MESH_OK) {
        return on_answer(wire);
    }
    return err == MESH_AGAIN ? 0 : -1;
}

static void on_hung_up(client_wire *wire)
{
    struct lws *wsi = wire->wsi;
    if (wire->is_http && !wire->token && wire->waits && client_answer_end(&wire->answer) == MESH_OK) {
        on_answer(wire);
    }
    if (lws_get_opaque_user_data(wsi) == wire) {
        gone(wire);
    }
}

/* ---- HTTPS requests, one per connection, with the libwebsockets HTTP client ---- */

static bool add(struct lws *wsi, enum lws_token_indexes name, const char *value, uint8_t **at, uint8_t *end)
{
    return lws_add_http_header_by_token(wsi, name, (const uint8_t *)value, (int)strlen(value), at, end) == 0;
}

/* Appends the request headers at *at, where `size` bytes are free. */
static int add_headers(client_wire *wire, uint8_t **at, size_t size)
{
    char length[24], bearer[CLIENT_ASK_TOKEN_MAX + 8];
    uint8_t *end = *at + size;
    if (lws_add_http_header_by_name(wire->wsi, (const uint8_t *)"User-Agent:", (const uint8_t *)MESH_USER_AGENT,
                                    (int)strlen(MESH_USER_AGENT), at, end) != 0) {
        return -1;
    }
    if (!wire->token) { /* a WebSocket handshake */
        return 0;
    }
    /* With a long token, the request headers need two TLS records, and a partial write would send only the first.
     * libwebsockets writes the headers once and does not retry, so disable partial writes. */
    client_tls_allow_partial_writes(lws_get_ssl(wire->wsi), false);
    snprintf(length, sizeof length, "%zu", wire->request.size - LWS_PRE);
    snprintf(bearer, sizeof bearer, "Bearer %s", wire->token);
    if (!add(wire->wsi, WSI_TOKEN_HTTP_AUTHORIZATION, bearer, at, end) ||
        !add(wire->wsi, WSI_TOKEN_HTTP_CONTENT_TYPE, "application/x-protobuf", at, end) ||
        !add(wire->wsi, WSI_TOKEN_HTTP_CONTENT_LENGTH, length, at, end)) {
        return -1;
    }
    lws_client_http_body_pending(wire->wsi, 1);
    lws_callback_on_writable(wire->wsi);
    return 0;
}

static int send_body(client_wire *wire)
{
    client_tls_allow_partial_writes(lws_get_ssl(wire->wsi), true);
    mesh_buf *out = &wire->request;
    size_t left = out->size > LWS_PRE ? out->size - LWS_PRE : 0;
    size_t n = mesh_min(left, CHUNK_BYTES);
    if (n == 0) {
        return 0;
    }
    if (lws_write(wire->wsi, out->data + LWS_PRE, n, n == left ? LWS_WRITE_HTTP_FINAL : LWS_WRITE_HTTP) < (int)n) {
        return -1;
    }
    /* Discard n bytes. The last LWS_PRE bytes that were sent stay in the buffer, as the padding that libwebsockets
     * needs before the next chunk. */
    mesh_buf_shift(out, n);
    lws_client_http_body_pending(wire->wsi, n < left);
    lws_callback_on_writable(wire->wsi);
    return 0;
}

static void on_status(client_wire *wire)
{
    char type[CLIENT_ANSWER_HEADER_SIZE] = "";
    wire->closing.status = wire->answer.status = lws_http_client_http_response(wire->wsi);
    lws_hdr_copy(wire->wsi, type, sizeof type, WSI_TOKEN_HTTP_CONTENT_TYPE);
    wire->answer.has_frames = strcmp(type, "application/x-protobuf") == 0;
}

static int read_body(struct lws *wsi)
{
    char piece[LWS_PRE + CHUNK_BYTES];
    char *at = piece + LWS_PRE;
    int n = CHUNK_BYTES;
    return lws_http_client_read(wsi, &at, &n) < 0 ? -1 : 0; /* delivers the data to on_body */
}

static int on_body(client_wire *wire, mesh_slice piece)
{
    if (piece.size > CLIENT_ANSWER_MAX - wire->answer.body.size) {
        return -1;
    }
    mesh_buf_put(&wire->answer.body, piece.data, piece.size);
    return 0;
}

/* ---- libwebsockets ---- */

/* Returns true for the callback reasons that occur only on an open connection. If such a callback arrives after
 * client_wire_drop, on_lws closes the connection. */
static bool is_alive(enum lws_callback_reasons reason)
{
    return reason == LWS_CALLBACK_CLIENT_ESTABLISHED || reason == LWS_CALLBACK_CLIENT_RECEIVE ||
           reason == LWS_CALLBACK_CLIENT_WRITEABLE || reason == LWS_CALLBACK_RAW_ADOPT || reason == LWS_CALLBACK_RAW_RX;
}

static int on_lws(struct lws *wsi, enum lws_callback_reasons reason, void *user, void *in, size_t size)
{
    client_wire *wire = wsi ? lws_get_opaque_user_data(wsi) : NULL;
    if (!wire) {
        return is_alive(reason) ? -1 : 0;
    }
    wire->wsi = wsi;
    switch ((int)reason) {
    case LWS_CALLBACK_CLIENT_APPEND_HANDSHAKE_HEADER:
        wire->accepted = true;
        return add_headers(wire, in, size);
    case LWS_CALLBACK_CLIENT_ESTABLISHED:
        wire->closing.status = 0;
        wire->wires->handler->opened(wire->arg, wire);
        return 0;
    case LWS_CALLBACK_CLIENT_RECEIVE:
        return on_receive(wire, (mesh_slice){ in, size });
    case LWS_CALLBACK_CLIENT_RECEIVE_PONG:
        wire->wires->handler->ponged(wire->arg, wire);
        return 0;
    case LWS_CALLBACK_CLIENT_WRITEABLE:
        return on_writable(wire);
    case LWS_CALLBACK_ESTABLISHED_CLIENT_HTTP: /* any HTTP response, including the response to a WebSocket upgrade */
        on_status(wire);
        return 0;
    case LWS_CALLBACK_CLIENT_HTTP_WRITEABLE:
        return send_body(wire);
    case LWS_CALLBACK_RECEIVE_CLIENT_HTTP:
        return read_body(wsi);
    case LWS_CALLBACK_RECEIVE_CLIENT_HTTP_READ:
        return on_body(wire, (mesh_slice){ in, size });
    case LWS_CALLBACK_COMPLETED_CLIENT_HTTP:
        return on_answer(wire);
    case LWS_CALLBACK_RAW_ADOPT:
    case LWS_CALLBACK_RAW_CONNECTED: /* sent by newer libwebsockets releases */
        wire->accepted = true;
        lws_callback_on_writable(wsi);
        return 0;
    case LWS_CALLBACK_RAW_WRITEABLE:
        return send_request(wire);
    case LWS_CALLBACK_RAW_RX:
        return on_piece(wire, (mesh_slice){ in, size });
    /* `size` is nonzero if the certificate is valid; `user` points to the X509_STORE_CTX. */
    case LWS_CALLBACK_OPENSSL_PERFORM_SERVER_CERT_VERIFICATION:
        if (size == 0) {
            wire->closing.refused = client_tls_reason(user);
        }
        return 0; /* keep OpenSSL's result */
    case LWS_CALLBACK_WS_PEER_INITIATED_CLOSE:
        if (size >= 2) {
            const uint8_t *p = in;
            wire->closing.code = (uint16_t)(p[0] << 8 | p[1]);
        }
        return 0;
    case LWS_CALLBACK_CLIENT_CONNECTION_ERROR:
    case LWS_CALLBACK_CLIENT_CLOSED:
    case LWS_CALLBACK_CLOSED_CLIENT_HTTP:
    case LWS_CALLBACK_RAW_CLOSE:
    case LWS_CALLBACK_WSI_DESTROY:
        on_hung_up(wire);
        return 0;
    default:
        return 0;
    }
}

static void on_log(int level, const char *line)
{
    (void)level;
    if (!strstr(line, "SSL error")) { /* the session reports TLS errors itself */
        fputs(line, stderr);
    }
}

static void on_signal(void *handle, int signum)
{
    (void)handle;
    /* Do nothing, because mesh/os/loop.h handles signals. Without this callback, libwebsockets would stop on SIGTERM.
     */
    (void)signum;
}

mesh_err client_wires_new(uv_loop_t *loop, unsigned files, const client_wire_handler *handler, client_wires **wires_p)
{
    static const struct lws_protocols protocols[] = {
        { PROTOCOL, on_lws, 0, 1024, 0, NULL, 65536 },
        { NULL, NULL, 0, 0, 0, NULL, 0 },
    };
    static const lws_retry_bo_t no_idle_checks = { 0 };

    lws_set_log_level(files > 0 ? LLL_ERR : 0, on_log);
    client_wires *wires = mesh_alloc(sizeof *wires);
    wires->handler = handler;
    struct lws_context_creation_info info = { 0 };
    info.port = CONTEXT_PORT_NO_LISTEN;
    info.protocols = protocols;
    info.options = LWS_SERVER_OPTION_DO_SSL_GLOBAL_INIT;
    info.signal_cb = on_signal;
    info.timeout_secs = CLIENT_WIRE_LIMIT_S;
    info.retry_and_idle_policy = &no_idle_checks;
    info.fd_limit_per_thread = files > 0 ? files + SPARE_FILES : EMBEDDED_FILES;
    info.pt_serv_buf_size = CHUNK_BYTES + CLIENT_ASK_TOKEN_MAX; /* must fit all request headers, including the token */
    info.provided_client_ssl_ctx = wires->tls = client_tls_new();
    if (mesh_lws_open(&wires->lws, loop, &info) != MESH_OK) {
        client_tls_destroy(&wires->tls);
        free(wires);
        return MESH_IO;
    }
    *wires_p = wires;
    return MESH_OK;
}

void client_wires_destroy(client_wires **wires_p)
{
    client_wires *wires = *wires_p;
    if (!wires) {
        return;
    }
    mesh_lws_close(&wires->lws);
    client_tls_destroy(&wires->tls);
    /* Turn libwebsockets logging off. The log level is process-wide, so this client's setting would otherwise stay in
     * effect for an edge that runs in the same process. */
    lws_set_log_level(0, NULL);
    mesh_buf_fini(&wires->tx);
    free(wires);
    *wires_p = NULL;
}
