/* edge/listener.h: the port. Accepts and counts sockets; each begins as an HTTP connection (edge/http/http_conn.h),
 * through edge/net/tls.h if there is a certificate. libwebsockets 4.1 cannot share a port, so the edge listens by
 * itself.
 *
 * At max_sockets, and without descriptors, the edge leaves the port until there is room again: another edge on the
 * same port gets all new connections; without one they are refused at once. At max_per_address (edge/net/conn_limit.h)
 * the new socket is answered 429, and with many of these closed at once. One loop thread. */
#ifndef EDGE_LISTENER_H
#define EDGE_LISTENER_H

#include "edge/http/http_conn.h"

#define EDGE_LISTENER_BACKLOG 4096
#define EDGE_LISTENER_BUDGET 256 /* accepts in one go: a storm of new sockets must not starve the connected ones */

typedef struct edge_listener edge_listener;

typedef struct edge_listener_conf {
    uv_loop_t *uv;    /* borrowed for the listener's life, as all below */
    const char *host; /* "::" = all addresses of both families */
    int port;         /* 0: any free one */
    bool reuse_port;  /* several edges may share the port */
    size_t max_sockets;
    size_t max_per_address;
    const char *tls_cert, *tls_key; /* see edge_tls_new; tls_cert NULL or empty: the port speaks no TLS */
    mesh_allow proxies;             /* edge.trusted_proxies */
    bool proxy_protocol;            /* what comes from there begins with a header of the PROXY protocol */
    const char *origins;            /* see edge_http_head_judge */
    const edge_http_static *http;
    const char *admin_url; /* of this process's door for operators; NULL: there is none */
} edge_listener_conf;

/* Errors: MESH_CONFLICT the port is in use; MESH_IO no such address here, or no right to that port; those of
 * edge_tls_new; each with a log line. */
MESH_MUST mesh_err edge_listener_new(const edge_listener_conf *conf, const edge_http_conn_handler *handler, void *arg,
                                     edge_listener **listener_p);
/* All adopted sockets must have been released. Handles of libuv close with the loop's next turns. */
void edge_listener_destroy(edge_listener **listener_p);

int edge_listener_port(const edge_listener *listener);
bool edge_listener_accepts(const edge_listener *listener); /* false: full, without descriptors, or stopped */
void edge_listener_stop(edge_listener *listener); /* no new sockets; the port is free; HTTP connections are finished */
void edge_listener_reload(edge_listener *listener);                   /* read the certificate again */
void edge_listener_reply(edge_listener *listener, edge_reply *reply); /* to a request to the API; takes its body */
void edge_listener_release(edge_listener *listener, edge_conn_limit *address); /* an adopted socket is closed */
mesh_ms edge_listener_tick(edge_listener *listener, mesh_ms now);              /* deadlines; returns the next one */
void edge_listener_print_stats(edge_listener *listener, const char *node, mesh_buf *out);

#endif
