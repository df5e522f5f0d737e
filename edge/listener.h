/* TCP listener of the edge: accepts client sockets and enforces the connection limits.
 *
 * Every socket starts as an HTTP connection (edge/http/http_conn.h), behind TLS (edge/net/tls.h) if a certificate is
 * configured. The edge opens the port itself because libwebsockets 4.1 cannot share a port.
 *
 * At max_sockets, or when file descriptors run out, the edge stops listening until it has capacity again. If another
 * edge shares the port, that edge gets all new connections. Otherwise the kernel refuses them immediately.
 *
 * If a client address already has max_per_address sockets (edge/net/conn_limit.h), each further socket gets a 429
 * response. Once EDGE_CONN_LIMIT_EXCESS of those are open, a new socket is closed without a response.
 *
 * All functions run on the event loop thread. */
#ifndef EDGE_LISTENER_H
#define EDGE_LISTENER_H

#include "edge/http/http_conn.h"
#include "edge/net/tls.h"

#define EDGE_LISTENER_BACKLOG 4096
#define EDGE_LISTENER_BUDGET 256 /* maximum accepts per event, so that new sockets cannot starve existing ones */

typedef struct edge_listener edge_listener;

typedef struct edge_listener_conf {
    uv_loop_t *uv;    /* this and all pointers below must outlive the listener */
    const char *host; /* "::" = all addresses of both families */
    int port;         /* 0 picks a free port */
    bool reuse_port;  /* several edges may share the port */
    size_t max_sockets;
    size_t max_per_address;
    const char *tls_cert, *tls_key; /* see edge_tls_new; a NULL or empty tls_cert disables TLS */
    mesh_allow proxies;             /* edge.trusted_proxies */
    bool proxy_protocol;            /* connections from trusted proxies start with a PROXY protocol header */
    const char *origins;            /* allowed origins; see edge_http_head_route */
    const edge_http_static *http;
    const char *admin_url; /* URL of this process's admin port, or NULL */
} edge_listener_conf;

/* Returns the number of client sockets for which a process with a limit of `files` descriptors has room. */
size_t edge_listener_capacity(size_t files, bool tls);

/* Opens the port. Returns MESH_CONFLICT if the port is in use, MESH_IO if the address is not local or binding is not
 * permitted, or an error from edge_tls_new. All errors are logged. */
mesh_err edge_listener_new(const edge_listener_conf *conf, const edge_http_conn_handler *handler, void *arg,
                           edge_listener **listener_p);
/* Destroys the listener. First call edge_listener_release for every socket that was handed off to a WebSocket or file
 * transfer. The libuv handles close in later loop iterations. */
void edge_listener_destroy(edge_listener **listener_p);

int edge_listener_port(const edge_listener *listener);
edge_tls *edge_listener_tls(const edge_listener *listener); /* borrowed; NULL if TLS is disabled */
bool edge_listener_accepts(const edge_listener *listener);  /* false if full, out of descriptors or stopped */
void edge_listener_stop(edge_listener *listener); /* Closes the port. Open HTTP connections are served to completion. */
void edge_listener_reload(edge_listener *listener); /* reloads the TLS certificate */
/* Sends the response to an API request. Takes ownership of reply->body. */
void edge_listener_reply(edge_listener *listener, edge_reply *reply);
/* Decrements the connection counts for one socket. Call this after closing a socket that was handed off to the
 * WebSocket server or to a file transfer. */
void edge_listener_release(edge_listener *listener, edge_conn_limit *address);
/* Handles timeouts. Returns the next deadline. */
mesh_ms edge_listener_tick(edge_listener *listener, mesh_ms now);
void edge_listener_print_stats(edge_listener *listener, const char *node, mesh_buf *out);

#endif
