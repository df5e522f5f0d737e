/* Leader discovery and failover: selects the store of each shard that requests are sent to (the target).
 *
 * The target is known to be the leader once it has sent a response or a Leading message, which announces a leader. The
 * router switches targets if the target rejects a request, goes down or is unresponsive. It switches to the store that
 * the old target suggested as the leader, if that store is up, and otherwise to the next store that is up. After a
 * switch, requests to the shard are delayed with exponential backoff from ROUTER_BACKOFF_MIN_MS to
 * ROUTER_BACKOFF_MAX_MS. A response or a Leading message resets the backoff.
 *
 * Only failures of the current target count, so a burst of rejections from one store causes only one switch. In a shard
 * with a single store, that store is always the target. */
#ifndef ROUTER_LEADERS_H
#define ROUTER_LEADERS_H

#include "mesh/base/clock.h"
#include "mesh/conf/conf.h"

#define ROUTER_BACKOFF_MIN_MS 20
#define ROUTER_BACKOFF_MAX_MS 500

typedef struct router_leaders router_leaders;

/* All stores start as down. conf is borrowed for the object's lifetime. */
router_leaders *router_leaders_new(const mesh_conf *conf);
void router_leaders_destroy(router_leaders **leaders_p);
void router_leaders_nodes_added(router_leaders *leaders); /* call after nodes were added to the config */

/* Returns the store to which the shard's requests are sent, or MESH_NO_PEER if none of its stores is up. */
mesh_peer router_leaders_target(const router_leaders *leaders, uint32_t shard);
/* Returns when the shard's backoff ends and requests may be sent again, or 0. */
mesh_ms router_leaders_ready_at(const router_leaders *leaders, uint32_t shard);
/* Returns true if the shard's leader is known. */
bool router_leaders_known(const router_leaders *leaders, uint32_t shard);
/* Returns true if a majority of the stores of at least one shard is up. */
bool router_leaders_any_majority(const router_leaders *leaders);
/* Returns the highest Raft term that the shard has reported, or 0. */
uint64_t router_leaders_term(const router_leaders *leaders, uint32_t shard);
/* Call when a new generation of the shard has started, whose terms are unrelated to those of the old one. */
void router_leaders_forget_term(router_leaders *leaders, uint32_t shard);
/* Returns the number of stores in the shard. */
size_t router_leaders_stores(const router_leaders *leaders, uint32_t shard);

/* These functions enumerate the shards that have stores, in ascending order. `i` must be below
 * router_leaders_count(). */
size_t router_leaders_count(const router_leaders *leaders);
uint32_t router_leaders_shard(const router_leaders *leaders, size_t i);
uint64_t router_leaders_changes(const router_leaders *leaders); /* total number of leader changes */

/* The following functions record what happened to a store. `store` must be a store in the configuration. */
void router_leaders_up(router_leaders *leaders, mesh_peer store);
void router_leaders_down(router_leaders *leaders, mesh_peer store, mesh_time now);
void router_leaders_responded(router_leaders *leaders, mesh_peer store);
/* Records that `store` rejected a request because it is not the leader. `hint` is the leader that it suggested, or
 * MESH_NO_PEER. */
void router_leaders_refused(router_leaders *leaders, mesh_peer store, mesh_peer hint, mesh_time now);
void router_leaders_unresponsive(router_leaders *leaders, mesh_peer store, mesh_time now);
/* Records whether a store's latest rejection was due to a full disk. Returns true if a majority of the shard's stores
 * have full disks, in which case the shard cannot commit until space is freed. */
bool router_leaders_full(router_leaders *leaders, mesh_peer store, bool full);
/* Records that the store is the leader in `term`. Returns MESH_STALE and changes nothing if a later term is known or
 * the store is down. */
mesh_err router_leaders_leading(router_leaders *leaders, mesh_peer store, uint64_t term);

#endif
