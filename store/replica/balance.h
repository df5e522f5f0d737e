/* Leader balancing: spreads the leaders of all shards evenly over zones, and over the hosts of each zone.
 *
 * Every store computes the same preferred leader for a shard from the config, so the shards need no coordination. A
 * leader hands over to the preferred replica once that replica has been healthy for store.balance_leaders_s. Shards
 * whose stores have no zone are not balanced. */
#ifndef STORE_BALANCE_H
#define STORE_BALANCE_H

#include "store/replica/group.h"

#define STORE_BALANCE_LAG 1024 /* a replica that lags by more log entries than this does not count as healthy */

typedef struct store_balance { /* all zeros before the first use */
    uint64_t leadership;       /* value of store_consensus_leadership when `preferred` was chosen */
    size_t nodes;              /* number of nodes in the config at that time */
    mesh_peer preferred;
    mesh_ms healthy_since;
} store_balance;

/* Returns the preferred leader of a shard, or MESH_NO_PEER if its stores have no zone. The leaders are chosen in shard
 * order. Each shard gets the store whose zone has the fewest leaders so far; ties go to the host with the fewest.
 * Adding a shard therefore does not change the leader of any existing shard. */
mesh_peer store_balance_preferred(const mesh_conf *conf, uint32_t shard);
/* Call in every event loop iteration while this replica is a ready leader. Returns the Raft ID of the replica to
 * transfer leadership to now, or 0. */
uint64_t store_balance_turn(store_balance *balance, const mesh_conf *conf, mesh_peer self, const store_group *group,
                            const store_consensus *cons, mesh_time now);

#endif
