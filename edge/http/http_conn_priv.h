/* HTTP connection state shared by http_conn.c (sockets, static responses) and http_api.c (API requests). */
#ifndef EDGE_HTTP_CONN_PRIV_H
#define EDGE_HTTP_CONN_PRIV_H

#include "edge/http/http_body.h"
#include "edge/http/http_conn.h"
#include "mesh/base/table.h"
#include "mesh/os/stats.h"

enum {
    EDGE_HTTP_STAT_CONNS,
    EDGE_HTTP_STAT_BAD_HEADS,
    EDGE_HTTP_STAT_BAD_PROXIES,
    EDGE_HTTP_STAT_ADDRESS_FULL,
    EDGE_HTTP_STAT_REFUSED,
    EDGE_HTTP_STAT_TIMEOUTS,
    EDGE_HTTP_STAT_REPLIES,
    EDGE_HTTP_STAT_UPGRADES,
    EDGE_HTTP_STATS
};

typedef enum edge_http_conn_state {
    EDGE_HTTP_HEAD,
    EDGE_HTTP_BODY,
    EDGE_HTTP_WAITING,
    EDGE_HTTP_REPLY,
    EDGE_HTTP_LINGER
} edge_http_conn_state;

typedef struct edge_http_call { /* an API request in progress */
    /* ID of the request. While the core handles the request, this is the connection's key in
     * edge_http_conns.callers. */
    uint64_t caller;
    bool events;  /* the client expects server-sent events */
    char *origin; /* the Origin header, or NULL */
    bool keep_alive;
    bool polls;    /* a long poll or event stream, which is cancelled if the client closes */
    mesh_buf head; /* copy of the head, kept while the body is read */
    edge_http_body body;
} edge_http_call;

typedef struct edge_http_conn {
    uv_poll_t poll;
    edge_http_conns *set;
    struct edge_http_conn *prev;
    struct edge_http_conn *next;
    edge_conn_limit *address;
    mesh_ms deadline;
    int fd;
    edge_http_conn_state state;
    bool polling;              /* `poll` has been initialized */
    unsigned refuse;           /* 0, or the status to reject with: 503 (edge full) or 429 (per-address limit) */
    bool expects_proxy_header; /* a PROXY protocol header is expected next */
    bool trusted;              /* the peer is a trusted proxy, so X-Forwarded-For applies */
    mesh_buf in;               /* an incomplete head, or bytes that followed a request */
    edge_http_call *call;      /* NULL unless an API request is in progress */
    edge_http_static_reply reply;
    size_t sent;
} edge_http_conn;

struct edge_http_conns {
    edge_http_conn_conf conf;
    edge_http_conn *first;
    size_t count;
    size_t held;   /* total size of the `in` buffers of all connections */
    size_t bodies; /* total size of all incomplete bodies */
    uint64_t last_caller;
    mesh_table *callers; /* caller ID -> connection that is waiting for the core */
    mesh_ms scan_at;
    bool draining;
    bool warned; /* the warning about an untrusted local proxy has been logged */
    mesh_stats *stats;
};

/* ---- http_conn.c ---- */
void edge_http_conn_close(edge_http_conn *c); /* closes and frees c */
/* Makes the event loop watch c's socket for the given events. Closes and frees c if libuv fails. */
void edge_http_conn_watch(edge_http_conn *c, int events);
void edge_http_conn_set_state(edge_http_conn *c, edge_http_conn_state state, mesh_ms ms);
void edge_http_conn_clear_input(edge_http_conn *c);
void edge_http_conn_write(edge_http_conn *c); /* writes the rest of c->reply; may free c */

/* ---- http_api.c ---- */
/* Starts an API request. `head` points into head_bytes, and `rest` holds the bytes received after the head. */
void edge_http_api_start(edge_http_conn *c, const edge_http_head *head, mesh_slice head_bytes, mesh_slice rest);
void edge_http_api_read(edge_http_conn *c);     /* reads more of the body */
void edge_http_api_time_out(edge_http_conn *c); /* rejects a request whose body is incomplete; may free c */
/* Sends the error status that edge_http_head_route returned. */
void edge_http_api_refuse(edge_http_conn *c, const edge_http_head *head, unsigned status);
void edge_http_api_end(edge_http_conn *c); /* frees c->call, if set */

#endif
