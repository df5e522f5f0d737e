/* Best-effort transport for hints, such as typing indicators and read counts. It uses separate sockets, so hints never
 * delay messages.
 *
 * Each router has one XPUB socket, which sends each edge only the frames (mesh/wire/wire.h) addressed to that edge.
 * Each edge has one SUB socket per router whose link is up. A frame's topic is the edge's name plus a NUL, because
 * topics match by prefix and "edge1" alone would also match "edge10".
 *
 * Access control: TCP uses CURVE with the same ZAP handler as the links (mesh/link/link_auth.h). The XPUB is in manual
 * mode, so the router chooses the subscriptions. The router identifies an edge by its key and subscribes it to the
 * topic with that edge's name, whatever topic the edge requested. Nodes other than edges get no topic. Over inproc
 * there are no keys, and the router trusts the requested topic, because no other process can connect.
 *
 * Loss: a frame is dropped if its edge is disconnected or already has MESH_HINT_SOCKET_HWM frames queued. Nothing is
 * retransmitted here. Frames are numbered, and an edge that detects a gap requests the state again
 * (edge/presence/focus.h). */
#ifndef MESH_HINT_SOCKET_H
#define MESH_HINT_SOCKET_H

#include "mesh/conf/conf.h"
#include "mesh/msg/out.h"
#include "mesh/os/loop.h"
#include "mesh/wire/wire.h"

#define MESH_HINT_SOCKET_HWM 8          /* frames queued per edge; further frames are dropped */
#define MESH_HINT_SOCKET_DRAIN 32       /* maximum frames read per socket in one event loop iteration */
#define MESH_HINT_SOCKET_RETRY_MS 1000  /* initial reconnect delay; doubles after each failure */
#define MESH_HINT_SOCKET_RETRY_MAX 4000 /* maximum reconnect delay in milliseconds */

typedef struct mesh_hint_socket mesh_hint_socket;

/* Called for each received message. msg and packed (its raw bytes) are valid only during the call. */
typedef void mesh_hint_socket_message(void *arg, mesh_peer from, const Mesh__Msg *msg, mesh_slice packed,
                                      mesh_time now);

/* Creates the sockets that carry hints (updates that may be lost, such as typing indicators) for node `self`, a router
 * or an edge. If a router's port is in use, the router runs without hints and keeps retrying. `message` is the edge's
 * callback, or NULL for a router. If `loop` is NULL, the caller must run the receive and tick functions itself. Call
 * this before mesh_link_new, so that the router's socket exists when an edge's link comes up. */
mesh_hint_socket *mesh_hint_socket_new(mesh_loop *loop, const mesh_conf *conf, mesh_peer self,
                                       mesh_hint_socket_message *message, void *arg);
void mesh_hint_socket_destroy(mesh_hint_socket **hints_p);

/* An edge calls these when its link to a router comes up or goes down. */
void mesh_hint_socket_up(mesh_hint_socket *hints, mesh_peer router, mesh_time now);
void mesh_hint_socket_down(mesh_hint_socket *hints, mesh_peer router);

bool mesh_hint_socket_receive(mesh_hint_socket *hints, mesh_time now); /* true if more may be pending */
void mesh_hint_socket_send(mesh_hint_socket *hints,
                           mesh_out *out); /* routers only: publishes all frames in out to their edges */
mesh_ms mesh_hint_socket_tick(mesh_hint_socket *hints, mesh_time now); /* returns the next deadline */
void mesh_hint_socket_print_stats(const mesh_hint_socket *hints, const char *node, mesh_buf *out);

#endif
