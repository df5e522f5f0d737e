/* mesh/link/link_sock.h: the ZeroMQ sockets of a link, with all their options. Nothing here blocks. Internal to
 * mesh/link*.c. */
#ifndef MESH_LINK_SOCK_H
#define MESH_LINK_SOCK_H

#include <zmq.h>

#include "mesh/link/link_auth.h"

#define MESH_LINK_HWM 256 /* frames in one pipe; bytes are bounded by LINK_QUEUE_MAX */

typedef enum mesh_link_event {
    MESH_LINK_NONE,
    MESH_LINK_CONNECTED,
    MESH_LINK_DISCONNECTED,
    MESH_LINK_REFUSED
} mesh_link_event;

typedef enum mesh_link_sent {
    MESH_LINK_SENT, /* the frame is taken */
    MESH_LINK_WAIT, /* zmq has no room now; the frame is still yours */
    MESH_LINK_GONE  /* no connection has that identity any more; the frame is still yours */
} mesh_link_sent;

/* A ROUTER bound to endpoint. The host may be a name; then looking it up blocks. keys: NULL for inproc. Returns NULL on
 * an error; zmq_errno has the reason. */
void *mesh_link_sock_listen(const char *endpoint, const mesh_link_keys *keys);
/* A DEALER that connects to endpoint under the identity rid. tries: how often that was tried before. keys: NULL without
 * CURVE; server_key: the listener's. *monitor_p: the socket from which mesh_link_sock_event reads. Returns NULL on an
 * error; zmq_errno has the reason. */
void *mesh_link_sock_dial(const char *endpoint, const char *server_key, const char *rid, uint64_t tries,
                          const mesh_link_keys *keys, void **monitor_p);
/* The sockets of mesh/link/hint_socket.c. An XPUB in manual mode, with room for hwm frames for each subscriber; the
 * rest as in listen. A SUB that asks for topic and its NUL; the rest as in dial. */
void *mesh_link_sock_publish(const char *endpoint, const mesh_link_keys *keys, int hwm);
void *mesh_link_sock_subscribe(const char *endpoint, const char *server_key, const char *topic, uint64_t tries,
                               const mesh_link_keys *keys, void **monitor_p);
void mesh_link_sock_close(void **socket_p, void **monitor_p, int linger_ms);
int mesh_link_sock_fd(void *socket);
/* Is there a frame to read? This also reads the socket's mailbox, through which zmq's own threads report to it. */
bool mesh_link_sock_readable(void *socket);
mesh_link_event mesh_link_sock_event(void *monitor); /* the next event; MESH_LINK_NONE: none is waiting */

/* Read the next frame into `frame`, which the caller has initialised. rid: gets the sender's identity; NULL: socket is
 * a dialer. Errors: MESH_AGAIN no frame is there; MESH_MALFORMED the message had too few or too many parts and was
 * thrown away; MESH_CLOSED the context is ending. */
MESH_MUST mesh_err mesh_link_sock_receive(void *socket, zmq_msg_t *rid, zmq_msg_t *frame);
/* rid: the receiver's identity; NULL: socket is a dialer. */
mesh_link_sent mesh_link_sock_send(void *socket, const char *rid, zmq_msg_t *frame);

#endif
