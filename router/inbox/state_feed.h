/* Forwards updates of per-user state, such as drafts and settings, from stores to edges, and recovers from lost
 * updates.
 *
 * A store sends each update once, without acknowledgement. An update can be lost in two ways:
 * - The store crashes or loses its link after the commit. The router then sees a new leader or a reconnect.
 * - The store has a stale ring and sends the update to the user's previous router.
 *
 * After either event, the router waits ROUTER_STATE_SETTLE_MS. Its periodic scan of sessions
 * (router/inbox/inbox_heads.c) then sets Target.state_unsure for each session of the shard's users, which makes the
 * edge read the missed updates from the store. A scan takes ROUTER_HEADS_MS, which spreads out those reads. */
#ifndef ROUTER_STATE_FEED_H
#define ROUTER_STATE_FEED_H

#include "router/state/state.h"

#define ROUTER_STATE_SETTLE_MS 1000 /* time for all stores of a shard to adopt a new ring or leader */

/* Sends an update of a user's state, such as a draft, to the edges of those sessions that subscribe to state
 * updates. */
void router_state_feed_forward(const mesh_turn *turn, router_core *core, const Mesh__StateNews *news);
/* These two functions record that state updates may have been lost up to now, for the users of one shard or of all
 * shards. */
void router_state_feed_mark_loss(router_core *core, uint32_t shard, mesh_time now);
void router_state_feed_mark_loss_all(router_core *core, mesh_time now);
/* Returns true if state updates for the session may have been lost, so its edge must read them from the store. Returns
 * true only once per possible loss. */
bool router_state_feed_needs_read(const router_core *core, router_session *s, mesh_time now);

#endif
