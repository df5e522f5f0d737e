/* The router core: a pure state machine that receives messages and the time, and produces messages. It persists
 * nothing; after a restart, edges and stores resend what it needs.
 *
 * Chat requests. The router gives a request its own correlation ID (corr), forwards it to the leader of the chat's
 * shard, and returns the response to the edge. A request for the chat list needs two steps (router/handler/chats.c).
 *
 * Delivery. Sessions attach to the router that owns their user. A store's outbox sends a chat entry to the router in a
 * Deliver message. Unless the recipients' inboxes already contain the entry, the router sends an Append to the store
 * that holds those inboxes. The router then sends the entry to the recipients' sessions and acknowledges the Deliver.
 *
 * Flow control. Each session gets its inbox entries strictly in order; its field `next` is the position of the next
 * entry to send. The router stops sending while ROUTER_CREDIT entries are unacknowledged. A newly appended entry is
 * sent from memory if it is at position `next`. Otherwise the router only records its position as the session's `head`
 * (the newest known position), and catches up by reading pages from the store, one at a time.
 *
 * Failures:
 * - A store is not the leader, is down or is unresponsive: the request is retried at the next store
 *   (router/upstream/retry.c). It fails with FAULT_UNAVAILABLE at its deadline, or at once if the shard's only store is
 *   down.
 * - The pending requests exceed the count or size limit: FAULT_BUSY.
 * - An edge goes down: its sessions are removed.
 * - This router does not own the user according to its ring: FAULT_NOT_OWNER with the ring's epoch.
 * - A new ring moves a slot to another router: the slot's sessions are closed, and their edges attach them to the new
 *   router. */
#ifndef ROUTER_CORE_H
#define ROUTER_CORE_H

#include "mesh/base/clock.h"
#include "mesh/conf/conf.h"
#include "mesh/msg/distances.h"
#include "mesh/msg/out.h"
#include "mesh/msg/ring.h"
#include "mesh/os/stats.h"
#include "router/state/types.h"

typedef struct router_core_conf {
    const mesh_conf *conf; /* borrowed for the lifetime of the core */
    mesh_peer self;
    uint64_t boot;
    const mesh_distances *distances; /* borrowed; may be NULL */
} router_core_conf;

router_core *router_core_new(const router_core_conf *conf, mesh_time now);
void router_core_destroy(router_core **core_p);
void router_core_message(router_core *core, mesh_peer from, const Mesh__Msg *msg, mesh_slice packed, mesh_time now,
                         mesh_out *out);
/* Records the supported level and the cluster level from a peer's hello. Call it before router_core_up. */
void router_core_peer_level(router_core *core, mesh_peer peer, uint32_t level, uint32_t cluster_level);
uint32_t router_core_cluster_level(const router_core *core); /* the cluster's feature level (mesh_ring_level) */
void router_core_up(router_core *core, mesh_peer peer, uint64_t boot, mesh_time now, mesh_out *out);
void router_core_down(router_core *core, mesh_peer peer, mesh_time now, mesh_out *out);
/* Call after nodes were added to the config (mesh_conf_grow). */
void router_core_nodes_added(router_core *core, mesh_time now, mesh_out *out);
/* Runs the timers: request deadlines, lease renewal, and the periodic report of each session's last inbox position.
 * Returns when to call it again. */
mesh_ms router_core_turn(router_core *core, mesh_time now, mesh_out *out);
/* Produces the batches of typing, read count and presence updates (hints) for the edges. Call it after all other
 * messages of this event loop iteration have been sent. The batches travel over mesh/link/hint_socket.h and may be
 * lost. Returns when to call it again. */
mesh_ms router_core_hints(router_core *core, mesh_time now, mesh_out *out);
/* Starts draining: asks to be removed from the ring, and rejects new attach requests. */
void router_core_leave(router_core *core, mesh_time now, mesh_out *out);
/* Returns true if the current ring lists this router with its current boot ID. An entry from before the router
 * restarted does not count. */
bool router_core_in_ring(const router_core *core);
/* Returns true if the router has a lease, and is out of the ring only because of its region (store/leader/reach.h). */
bool router_core_is_standby(const router_core *core);
/* Checks whether draining is complete: out of the ring, with no pending requests. */
bool router_core_is_drained(const router_core *core, mesh_time now);
mesh_stats *router_core_stats(router_core *core);

/* Loads the state that these messages will need into the CPU's cache. It only reads, and accepts any message. */
void router_core_prefetch(const router_core *core, const Mesh__Msg *const *messages, size_t n);

#endif
