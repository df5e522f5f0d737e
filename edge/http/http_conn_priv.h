/* edge/http/http_conn_priv.h: one connection as http_conn.c (sockets, plain HTTP) and http_api.c (requests to the API)
 * share it. */
#ifndef EDGE_HTTP_CONN_PRIV_H
#define EDGE_HTTP_CONN_PRIV_H

#include "edge/http/http_body.h"
#include "edge/http/http_conn.h"
#include "mesh/stats.h"
#include "mesh/table.h"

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
    EDGE_HTTP_ASKED,
    EDGE_HTTP_REPLY,
    EDGE_HTTP_LINGER
} edge_http_conn_state;

typedef struct edge_http_call { /* a request to the API */
    uint64_t caller;            /* key of the set's table while the core has the request */
    char *origin;               /* of the page that asks; NULL: none */
    bool keep_alive;
    bool polls;    /* it may wait for long, but only for a client that is there */
    mesh_buf head; /* while the body comes */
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
    bool polling;         /* the libuv handle exists */
    unsigned refuse;      /* 503: there is no room for it; 429: nor for its address; 0: there is */
    bool announced;       /* a header of the PROXY protocol comes first */
    bool trusted;         /* comes from a proxy whose X-Forwarded-For counts */
    mesh_buf in;          /* an incomplete head, or what came after a request */
    edge_http_call *call; /* NULL: not a request to the API */
    edge_http_static_reply reply;
    size_t sent;
} edge_http_conn;

struct edge_http_conns {
    edge_http_conn_conf conf;
    edge_http_conn *first;
    size_t count;
    size_t held;   /* bytes in the `in` of all connections */
    size_t bodies; /* bytes of all incomplete bodies */
    uint64_t last_caller;
    mesh_table *callers; /* connections whose request the core has, by number */
    mesh_ms scan_at;
    bool draining;
    bool warned; /* of a proxy on this machine that is not trusted */
    mesh_stats *stats;
};

/* ---- http_conn.c ---- */
void edge_http_conn_hang_up(edge_http_conn *c); /* and free it */
/* Have libuv call when the socket is ready. If libuv refuses, c is hung up. */
void edge_http_conn_watch(edge_http_conn *c, int events);
void edge_http_conn_move(edge_http_conn *c, edge_http_conn_state state, mesh_ms ms);
void edge_http_conn_forget_input(edge_http_conn *c);
void edge_http_conn_write(edge_http_conn *c); /* c->reply, or what is left of it; c may be gone then */

/* ---- http_api.c ---- */
/* A request to the API begins. head_bytes: of which head is made; rest: what came after them. */
void edge_http_api_start(edge_http_conn *c, const edge_http_head *head, mesh_slice head_bytes, mesh_slice rest);
void edge_http_api_read(edge_http_conn *c); /* more of its body */
/* As edge_http_head_judge has decided. */
void edge_http_api_refuse(edge_http_conn *c, const edge_http_head *head, unsigned status);
void edge_http_api_end(edge_http_conn *c); /* nothing if there is none */

#endif
