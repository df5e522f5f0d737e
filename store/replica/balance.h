/* Leader balancing: spreads the leaders of all shards evenly over zones, and over the hosts of each zone.
 *
 * Every store computes the same preferred leader for a shard from the config, so the shards need no coordination. A
 * leader hands over to the preferred replica once that replica has been healthy for store.balance_leaders_s. Shards
 * whose stores have no zone are not balanced.
 *
 * A healthy replica stores each entry within store.election_ms, or it could not win the election. An idle log gives no
 * evidence of that, so the leader appends an entry before it hands over. */
#ifndef STORE_BALANCE_H
#define STORE_BALANCE_H

#include "store/replica/group.h"

#define STORE_BALANCE_LAG 1024 /* a replica that lags by more log entries than this does not count as healthy */

typedef struct store_balance { /* all zeros before the first use */
    uint64_t leadership;       /* value of store_consensus_leadership when `preferred` was chosen */
    size_t nodes;              /* number of nodes in the config at that time */
    mesh_peer preferred;
    mesh_ms wait_ms, election_ms; /* from the config */
    mesh_ms healthy_since;
    uint64_t awaited; /* the last log index at awaited_since */
    mesh_ms awaited_since;
    uint64_t probe; /* the first index that was appended after the waiting time; 0 during that time */
} store_balance;

typedef enum store_balance_step {
    STORE_BALANCE_WAIT,
    STORE_BALANCE_PROBE,   /* append any entry */
    STORE_BALANCE_TRANSFER /* transfer leadership to store_balance.preferred */
} store_balance_step;

/* Returns the preferred leader of a shard, or MESH_NO_PEER if its stores have no zone. The leaders are chosen in shard
 * order. Each shard gets the store whose zone has the fewest leaders so far; ties go to the host with the fewest.
 * Adding a shard therefore does not change the leader of any existing shard. */
mesh_peer store_balance_preferred(const mesh_conf *conf, uint32_t shard);
/* Call in every event loop iteration while this replica is a ready leader. Returns what it must do now. */
store_balance_step store_balance_turn(store_balance *balance, const mesh_conf *conf, mesh_peer self,
                                      const store_group *group, const store_consensus *cons, mesh_time now);

#endif
