/* Restarts a store from an old disk image, which lacks log entries that the store had confirmed. The store must detect
 * this as soon as a replica that knows of those confirmations contacts it (store/replica/group.h). */
#include "store/core/core_state.h"
#include "tests/simulator/impl.h"

#define FOUND_MS 10000

void sim_disk_keep_at(sim *s, const char *store)
{
    sim_node *n = sim_node_find(s, store);
    bool runs = n->store && n->store->cons;
    sim_disk_keep(n->disk);
    n->kept_id = runs ? store_consensus_id(n->store->cons) : 0;
    /* The store's last Raft log index is only an upper bound for the last index in the saved image, because the image
     * lacks the entries that are not yet durable. */
    n->kept_last = runs ? store_consensus_last_index(n->store->cons) : 0;
}

/* Returns true if all other replicas are running and have seen this store confirm Raft log entries that its saved disk
 * image lacks. */
static bool all_know(const sim *s, const sim_node *old)
{
    for (size_t i = 0; i < s->n_nodes; i++) {
        const sim_node *n = &s->nodes[i];
        if (n == old || n->role != MESH_STORE || n->shard != old->shard) {
            continue;
        }
        if (!n->store || !n->store->cons || n->paused_until > s->now ||
            store_consensus_confirmed(n->store->cons, old->kept_id) <= old->kept_last) {
            return false;
        }
    }
    return old->kept_id != 0;
}

bool sim_disk_old_at(sim *s, const char *store)
{
    sim_node *n = sim_node_find(s, store);
    bool known = all_know(s, n);
    if (!known && !sim_replicas_in_sync(s, store)) {
        return false;
    }
    sim_kill(s, store);
    sim_disk_free_at(s, store);
    bool done = sim_disk_stale_at(s, store);
    unsigned before = sim_disk_quarantines_at(s, store);
    if (known) {
        sim_heal_all(s);
    }
    sim_start(s, store);
    if (known && done && !SIM_WAIT(s, FOUND_MS, sim_disk_quarantines_at(s, store) > before)) {
        sim_violation(s, "%s runs on a stale disk that was not detected", store);
    }
    return done;
}
