/* Carries one session's frames over a WebSocket, or over long polling if WebSocket is blocked. client/fallback.h
 * chooses between the two, and the session is unaware of the choice.
 *
 * While polling, the transport periodically tries a WebSocket. Once a ping succeeds on it, the session switches to
 * it and sends a new hello. The application sees no disconnect and nothing is lost: the session resends its pending
 * requests, and the server resends everything after the cursor. */
#ifndef CLIENT_TRANSPORT_H
#define CLIENT_TRANSPORT_H

#include "client/session.h"
#include "client/wire.h"

typedef struct client_transport client_transport;

typedef struct client_transport_conf {
    client_wires *wires;     /* shared context, created with client_transport_handler() as its handler */
    client_session *session; /* borrowed for the transport's lifetime, as are wires, arena and tx */
    mesh_arena *arena;
    mesh_buf *tx;          /* scratch buffer for building polls; transports may share it */
    const client_url *url; /* copied */
    const char *local;     /* source address, or NULL for any; copied */
    /* Called to schedule client_transport_turn. It must not call that function directly. */
    void (*changed)(void *arg);
    void *arg;
} client_transport_conf;

client_transport *client_transport_new(const client_transport_conf *conf);
void client_transport_destroy(client_transport **t_p); /* disconnects without notifying the session */
const client_wire_handler *client_transport_handler(void);

/* These two functions open and close the connection. Call them when client_session_want asks for that action. Both
 * report the outcome to the session. */
void client_transport_connect(client_transport *t, mesh_ms now);
void client_transport_close(client_transport *t, mesh_ms now);
/* Sends the session's pending output. Returns the time by which this function must be called again. */
mesh_ms client_transport_turn(client_transport *t, mesh_ms now);
/* Checks whether the session is waiting for a WebSocket handshake. */
bool client_transport_is_connecting(const client_transport *t);

#endif
