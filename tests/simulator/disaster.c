/* Disasters in which a store has other data than its shard: an unmounted volume, and a replica that was away during a
 * restore. Such a store is a stranger until it has the shard's data again. invariants.c checks that it never serves. */
#include "tests/simulator/impl.h"

#include <assert.h>
#include <string.h>

#include "store/apply/model/metrics.h"
#include "store/kv/key.h"

static void swap_volume(sim_node *n)
{
    sim_disk *disk = n->disk;
    char path[sizeof n->disk_path];
    memcpy(path, n->disk_path, sizeof path);
    n->disk = n->volume;
    memcpy(n->disk_path, n->volume_path, sizeof path);
    n->volume = disk;
    memcpy(n->volume_path, path, sizeof path);
}

void sim_unmount_at(sim *s, const char *store, bool with_record)
{
    sim_node *n = sim_node_find(s, store);
    assert(!n->alive && !n->volume);
    swap_volume(n);
    n->stranger = true;
    sim_disk_wipe_at(s, store);
    if (with_record) {
        memset(&n->generations, 0, sizeof n->generations);
    }
}

void sim_mount_at(sim *s, const char *store)
{
    sim_node *n = sim_node_find(s, store);
    assert(!n->alive && n->volume);
    swap_volume(n);
    sim_disk_destroy(&n->volume);
    n->stranger = false;
    sim_invariants_watch_disk(n);
    sim_trace(s, "%s: has its volume again", store);
}

void sim_bootstrap_at(sim *s, const char *store)
{
    sim_node *n = sim_node_find(s, store);
    assert(!n->alive);
    n->may_bootstrap = true;
    for (size_t i = 0; i < s->n_nodes; i++) { /* if the volumes are not mounted, the new history replaces theirs */
        if (s->nodes[i].stranger && s->nodes[i].shard == n->shard) {
            s->nodes[i].stranger = false;
            sim_invariants_reset(s);
        }
    }
}

void sim_away(sim *s, const char *store, bool away)
{
    sim_node *n = sim_node_find(s, store);
    sim_node_die(n);
    n->away = away;
    sim_trace(s, "%s: %s", store, away ? "its host has no power" : "its host returns");
    if (!away) {
        sim_node_boot(n);
    }
}

bool sim_is_away(sim *s, const char *node)
{
    return sim_node_find(s, node)->away;
}

bool sim_is_stranger(sim *s, const char *store)
{
    return sim_node_find(s, store)->stranger;
}

bool sim_is_outdated(sim *s, const char *store)
{
    store_core *core = sim_store_at(s, store);
    return core && mesh_stats_get(store_core_stats(core), STORE_M_OUTDATED);
}

bool sim_has_durable_rows(sim *s, const char *store)
{
    sim_node *n = sim_node_find(s, store);
    store_key key;
    store_key_applied(&key);
    sim_node_die(n);
    return sim_disk_row_hash(n->disk, store_key_slice(&key)) != 0;
}

void sim_rebuild(sim *s, const char *store)
{
    sim_node *n = sim_node_find(s, store);
    Mesh__Operate operate = MESH__OPERATE__INIT;
    operate.op = MESH__OPERATE_OP__OPERATE_REBUILD;
    MESH_MSG(msg, OPERATE, operate, &operate);
    store_core_message(n->store, sim_node_find(s, "operator1")->self, &msg, (mesh_slice){ 0 }, sim_node_time(n),
                       n->out);
    sim_node_wake(n, s->now);
}
