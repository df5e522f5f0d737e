/* mesh/link/link.h: a node's authenticated links to other nodes over ZeroMQ.
 *
 * A node that dials has one DEALER per peer; a node that listens has one ROUTER. Edges dial routers, routers dial
 * stores, and a store dials the later stores of its shard. Both sockets carry frames (mesh/wire.h) both ways.
 *
 * Who is there: over tcp, CURVE is always on, also on loopback. A ZAP handler finds the node name that belongs to a key
 * in the config. A NodeHello with another name is refused and counted.
 *
 * Operators: commands with one operator's key run side by side. Each is a peer of its own, told apart by its boot
 * (mesh_conf_peers). Nodes of `parley serve` are linked over inproc, and operators reach them over Unix sockets in a
 * directory of the same user (mesh_conf_open_local); a connection from there may speak for the operator only.
 *
 * Is it alive: every LINK_PING_MS the link sends a NodePing. The peer answers from the loop that does its work, so a
 * stuck node counts as dead. A peer that is silent for LINK_DEAD_MS goes down. ZMTP heartbeats are not used, because
 * libzmq 4.3.4 aborts in them.
 *
 * What can be lost: everything that is queued when a peer goes down. So a send proves nothing, and every request needs
 * its own id, deadline and retry. Between `up` and `down`, messages are never doubled, and never reordered but for one
 * thing: control messages go before all others (mesh/msg/control.h), so that a busy node is not taken for dead. */
#ifndef MESH_LINK_H
#define MESH_LINK_H

#include "mesh/conf/conf.h"
#include "mesh/loop.h"
#include "mesh/msg/out.h"
#include "mesh/wire.h"

#define LINK_PING_MS 500
#define LINK_DEAD_MS 2000
#define LINK_QUEUE_MAX (64u * 1024 * 1024) /* bytes that may wait for one peer; with more the peer goes down */
#define LINK_DRAIN_FRAMES 1024             /* frames read per turn and socket: more than zmq holds for one peer */
#define LINK_TURN_MS 100                   /* so long does a turn handle what is no control message, or one frame */
#define LINK_BACKLOG_MAX                                                                                               \
    (64u * 1024 * 1024) /* bytes read from all peers and not handled; with more nothing is read                        \
                         */

typedef struct mesh_link mesh_link;

typedef struct mesh_link_handler {
    /* msg and packed (the same message, as it came) are borrowed for the call. The link itself answers node messages
     * (hello, ping, pong, stats). */
    void (*message)(void *arg, mesh_peer from, const Mesh__Msg *msg, mesh_slice packed, mesh_time now);
    void (*up)(void *arg, mesh_peer peer, uint64_t boot, mesh_time now); /* boot: another one after each restart */
    void (*down)(void *arg, mesh_peer peer, mesh_time now);
    void (*stats)(void *arg, mesh_buf *out); /* print all metrics of the node, for a Stats request */
} mesh_link_handler;

/* Start the process's ZAP handler and test it: a random key must be refused. Secret keys are read from
 * keys_dir/<name>.key. Call it once, before any link. It is not needed when all endpoints are inproc.
 * Errors: MESH_IO no key file; MESH_DENIED the test's random key was let in. */
MESH_MUST mesh_err mesh_link_setup(const mesh_conf *conf, const char *keys_dir);
void mesh_link_teardown(void);

/* self: this node; its endpoint is bound when it has one. boot: a random number, another one at every start. loop NULL:
 * the caller drives the link by hand. Errors: MESH_IO the endpoint cannot be bound, or this node's key not be read. */
MESH_MUST mesh_err mesh_link_new(mesh_loop *loop, const mesh_conf *conf, mesh_peer self, uint64_t boot,
                                 const mesh_link_handler *handler, void *arg, mesh_link **link_p);
void mesh_link_destroy(mesh_link **link_p);
void mesh_link_dial(mesh_link *link, mesh_peer peer); /* dials until the peer is up, and again after each `down` */

/* Call the handler for what has arrived, control messages first. True: there may be more. */
bool mesh_link_receive(mesh_link *link, mesh_time now);
/* Send every frame of out. Frames to a peer that is not up are dropped and counted. */
void mesh_link_send(mesh_link *link, mesh_out *out, mesh_time now);
/* Send pings and hellos, and let silent peers go down. Returns when it must be called again. */
mesh_ms mesh_link_tick(mesh_link *link, mesh_time now);

/* Make a pair of keys: the secret one goes into <keys_dir>/<name>.key (mode 0600), the public one, in z85, into
 * public_key. Errors: MESH_IO. */
MESH_MUST mesh_err mesh_link_make_key(const char *keys_dir, const char *name, char public_key[41]);

/* Append the link's metrics, for the owner's metrics page. */
void mesh_link_print_stats(const mesh_link *link, const char *node, mesh_buf *out);

#endif
