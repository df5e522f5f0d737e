/* The lease that keeps this router in the ring, and distribution of the ring to edges and to shards other than 0. */
#ifndef ROUTER_LEASE_H
#define ROUTER_LEASE_H

#include "router/state/state.h"

void router_lease_renew(const mesh_turn *turn, router_core *core);
void router_lease_ring(const mesh_turn *turn, router_core *core, mesh_peer from, const Mesh__Msg *msg);
/* Updates sessions, subscriptions and pending requests after slots have changed their router or shard. */
void router_lease_follow_ring(const mesh_turn *turn, router_core *core);
/* Handles a store's rejection of the request with this corr. Returns true if it was a lease request, which is then
 * retried shortly at the next store. */
bool router_lease_refused(router_core *core, mesh_peer store, uint64_t corr, mesh_time now);
void router_lease_up(const mesh_turn *turn, router_core *core, mesh_peer store);
/* Call when a store has become leader or gone down. If the store belongs to shard 0, the lease is renewed in the
 * next event loop iteration. */
void router_lease_moved(router_core *core, mesh_peer store, mesh_time now);

/* Sends the ring to `peer` if it is an edge or a store outside shard 0. Does nothing for other peers. */
void router_lease_push(const mesh_turn *turn, router_core *core, mesh_peer peer);
/* Sends the ring again to the edges and the shard leaders, for its version of the tenant table. */
void router_lease_announce(const mesh_turn *turn, router_core *core);
/* Resends the ring to a store if the epoch in its message is out of date. */
void router_lease_behind(const mesh_turn *turn, router_core *core, mesh_peer store, uint64_t epoch);

#endif
