/* Fuzzes a client socket at the edge, from the first HTTP byte to the last WebSocket frame, through libwebsockets. Each
 * chunk is a byte of the flags below, followed by the client's data. Requests run on a cluster. */
#include <netinet/in.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <uv.h>

#include "edge/codec/codec.h"
#include "edge/http/http_conn.h"
#include "edge/ws/ws_priv.h"
#include "mesh/base/clock.h"
#include "mesh/base/num.h"
#include "tests/fuzz/cluster.h"
#include "tests/fuzz/fuzz.h"

static const mesh_allow NO_PROXIES = { .n = 0 };

enum {
    UPGRADE = 1,  /* send a valid upgrade first, unless one was already sent */
    PROTOBUF = 2, /* with UPGRADE: use protobuf; without UPGRADE: repeat the data to form an oversized message */
    HELLO = 4,    /* send a valid hello first; without other flags, see reconnect */
    FRAME = 8,    /* wrap the data in a frame; bits 4 to 6 are the opcode, and bit 7 is FIN */
    REPEAT = PROTOBUF
};

#define SOCKETS_MAX 100
#define LONG 10000u
#define LONG_AFTER_HELLO 600000u
#define LATER_MS 100000 /* later than every socket timeout */

typedef struct edge_under_test {
    uv_loop_t uv;
    fuzz_cluster *cluster;
    edge_ws *ws;
    edge_http_static *http;
    edge_http_conns *conns;
    edge_conn_limit_table *addresses;
    size_t open; /* number of open sockets */
    bool upgraded, protobuf;
    size_t longest; /* size to which REPEAT expands the next chunk */
} edge_under_test;

static mesh_err on_open(void *arg, const edge_http_head *head, edge_session_id *session_p)
{
    return edge_core_open(((edge_under_test *)arg)->cluster->edge, head->kind, NULL, mesh_clock_now(), session_p);
}

static void on_adopt(void *arg, edge_session_id session, edge_codec_kind kind, int fd, edge_conn_limit *address,
                     mesh_slice request)
{
    edge_ws_adopt(((edge_under_test *)arg)->ws, session, kind, fd, address, request);
}

static void on_metrics(void *arg, mesh_buf *out)
{
    edge_ws_print_stats(((edge_under_test *)arg)->ws, "edge1", out);
}

static void on_release(void *arg, edge_conn_limit *address)
{
    edge_under_test *e = arg;
    edge_conn_limit_drop(e->addresses, address);
    e->open--;
}

static void turn(edge_under_test *e, mesh_ms later)
{
    uv_run(&e->uv, UV_RUN_NOWAIT);
    fuzz_cluster_run(20 + later);
    mesh_time now = mesh_clock_now();
    (void)edge_http_conns_tick(e->conns, now.mono);
    edge_ws_flush(e->ws, now);
    (void)edge_ws_tick(e->ws, now);
    edge_ws_resume(e->ws);
}

static edge_under_test *start(void)
{
    static edge_under_test e;
    static const edge_http_conn_handler handler = { .open = on_open, .adopt = on_adopt, .metrics = on_metrics };
    e.cluster = fuzz_cluster_start();
    edge_ws_conf ws = {
        .uv = &e.uv, .core = e.cluster->edge, .out = e.cluster->out, .release = on_release, .release_arg = &e
    };
    if (e.ws != NULL) {
        e.ws->conf = ws; /* libwebsockets starts only once */
        return &e;
    }
    (void)uv_loop_init(&e.uv);
    e.addresses = edge_conn_limit_new(SOCKETS_MAX, &NO_PROXIES);
    if (edge_ws_new(&ws, &e.ws) != MESH_OK || edge_http_static_new("web/console", &e.http) != MESH_OK) {
        abort();
    }
    e.conns = edge_http_conns_new(&(edge_http_conn_conf){ .uv = &e.uv,
                                                          .http = e.http,
                                                          .origins = "https://example.org",
                                                          .handler = &handler,
                                                          .handler_arg = &e,
                                                          .release = on_release,
                                                          .release_arg = &e });
    return &e;
}

static int connect_client(edge_under_test *e)
{
    int fds[2];
    struct sockaddr_in peer = { .sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
    edge_conn_limit *address;
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, fds) != 0 ||
        edge_conn_limit_hold(e->addresses, (struct sockaddr *)&peer, &address) != MESH_OK) {
        abort();
    }
    e->open++;
    e->upgraded = e->protobuf = false;
    e->longest = LONG;
    edge_http_conns_add(e->conns, fds[0], address, 0);
    return fds[1];
}

/* Sends as much of `bytes` as the edge accepts, and discards the responses. */
static void put(edge_under_test *e, int fd, mesh_slice bytes)
{
    char answer[65536];
    for (unsigned stuck = 0; bytes.size > 0 && stuck < 8; stuck++) {
        ssize_t n = send(fd, bytes.data, bytes.size, MSG_NOSIGNAL);
        if (n > 0) {
            bytes.data += n;
            bytes.size -= (size_t)n;
            stuck = 0;
        }
        turn(e, 0);
        while (recv(fd, answer, sizeof answer, 0) > 0) {
        }
    }
}

