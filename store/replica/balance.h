/* Leader balancing: spreads the leaders of all shards evenly over zones, and over the hosts of each zone.
 *
 * Every store computes the same preferred leader for a shard from the config, so the shards need no coordination. A
 * leader hands over to the preferred replica once that replica has been healthy for store.balance_leaders_s. Shards
 * whose stores have no zone are not balanced. */
#ifndef STORE_BALANCE_H
#define STORE_BALANCE_H

#include "store/replica/group.h"

#define STORE_BALANCE_LAG 1024 /* a replica that lags by more entries is not healthy */

typedef struct store_balance { /* all zeros before the first use */
    uint64_t leadership;       /* `preferred` was chosen at this store_consensus_leadership, */
    size_t nodes;              /* and with this number of nodes in the config */
    mesh_peer preferred;
    mesh_ms healthy_since;
} store_balance;

/* Returns the preferred leader of a shard, or MESH_NO_PEER if its stores have no zone. The shards choose in order. Each
 * picks the store whose zone, and then whose host, has the fewest leaders so far. A new shard therefore moves no other
 * leader. */
mesh_peer store_balance_preferred(const mesh_conf *conf, uint32_t shard);
/* Call in every turn of a ready leader. Returns the Raft ID to transfer leadership to now, or 0. */
uint64_t store_balance_turn(store_balance *balance, const mesh_conf *conf, mesh_peer self, const store_group *group,
                            const store_consensus *cons, mesh_time now);

#endif
