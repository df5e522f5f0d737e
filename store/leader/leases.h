/* Router leases: the failure detector that decides which routers are in the ring. Runs on the leader of shard 0.
 *
 * Every router periodically renews its lease. The leader changes the ring, through the Raft log, when a lease expires,
 * when a router leaves, and when a router restarts, which changes its boot ID. If this store itself stalls (a suspended
 * process, a slow disk), no router can renew, so all leases are extended by the length of the stall.
 * A router with a lease can still be left out of the ring, for its links or its region (store/leader/reach.h).
 *
 * The ring also holds the cluster level (mesh_ring_level), which determines the features in use. Each shard takes that
 * level when it applies the ring. With each renewal, a router reports the lowest level that it, the stores and the
 * edges support. Push nodes report their levels directly to this store.
 *   - A new cluster waits at most STORE_LEASES_FIRST_RING_MS for missing nodes, and then starts at the lowest level of
 *     the nodes that are present.
 *   - An existing cluster keeps its level until the operator finalizes the upgrade, so that its nodes can go back to
 *     the previous release.
 *   - If shard 0 has lost its ring, or has an outdated one, it takes the level that the routers and other shards use.
 *     Its next epoch is also above theirs. */
#ifndef STORE_LEASES_H
#define STORE_LEASES_H

#include "mesh/base/clock.h"
#include "mesh/msg/peer_levels.h"
#include "mesh/msg/ring.h"

#define STORE_LEASES_FIRST_RING_MS 2000
#define STORE_LEASES_CLOSED_SHARE 10
#define STORE_LEASES_SPARED_MS 60000

typedef struct store_leases store_leases;

/* `peers` records the feature level (mesh/version.h) of each node that is connected to this store. It may be NULL. All
 * arguments are borrowed. */
store_leases *store_leases_new(const mesh_conf *conf, const mesh_ring *ring, const mesh_peer_levels *peers);
void store_leases_destroy(store_leases **leases_p);
void store_leases_skip_epochs(store_leases *leases, uint64_t n); /* asks for a new ring, at least n epochs later */

/* Treats each router in the ring as alive for the next store.lease_ms, which gives it time to renew its lease. */
void store_leases_start(store_leases *leases, mesh_time now);
/* Call at the start of each event loop iteration and for each message. A long gap between two calls means that this
 * store stalled and could not receive renewals, so every lease is extended by the gap. */
void store_leases_tick(store_leases *leases, mesh_time now);
/* Renews a router's lease. Errors: MESH_MALFORMED if from is not a router or the lease names another node. */
mesh_err store_leases_renew(store_leases *leases, mesh_peer from, const Mesh__Lease *lease, mesh_time now);
/* Call when a router has closed its connection. It has probably crashed, so if another router can take its slots
 * (`has_successor`), it keeps only 1/STORE_LEASES_CLOSED_SHARE of a lease. */
void store_leases_closed(store_leases *leases, mesh_peer router, bool has_successor, mesh_time now);
/* If the same process reconnects, then the network closed the connection. The router regains the rest of its lease,
 * even if it has left the ring, and its lease is not shortened for the next STORE_LEASES_SPARED_MS. */
void store_leases_reconnected(store_leases *leases, mesh_peer router, uint64_t boot, mesh_time now);
/* Returns true if the ring must change. In that case, *set receives the live routers, sorted by name and allocated from
 * `arena`. For the first ring, *set also receives a slot map that divides the slots evenly among the configured
 * shards. The cluster level rises to at least `min_level`. */
bool store_leases_differ(store_leases *leases, uint32_t min_level, mesh_time now, mesh_arena *arena,
                         Mesh__RingSet *set);
/* Has the next ring raise the cluster level to STORE_GROUP_LEVEL. The request is lost if leadership ends first.
 * Errors: MESH_UNSUPPORTED if a node ran an older release when it was last connected; MESH_AGAIN if a node has not
 * reported its level. */
mesh_err store_leases_finalize(store_leases *leases, mesh_time now);
bool store_leases_is_standby(const store_leases *leases, mesh_peer router); /* see store_reach_is_standby */
mesh_ms store_leases_deadline(const store_leases *leases);                  /* when to call store_leases_differ again */

#endif