/* Sends a WebSocket frame with a zero mask. */
static void put_frame(edge_under_test *e, int fd, uint8_t first, mesh_slice payload)
{
    uint8_t head[14] = { first, 0x80 | 127 };
    for (int i = 0; i < 8; i++) {
        head[2 + i] = (uint8_t)((uint64_t)payload.size >> (56 - 8 * i));
    }
    size_t n = sizeof head;
    if (payload.size < 126) { /* libwebsockets accepts only the shortest length encoding */
        head[1] = (uint8_t)(0x80 | payload.size);
        memset(head + 2, 0, 4);
        n = 6;
    }
    mesh_buf frame = { 0 };
    mesh_buf_put(&frame, head, n);
    mesh_buf_put(&frame, payload.data, payload.size);
    put(e, fd, mesh_buf_slice(&frame));
    mesh_buf_fini(&frame);
}

static void put_upgrade(edge_under_test *e, int fd, bool protobuf)
{
    mesh_buf head = { 0 };
    mesh_buf_printf(&head,
                    "GET /v1/ws HTTP/1.1\r\nHost: a\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
                    "Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\nSec-WebSocket-Version: 13\r\n"
                    "Sec-WebSocket-Protocol: parley.v1.%s\r\n\r\n",
                    protobuf ? "protobuf" : "json");
    put(e, fd, mesh_buf_slice(&head));
    mesh_buf_fini(&head);
    e->upgraded = true;
    e->protobuf = protobuf;
}

static void put_hello(edge_under_test *e, int fd, char *token)
{
    char *features[] = { "state",    "requests", "channels", "events", "streams",
                         "previews", "backlog",  "deflate",  "threads" };
    Client__Hello hello = CLIENT__HELLO__INIT;
    hello.token = token;
    hello.device = "phone";
    hello.features = features;
    hello.n_features = sizeof features / sizeof *features;
    Client__Request request = CLIENT__REQUEST__INIT;
    request.body_case = CLIENT__REQUEST__BODY_HELLO;
    request.hello = &hello;
    mesh_buf frame = { 0 };
    edge_codec_put_request(e->protobuf ? EDGE_PROTOBUF : EDGE_JSON, &request, &frame);
    put_frame(e, fd, e->protobuf ? 0x82 : 0x81, mesh_buf_slice(&frame));
    mesh_buf_fini(&frame);
    e->longest = LONG_AFTER_HELLO;
}

static void step(edge_under_test *e, int fd, uint8_t how, mesh_slice bytes)
{
    mesh_buf whole = { 0 };
    if ((how & UPGRADE) != 0 && !e->upgraded) {
        put_upgrade(e, fd, (how & PROTOBUF) != 0);
    }
    if ((how & HELLO) != 0) {
        put_hello(e, fd, fuzz_cluster_credential(fuzz_slice("")));
    }
    size_t size = bytes.size;
    if ((how & (UPGRADE | REPEAT)) == REPEAT && bytes.size > 0) {
        size = e->longest;
        e->longest = LONG;
    }
    while (whole.size < size) {
        mesh_buf_put(&whole, bytes.data, mesh_min(bytes.size, size - whole.size));
    }
    if ((how & FRAME) != 0) {
        put_frame(e, fd, (uint8_t)((how & 0x80) | (how >> 4 & 7)), mesh_buf_slice(&whole));
    } else {
        put(e, fd, mesh_buf_slice(&whole));
    }
    mesh_buf_fini(&whole);
}

/* Logs in on a new socket, with the credential of that name. Returns the socket for the next chunks. */
static int reconnect(edge_under_test *e, int fd, mesh_slice name)
{
    char *token = fuzz_cluster_credential(name);
    if (token == NULL || e->open == SOCKETS_MAX) {
        return fd;
    }
    close(fd);
    fd = connect_client(e);
    put_upgrade(e, fd, false);
    put_hello(e, fd, token);
    return fd;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    edge_under_test *e = start();
    int fd = connect_client(e);
    mesh_slice rest = { data, size }, chunk;
    while (fuzz_chunk(&rest, &chunk)) {
        if (chunk.size > 0 && chunk.data[0] == HELLO) {
            fd = reconnect(e, fd, (mesh_slice){ chunk.data + 1, chunk.size - 1 });
        } else if (chunk.size > 0) {
            step(e, fd, chunk.data[0], (mesh_slice){ chunk.data + 1, chunk.size - 1 });
        }
    }
    close(fd);
    for (unsigned i = 0; e->open > 0; i++) { /* no input may leak a socket */
        if (i > 1000) {
            abort();
        }
        turn(e, i > 20 ? LATER_MS : 0);
    }
    fuzz_cluster_stop();
    return 0;
}
