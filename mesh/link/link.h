/* Authenticated links between nodes over ZeroMQ.
 *
 * A dialing node has one DEALER socket per peer, and a listening node has one ROUTER socket. Edges dial routers,
 * routers and push nodes dial stores, and a store dials the stores of its shard that follow it in the config. Frames
 * (mesh/wire/wire.h) flow in both directions.
 *
 * Authentication: TCP links always use CURVE, even on loopback. A ZAP handler maps each key to its node name in the
 * config. A NodeHello with a different name is rejected and counted.
 *
 * Operators: several `parley` commands can run concurrently with one operator key. Each command is a separate peer (see
 * mesh_conf_peers), identified by its boot ID, a random number chosen at startup. Under `parley serve`, nodes are
 * linked over inproc, and operators connect through Unix sockets in a directory owned by the same user (see
 * mesh_conf_open_local). Such a connection can act only as the operator.
 *
 * Failure detection: a node sends a NodePing to a peer to which it has sent nothing for about LINK_PING_MS. Pings and
 * pongs come from the main loop, so a stuck node counts as dead. A peer that is silent for LINK_DEAD_MS goes down. ZMTP
 * heartbeats are not used because they make libzmq 4.3.4 abort.
 *
 * Delivery: everything that is queued when a peer goes down is lost, so every request needs its own ID, deadline and
 * retry. While a peer is up, messages are never duplicated and stay in order, with one exception: control messages
 * (mesh/msg/control.h) overtake all others, so that a busy node is not mistaken for a dead one. */
#ifndef MESH_LINK_H
#define MESH_LINK_H

#include "mesh/conf/conf.h"
#include "mesh/msg/distances.h"
#include "mesh/msg/out.h"
#include "mesh/os/loop.h"
#include "mesh/wire/wire.h"

#define LINK_PING_MS 500
#define LINK_DEAD_MS 2000
#define LINK_QUEUE_MAX (64u * 1024 * 1024) /* send queue limit per peer; exceeding it takes the peer down */
/* Maximum frames read per socket in one event loop iteration. This is more than ZeroMQ can queue for one peer
 * (MESH_LINK_HWM). */
#define LINK_DRAIN_FRAMES 1024
/* Time limit for handling non-control frames in one event loop iteration. At least one waiting frame is always
 * handled. */
#define LINK_TURN_MS 100

/* Limit on bytes received from all peers but not yet handled. Reading pauses at this limit. */
#define LINK_BACKLOG_MAX (64u * 1024 * 1024)

typedef struct mesh_link mesh_link;

typedef struct mesh_link_handler {
    /* Called for each received message, except hello, ping, pong and stats messages, which the link handles itself.
     * `msg` and `packed` (its raw bytes) are valid only during the call. */
    void (*message)(void *arg, mesh_peer from, const Mesh__Msg *msg, mesh_slice packed, mesh_time now);
    /* called when a peer comes up; `boot` is a random ID that changes whenever the peer restarts */
    void (*up)(void *arg, mesh_peer peer, uint64_t boot, mesh_time now);
    void (*down)(void *arg, mesh_peer peer, mesh_time now);
    void (*stats)(void *arg, mesh_buf *out); /* prints all metrics of the node for a Stats request */
    /* prints the node's facts (mesh/conf/facts.h); if NULL, the link prints only the facts common to all roles */
    void (*facts)(void *arg, mesh_buf *out);
    /* May be NULL. Announces up to MESH_TABLE_MANY messages of a frame, so that the node can load their state into the
     * CPU's cache. The messages are neither authorized nor validated yet, so the call must change nothing. */
    void (*prefetch)(void *arg, const Mesh__Msg *const *messages, size_t n);
} mesh_link_handler;

/* Starts the process's ZAP handler, which authenticates connecting nodes, and tests that it rejects a random key.
 * Secret keys are read from keys_dir/<name>.key. Call once, before creating any link. Not needed if all endpoints are
 * inproc. Errors: MESH_IO if there is no key file; MESH_DENIED if the random key was accepted. */
