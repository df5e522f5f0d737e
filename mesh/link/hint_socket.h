/* mesh/link/hint_socket.h: the way of what may be lost: who is typing, who has read. It is never in the way of
 * messages.
 *
 * Each router has one XPUB socket, from which each edge gets frames of its own (mesh/wire.h). The topic of a frame is
 * the edge's name and a NUL, because topics match by their beginning: "edge1" alone would also get what is for
 * "edge10". Each edge has one SUB socket for each router whose link is up.
 *
 * Who gets what: over tcp, CURVE is on, and the ZAP handler of the links (mesh/link/link_auth.h) knows the keys. The
 * XPUB is in manual mode: whatever an edge asks for, it gets the topic that belongs to its key, and a node that is no
 * edge gets none. Over inproc, where nobody else can be, the topic names the edge.
 *
 * What is lost: a frame for an edge where MESH_HINT_SOCKET_HWM frames wait; and all of them while an edge is not
 * connected. Nothing is repeated here. Frames are numbered, and an edge that misses one asks again
 * (edge/presence/focus.h). */
#ifndef MESH_HINT_SOCKET_H
#define MESH_HINT_SOCKET_H

#include "mesh/conf/conf.h"
#include "mesh/loop.h"
#include "mesh/msg/out.h"
#include "mesh/wire.h"

#define MESH_HINT_SOCKET_MEMBERS_MAX 200 /* in larger groups nobody is told who types and how many have read */
#define MESH_HINT_SOCKET_HWM 8           /* frames that wait for one edge; the next one is dropped */
#define MESH_HINT_SOCKET_DRAIN 32        /* frames read per turn and socket */
#define MESH_HINT_SOCKET_RETRY_MS 1000   /* until a socket is opened again; doubled after each failure ... */
#define MESH_HINT_SOCKET_RETRY_MAX 32000 /* ... up to this */

typedef struct mesh_hint_socket mesh_hint_socket;

/* A message for this node. Borrowed for the call; packed: the same message as it came. */
typedef void mesh_hint_socket_message(void *arg, mesh_peer from, const Mesh__Msg *msg, mesh_slice packed,
                                      mesh_time now);

/* The sockets of node self, a router or an edge. A router whose port is taken works without hints, and tries again.
 * message: an edge's; NULL for a router. loop: NULL: driven by hand. Call it before mesh_link_new, so that edges find
 * the router's socket when their link is up. */
mesh_hint_socket *mesh_hint_socket_new(mesh_loop *loop, const mesh_conf *conf, mesh_peer self,
                                       mesh_hint_socket_message *message, void *arg);
void mesh_hint_socket_destroy(mesh_hint_socket **hints_p);

/* An edge: the link to this router is up, or down. */
void mesh_hint_socket_up(mesh_hint_socket *hints, mesh_peer router, mesh_time now);
void mesh_hint_socket_down(mesh_hint_socket *hints, mesh_peer router);

bool mesh_hint_socket_receive(mesh_hint_socket *hints, mesh_time now); /* true: there may be more */
void mesh_hint_socket_send(mesh_hint_socket *hints,
                           mesh_out *out); /* a router: publish all frames of out, which are for edges */
mesh_ms mesh_hint_socket_tick(mesh_hint_socket *hints, mesh_time now); /* returns when it must be called again */
void mesh_hint_socket_print_stats(const mesh_hint_socket *hints, const char *node, mesh_buf *out);

#endif
