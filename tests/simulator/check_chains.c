/* Checks that no chain of steps is stuck (store/apply/common/chain.h). */
#include "store/core/core_state.h"
#include "store/kv/scan.h"
#include "tests/simulator/impl.h"

size_t sim_leader_rows(sim *s, uint32_t shard, char table)
{
    const char *leader = sim_leader(s, shard);
    if (leader == NULL) {
        return 0;
    }
    size_t n = 0;
    store_scan scan = store_scan_table(sim_store_at(s, leader)->fsm->kv, table);
    while (store_scan_next(&scan)) {
        n++;
    }
    return store_scan_close(&scan, MESH_OK) == MESH_OK ? n : 0;
}

void sim_check_chains(sim *s)
{
    size_t steps = 0, deliveries = 0;
    for (uint32_t shard = 0; shard < s->conf.shards; shard++) {
        steps += sim_leader_rows(s, shard, STORE_TABLE_CHAIN_STEP);
        deliveries += sim_leader_rows(s, shard, STORE_TABLE_OUTBOX);
    }
    if (steps > 0 && deliveries == 0 && !sim_moving(s)) {
        sim_violation(s, "%zu steps of chains have not run, although every outbox is empty", steps);
    }
}