mesh_err mesh_link_setup(const mesh_conf *conf, const char *keys_dir);
void mesh_link_teardown(void);

/* Creates the link of node `self` and binds its endpoint, if it has one. `boot` is a random ID that differs on every
 * start. If `loop` is NULL, the caller must run mesh_link_receive and mesh_link_tick itself. Errors: MESH_IO if the
 * endpoint cannot be bound or the node's key cannot be read. */
mesh_err mesh_link_new(mesh_loop *loop, const mesh_conf *conf, mesh_peer self, uint64_t boot,
                       const mesh_link_handler *handler, void *arg, mesh_link **link_p);
void mesh_link_destroy(mesh_link **link_p);
void mesh_link_dial(mesh_link *link, mesh_peer peer); /* dials until the peer is up, and redials after each `down` */
/* Allows this process to add nodes to conf at run time. Call this only in a process that runs a single node, before
 * that node starts. conf must stay valid until this function is called again with NULL. */
void mesh_link_allow_reload(mesh_conf *conf);
/* Call once per event loop iteration. After SIGHUP or `parley cluster reload`, this function rereads the config file,
 * adds the new nodes to the running config, and dials those that this node's role connects to. Returns true if it added
 * nodes. The caller must then update its own state before it receives any more messages. */
bool mesh_link_reload(mesh_link *link);
/* Call from the `down` handler, for a peer that dials this node. Returns true if it has closed its connection, and
 * false if it was silent, slow or replaced. Only a send reveals a close, so an idle link needs about LINK_PING_MS for
 * that. */
bool mesh_link_was_closed(const mesh_link *link, mesh_peer peer);
/* Returns true if a dialed peer has accepted the connection. That takes a running process, but not its event loop. */
bool mesh_link_is_connected(const mesh_link *link, mesh_peer peer);
/* Returns true if the last hello of a peer that this node dials came from a release before the previous one. */
bool mesh_link_is_outdated(const mesh_link *link, mesh_peer peer);
/* Returns the feature level (mesh/version.h) that a peer stated in its last hello. */
uint32_t mesh_link_level(const mesh_link *link, mesh_peer peer);
/* Returns the Unix time at which a peer's process started, from its last hello. */
uint64_t mesh_link_started_ms(const mesh_link *link, mesh_peer peer);
/* Returns the level that the peer had passed to mesh_link_require_level before its last hello, or 0. */
uint32_t mesh_link_cluster_level(const mesh_link *link, mesh_peer peer);
/* Disconnects all nodes whose feature level is below `level`, and rejects them from now on. Operators are exempt.
 * Callers pass the level that the whole cluster has reached (mesh_ring_level). */
void mesh_link_require_level(mesh_link *link, uint32_t level);

/* Keeps `distances` up to date from now on. It must outlive the link. */
void mesh_link_measure(mesh_link *link, mesh_distances *distances);

/* Calls the handler for received messages, control messages first. Returns true if more may be pending. */
bool mesh_link_receive(mesh_link *link, mesh_time now);
/* Call from the message handler. Returns how long the message has waited for earlier ones to be handled. */
mesh_ms mesh_link_waited_ms(const mesh_link *link);
/* Sends all frames in out. Frames for a peer that is not up are dropped and counted. */
void mesh_link_send(mesh_link *link, mesh_out *out, mesh_time now);
/* Sends pings and hellos, and takes silent peers down. Returns the deadline for the next call. */
mesh_ms mesh_link_tick(mesh_link *link, mesh_time now);

/* Generates a key pair. Writes the secret key to <keys_dir>/<name>.key (mode 0600) and the z85-encoded public key to
 * public_key. Errors: MESH_IO. */
mesh_err mesh_link_make_key(const char *keys_dir, const char *name, char public_key[41]);
/* Derives the public key from the secret key in a file, without checking the file's permissions. Returns false if the
 * file cannot be read or is not a key. */
bool mesh_link_public_key(const char *path, char public_key[41]);

/* Appends the link's metrics to out. */
void mesh_link_print_stats(const mesh_link *link, const char *node, mesh_buf *out);

#endif
