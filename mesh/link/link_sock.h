/* Non-blocking ZeroMQ sockets for links, with all their options. Internal to mesh/link/.
 *
 * Asking ZeroMQ whether a socket has input costs two system calls. A socket that was found empty is therefore asked
 * again only after its file descriptor becomes readable, or after a send. The check after a send is needed because
 * sending can clear the descriptor's readable state while input is still waiting. */
#ifndef MESH_LINK_SOCK_H
#define MESH_LINK_SOCK_H

#include <zmq.h>

#include "mesh/link/link_auth.h"
#include "mesh/link/link_dns.h"
#include "mesh/os/loop.h"

#define MESH_LINK_HWM 256 /* frames that ZeroMQ queues per connection (high-water mark) */

typedef struct mesh_link_sock mesh_link_sock;

typedef enum mesh_link_event {
    MESH_LINK_NONE,
    MESH_LINK_CONNECTED,
    MESH_LINK_DISCONNECTED,
    MESH_LINK_REFUSED
} mesh_link_event;

typedef enum mesh_link_sent {
    MESH_LINK_SENT, /* ZeroMQ now owns the frame */
    MESH_LINK_WAIT, /* ZeroMQ's queue is full; the caller still owns the frame */
    MESH_LINK_GONE  /* no connection has that identity; the caller still owns the frame */
} mesh_link_sent;

/* A new socket wakes `loop` when it has input, so an idle socket need not be checked. If loop is NULL, the caller must
 * poll, and each poll checks the ZeroMQ socket for input. The constructors return NULL on error, with the reason in
 * zmq_errno. */

/* Returns the endpoint to listen on, with cluster.listen_host as its host if that is set. It may point to `out`. */
const char *mesh_link_sock_own_endpoint(const mesh_conf *conf, const char *endpoint,
                                        char out[MESH_LINK_DNS_ENDPOINT_SIZE]);
/* Creates a ROUTER socket bound to endpoint. The first lookup of a host name blocks. keys is NULL for inproc. */
mesh_link_sock *mesh_link_sock_listen(mesh_loop *loop, const char *endpoint, const mesh_link_keys *keys);
/* Creates a DEALER socket that connects with the routing ID `rid`. `endpoint` must have no host name
 * (mesh/link/link_dns.h). `server_key` is the listener's public key. `keys` is NULL without CURVE. */
mesh_link_sock *mesh_link_sock_dial(mesh_loop *loop, const char *endpoint, const char *server_key, const char *rid,
                                    const mesh_link_keys *keys);
/* Sockets for hint_socket.c. mesh_link_sock_publish is like mesh_link_sock_listen, but creates an XPUB socket in manual
 * mode that queues up to `hwm` frames per subscriber. mesh_link_sock_subscribe is like mesh_link_sock_dial, but creates
 * a SUB socket. It subscribes to `topic`, including the string's terminating NUL. */
mesh_link_sock *mesh_link_sock_publish(mesh_loop *loop, const char *endpoint, const mesh_link_keys *keys, int hwm);
mesh_link_sock *mesh_link_sock_subscribe(mesh_loop *loop, const char *endpoint, const char *server_key,
                                         const char *topic, const mesh_link_keys *keys);
void mesh_link_sock_close(mesh_link_sock **sock_p, int linger_ms);
/* Returns the ZeroMQ socket for immediate use, and marks it to be checked for input. Call this for every use instead of
 * keeping the pointer. After any operation on the socket, its file descriptor may stop reporting "readable" although
 * input is waiting. */
void *mesh_link_sock_use(mesh_link_sock *sock);
/* Returns true if a frame can be read. Also processes the socket's mailbox, through which ZeroMQ's I/O threads notify
 * it. */
bool mesh_link_sock_readable(mesh_link_sock *sock);
/* Returns the next connection event, or MESH_LINK_NONE. Only sockets that connect have events. */
mesh_link_event mesh_link_sock_event(mesh_link_sock *sock);

/* Reads the next frame into `frame`, which the caller has initialized. rid receives the sender's identity, and is NULL
 * for a dialing socket. Errors: MESH_AGAIN if there is no frame; MESH_MALFORMED if the message had the wrong number of
 * parts and was discarded; MESH_CLOSED if the context is shutting down. */
mesh_err mesh_link_sock_receive(mesh_link_sock *sock, zmq_msg_t *rid, zmq_msg_t *frame);
/* Sends one frame without blocking. `rid` is the receiver's routing ID on a listening socket, or NULL on a dialing
 * socket. */
mesh_link_sent mesh_link_sock_send(mesh_link_sock *sock, const char *rid, zmq_msg_t *frame);

#endif
