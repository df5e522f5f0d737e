/* edge/http/http_conn.h: accepted sockets that are not WebSockets: their requests are read, plain HTTP is answered,
 * requests to the API are passed on (edge/core/api_request.h), and what may become a WebSocket is handed over.
 *
 * HEAD    reading the request head, for EDGE_HTTP_CONN_HEAD_MS; then handed over, or:
 * BODY    reading the body of a request to the API, for EDGE_HTTP_CONN_BODY_MS
 * ASKED   the core has the request; its answer comes by edge_http_conns_reply. Who closes its half of the connection
 *         still gets it; only a poll, which may wait for long, ends then
 * REPLY   writing the answer; the client must take some of it every EDGE_HTTP_CONN_REPLY_MS; then HEAD again, for
 *         EDGE_HTTP_CONN_IDLE_MS, if the answer was the API's and the client keeps the connection, or:
 * LINGER  all is written; waiting for the peer's end, for EDGE_HTTP_CONN_LINGER_MS: closing earlier could reset the
 *         connection, and the peer would lose the answer
 *
 * Whom a trusted proxy names as its client, counts for the limits of addresses: by the PROXY protocol for the whole
 * connection, by X-Forwarded-For from that request on.
 *
 * Incomplete heads of all connections together hold EDGE_HTTP_CONN_HELD_MAX at most, incomplete bodies
 * EDGE_HTTP_CONN_BODIES_MAX; beyond: 503. One loop thread. */
#ifndef EDGE_HTTP_CONN_H
#define EDGE_HTTP_CONN_H

#include <uv.h>

#include "edge/http/http_static.h"
#include "edge/net/conn_limit.h"

#define EDGE_HTTP_CONN_HEAD_MS 10000
#define EDGE_HTTP_CONN_BODY_MS 30000
#define EDGE_HTTP_CONN_REPLY_MS 30000
#define EDGE_HTTP_CONN_IDLE_MS                                                                                         \
    65000 /* between two requests: proxies close theirs after 60 s, and must be the first                              \
           */
#define EDGE_HTTP_CONN_LINGER_MS 2000
#define EDGE_HTTP_CONN_SCAN_MS 500                  /* deadlines are checked this often */
#define EDGE_HTTP_CONN_HELD_MAX (16u * 1024 * 1024) /* bytes of incomplete heads */

#define EDGE_HTTP_CONN_BODIES_MAX (64u * 1024 * 1024)

typedef struct edge_http_conns edge_http_conns;

typedef struct edge_http_conn_handler {
    /* An upgrade was judged fine: make a session. Errors: MESH_FULL, answered with 503. */
    mesh_err (*open)(void *arg, const edge_http_head *head, edge_session_id *session_p);
    /* Take the socket of that session: fd is yours now; address goes back to the listener when it is closed.
     * request: a minimal handshake, then what the client sent after its own; borrowed for the call. */
    void (*adopt)(void *arg, edge_session_id session, edge_codec_kind kind, int fd, edge_conn_limit *address,
                  mesh_slice request);
    /* A file is to be sent or fetched by this socket: fd and address are yours, as above. request: all that came so
     * far; borrowed for the call. NULL: no files are kept here. */
    void (*file)(void *arg, int fd, edge_conn_limit *address, mesh_slice request);
    /* So many bytes may the body of this request to the API have. */
    size_t (*body_max)(void *arg, const edge_http_head *head);
    /* Such a request, with its body, both borrowed. Errors: MESH_FULL, answered with 503. Else the answer comes by
     * edge_http_conns_reply, unless the connection is gone before. */
    mesh_err (*ask)(void *arg, uint64_t caller, const edge_http_head *head, mesh_slice body);
    void (*gone)(void *arg, uint64_t caller);
    void (*metrics)(void *arg, mesh_buf *out); /* prints /metrics */
    bool (*ready)(void *arg);                  /* false: /healthz is answered 503; NULL: it is always 200 */
} edge_http_conn_handler;

typedef struct edge_http_conn_conf {
    uv_loop_t *uv; /* borrowed for the life of the edge_http_conns, as all below */
    const edge_http_static *http;
    const char *admin_url; /* see edge_http_static_asker */
    const char *origins;   /* see edge_http_head_judge */
    bool proxy_protocol;   /* connections of trusted proxies begin with its header, see edge/net/proxy_protocol.h */
    const edge_http_conn_handler *handler;
    void *handler_arg;
    void (*release)(void *arg, edge_conn_limit *address); /* a socket that was not adopted is closed */
    void *release_arg;
} edge_http_conn_conf;

edge_http_conns *edge_http_conns_new(const edge_http_conn_conf *conf);
/* Closes all that are left; libuv frees their handles in its next turns. */
void edge_http_conns_destroy(edge_http_conns **conns_p);

/* Takes fd, nonblocking. refuse: 0, or 503: so are its upgrade and /healthz answered, or 429: so is all answered. */
void edge_http_conns_add(edge_http_conns *conns, int fd, edge_conn_limit *address, unsigned refuse);
void edge_http_conns_reply(edge_http_conns *conns, edge_reply *reply); /* takes its body */
void edge_http_conns_drain(edge_http_conns *conns);                    /* from now on those of all are */
mesh_ms edge_http_conns_tick(edge_http_conns *conns, mesh_ms now);
void edge_http_conns_print_stats(edge_http_conns *conns, const char *node, mesh_buf *out);

#endif
