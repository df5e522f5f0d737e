/* Routes around broken links: decides which routers stay out of the ring although they hold a lease. Runs on the
 * leader of shard 0, as a part of store/leader/leases.h. docs/internals/partitions.md explains the rules.
 *
 * A link counts as cut if one router lacks it while another router reaches the same node. A node that is down
 * therefore causes no cut. Neither does a node that the router's config lacks: while a shard is being added, the first
 * router to restart would otherwise be the only one in the ring. A router without a usable report has no cut.
 *
 * With home regions (mesh/conf/regions.h), those rules first apply to all routers. The ring then gets the usable
 * routers of the first home. If they are at most half of that region's routers, it also gets the next region's, and so
 * on. The other usable routers stand by. */
#ifndef STORE_REACH_H
#define STORE_REACH_H

#include "mesh/base/clock.h"
#include "mesh/msg/peer_set.h"
#include "mesh/msg/ring.h"

#define STORE_REACH_TICK_MS 250
/* A router of the ring is left out only for a cut that has lasted this long. The links of a node that has just started
 * come up at most LINK_DEAD_MS apart. */
#define STORE_REACH_CUT_MS 3000
/* A router that was left out returns after this long without a cut. The time doubles with each removal, and is reset
 * once the router has been back for STORE_REACH_FORGET_MS. */
#define STORE_REACH_HOLD_MS 10000
#define STORE_REACH_HOLD_MAX_MS 160000
#define STORE_REACH_FORGET_MS 60000
#define STORE_REACH_SMALL_RING 3 /* with more routers than this, a single edge cannot shrink the ring */

typedef struct store_reach store_reach;

store_reach *store_reach_new(const mesh_conf *conf, const mesh_ring *ring); /* both are borrowed */
void store_reach_destroy(store_reach **reach_p);

/* Records the links in a router's lease request. A report for a different node list is usable only with its names. */
void store_reach_report(store_reach *reach, mesh_peer from, const Mesh__Lease *lease);
/* Call if a lease was ended in error, so that its end does not count as flapping. */
void store_reach_forget_lapse(store_reach *reach, mesh_peer from);
/* Returns the routers that belong in the ring: a subset of `live` that is empty only if `live` is. Call at least every
 * STORE_REACH_TICK_MS. */
mesh_peer_set store_reach_select(store_reach *reach, const mesh_peer_set *live, mesh_time now);
/* Returns true if the last selection has left out a usable router only because of its region. */
bool store_reach_is_standby(const store_reach *reach, mesh_peer peer);

#endif
