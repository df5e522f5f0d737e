/* The libwebsockets wrapper of client/: one WebSocket or HTTP connection to an edge. client/transport.c decides what to
 * send and when.
 *
 * Without TLS, HTTP requests reuse one raw libwebsockets connection, and llhttp parses the responses
 * (client/answer.h).
 *
 * With TLS, each request opens a new connection with the libwebsockets HTTP client. Version 4.1.6 (Debian 12) does not
 * support TLS on raw connections, and its HTTP client leaks a libuv handle whenever it reuses a connection. libcurl
 * could reuse connections, but would add about 30 libraries to every program that links libparley.
 *
 * All calls must come from the loop's thread. */
#ifndef CLIENT_WIRE_H
#define CLIENT_WIRE_H

#include <stdbool.h>
#include <uv.h>

#include "client/answer.h"
#include "client/url.h"
#include "mesh/base/buf.h"

/* Timeout of each step of a connection, in seconds. It must exceed the 25 s that a long poll can last. */
#define CLIENT_WIRE_LIMIT_S 60

typedef struct client_wires client_wires; /* the libwebsockets context of one loop */
typedef struct client_wire client_wire;   /* one connection */

typedef struct client_wire_closing {
    uint16_t code;       /* WebSocket close code; 0 if none */
    const char *refused; /* why the server's certificate was rejected; NULL if it was not */
    unsigned status;     /* HTTP status of a rejected upgrade; otherwise 0 */
    bool idle;           /* true if it was an HTTP connection with no request pending */
} client_wire_closing;

/* Connection callbacks. Arguments are valid only during the call. Only the `answered` callback may call
 * client_wire_drop. */
typedef struct client_wire_handler {
    void (*opened)(void *arg, client_wire *wire);                       /* the WebSocket is open */
    void (*received)(void *arg, client_wire *wire, mesh_slice message); /* a complete message arrived */
    void (*ponged)(void *arg, client_wire *wire);                       /* response to client_wire_ping */
    /* the socket is writable again; retry client_wire_begin */
    void (*writable)(void *arg, client_wire *wire);
    void (*answered)(void *arg, client_wire *wire, const client_answer *answer); /* HTTP response */
    /* The connection has closed. `wire` is freed when this callback returns. */
    void (*closed)(void *arg, client_wire *wire, const client_wire_closing *closing);
} client_wire_handler;

/* Creates the libwebsockets context that all connections of a loop share. `loop` and `handler` are borrowed. `files` is
 * the highest number of sockets, as in client_socket_new. Returns MESH_IO if libwebsockets cannot be initialized. */
mesh_err client_wires_new(uv_loop_t *loop, unsigned files, const client_wire_handler *handler, client_wires **wires_p);
void client_wires_destroy(client_wires **wires_p); /* runs the loop briefly */

/* Opens a WebSocket. `local` is the source address, or NULL for any. `arg` is passed to the callbacks. Returns MESH_IO
 * on an immediate failure, without calling the handler. */
mesh_err client_wire_open(client_wires *wires, const client_url *url, const char *local, void *arg,
                          client_wire **wire_p);
/* POSTs frames to url->path. *wire_p is the previous connection, or NULL. An idle connection is reused; any other is
 * dropped and replaced by a new one. `token` and `body` are copied, and an invalid token is omitted. On an immediate
 * failure, returns MESH_IO and sets *wire_p to NULL. */
mesh_err client_wire_post(client_wires *wires, const client_url *url, const char *local, const char *token,
                          mesh_slice body, void *arg, client_wire **wire_p);
/* Disconnects without a closing handshake. Does nothing if *wire_p is NULL. */
void client_wire_drop(client_wire **wire_p);

/* Checks whether the server or a proxy has accepted the connection, including the TLS handshake. */
bool client_wire_was_accepted(const client_wire *wire);

/* Starts a WebSocket message: append the payload to the returned buffer, then call client_wire_send. All connections
 * share the buffer, so build one message at a time. Returns NULL if the socket is not writable; `writable` is called
 * once it is. */
mesh_buf *client_wire_begin(client_wire *wire);
/* Sends the message. Returns false on failure; the caller must then drop the connection. */
bool client_wire_send(client_wire *wire);
void client_wire_ping(client_wire *wire);

#endif
