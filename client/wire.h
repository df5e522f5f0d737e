/* client/wire.h: one connection to an edge: a WebSocket, or one that takes HTTP requests. The only file of client/ that
 * calls libwebsockets. What goes over a connection, and when, is client/transport.c's business.
 *
 * Without TLS all requests take one connection: libwebsockets brings it, and llhttp reads the answers
 * (client/http_response.h). With TLS each takes its own, by libwebsockets' HTTP client: release 4.1.6, that of Debian
 * 12, leaks a libuv handle for each connection that it uses again, and speaks no TLS on raw ones. libcurl would keep
 * them, too, but bring some 30 libraries into each program that uses libparley; these two are there anyway.
 *
 * One loop thread. */
#ifndef CLIENT_WIRE_H
#define CLIENT_WIRE_H

#include <stdbool.h>
#include <uv.h>

#include "client/http_response.h"
#include "client/url.h"
#include "mesh/buf.h"

#define CLIENT_WIRE_LIMIT_S 60 /* no step of a connection may take longer; a poll is answered after 25 s */

typedef struct client_wires client_wires; /* libwebsockets, on one loop */
typedef struct client_wire client_wire;   /* one connection */

typedef struct client_wire_closing {
    uint16_t code;       /* WebSocket's, 0: none */
    const char *refused; /* what is wrong with the server's certificate; NULL: nothing */
    unsigned status;     /* with which the upgrade was refused, 0: it was not */
    bool idle;           /* every request had its answer */
} client_wire_closing;

/* What they are given is borrowed for the call. Only `answered` may drop the connection. */
typedef struct client_wire_handler {
    void (*opened)(void *arg, client_wire *wire);                   /* a WebSocket */
    void (*came)(void *arg, client_wire *wire, mesh_slice message); /* a whole message */
    void (*ponged)(void *arg, client_wire *wire);                   /* the answer to client_wire_ping */
    void (*writable)(void *arg, client_wire *wire);                 /* after client_wire_begin gave NULL */
    void (*answered)(void *arg, client_wire *wire, const client_http_response *answer); /* to a request */
    void (*closed)(void *arg, client_wire *wire, const client_wire_closing *closing);   /* then the wire is freed */
} client_wire_handler;

/* loop and handler are borrowed. files: as in client_socket_new. Errors: MESH_IO libwebsockets does not start. */
MESH_MUST mesh_err client_wires_new(uv_loop_t *loop, unsigned files, const client_wire_handler *handler,
                                    client_wires **wires_p);
void client_wires_destroy(client_wires **wires_p); /* runs the loop shortly */

/* Connect to a WebSocket. local: address to connect from; NULL: any. arg is what the handler gets.
 * Errors: MESH_IO it failed at once; the handler is not called. */
MESH_MUST mesh_err client_wire_open(client_wires *wires, const client_url *url, const char *local, void *arg,
                                    client_wire **wire_p);
/* POST frames to url->path. If all requests of *wire_p had their answers, it takes this one, too; otherwise it is
 * dropped for a new connection. *wire_p may be NULL. token and body are copied; a token that no edge would take is left
 * out. Errors: as above; *wire_p is NULL then. */
MESH_MUST mesh_err client_wire_post(client_wires *wires, const client_url *url, const char *local, const char *token,
                                    mesh_slice body, void *arg, client_wire **wire_p);
/* Hang up, without a closing handshake. Nothing happens if *wire_p is NULL. */
void client_wire_drop(client_wire **wire_p);

/* Has the server, or whoever stands before it, taken the connection, TLS included? */
bool client_wire_is_through(const client_wire *wire);

/* A WebSocket message: append it to what begin returns, then send it. NULL: the socket takes nothing now, and
 * `writable` will be called. One at a time for all connections. */
mesh_buf *client_wire_begin(client_wire *wire);
bool client_wire_send(client_wire *wire); /* false: the connection is broken; drop it */
void client_wire_ping(client_wire *wire);

#endif
