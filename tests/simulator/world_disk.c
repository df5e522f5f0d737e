/* Injects disk faults into simulated stores: slow, full, failing, corrupt and stale disks. */
#include "tests/simulator/impl.h"

#include <assert.h>
#include <string.h>

#include "store/apply/model/metrics.h"
#include "store/core/core_state.h"

/* Returns true if `n` is the named store, or any store if `store` is NULL. */
static bool is_meant(const sim_node *n, const char *store)
{
    return n->role == MESH_STORE && (!store || strcmp(n->name, store) == 0);
}

void sim_disk_slow_at(sim *s, const char *store, unsigned times)
{
    for (size_t i = 0; i < s->n_nodes; i++) {
        if (is_meant(&s->nodes[i], store)) {
            s->nodes[i].disk_times = times;
        }
    }
}

void sim_disk_delay_at(sim *s, const char *store, store_kv_io io, mesh_ms delay_ms, mesh_ms for_ms)
{
    sim_trace(s, "%s: I/O of kind %d takes %lld ms, for %lld ms", store ? store : "every store", (int)io,
              (long long)delay_ms, (long long)for_ms);
    for (size_t i = 0; i < s->n_nodes; i++) {
        if (is_meant(&s->nodes[i], store)) {
            sim_disk_delay(s->nodes[i].disk, io, delay_ms * 1000, s->now + for_ms * 1000);
        }
    }
}

void sim_disk_speed_at(sim *s, const char *store, sim_disk_speed speed)
{
    for (size_t i = 0; i < s->n_nodes; i++) {
        if (is_meant(&s->nodes[i], store)) {
            sim_disk_set_speed(s->nodes[i].disk, speed);
        }
    }
}

static void evict_caches(store_fsm *fsm)
{
    for (mesh_slot slot = 0; slot < MESH_SLOTS; slot++) {
        store_chats_evict_slot(fsm->chats, slot);
        store_users_evict_slot(fsm->users, slot);
        store_rows_evict_slot(fsm->rows, slot);
    }
}

void sim_disk_evict_at(sim *s, const char *store)
{
    for (size_t i = 0; i < s->n_nodes; i++) {
        sim_node *n = &s->nodes[i];
        if (is_meant(n, store) && n->store) {
            sim_disk_evict(n->disk);
            evict_caches(n->store->fsm);
        }
    }
}

const char *sim_loop_reads_at(sim *s, const char *store)
{
    return sim_disk_take_loop_reads(sim_node_find(s, store)->disk);
}

void sim_disk_hold_at(sim *s, const char *store, bool hold)
{
    for (size_t i = 0; i < s->n_nodes; i++) {
        sim_node *n = &s->nodes[i];
        if (is_meant(n, store)) {
            n->disk_held = hold;
            if (!hold && n->store) {
                sim_node_plan_sync(n);
            }
        }
    }
}

void sim_disk_fill_at(sim *s, const char *store)
{
    sim_trace(s, "the disk of %s is full", store ? store : "every store");
    for (size_t i = 0; i < s->n_nodes; i++) {
        sim_node *n = &s->nodes[i];
        if (is_meant(n, store)) {
            n->disk_full = true;
            sim_disk_fail(n->disk, MESH_NO_SPACE);
            sim_disk_refuse(n->disk, MESH_NO_SPACE);
        }
    }
}

void sim_disk_free_at(sim *s, const char *store)
{
    sim_trace(s, "the disk of %s has space", store ? store : "every store");
    for (size_t i = 0; i < s->n_nodes; i++) {
        sim_node *n = &s->nodes[i];
        if (is_meant(n, store)) {
            n->disk_full = n->disk_broken = false;
            sim_disk_fail(n->disk, MESH_OK);
            sim_disk_refuse(n->disk, MESH_OK);
        }
    }
}

void sim_disk_break_at(sim *s, const char *store)
{
    sim_trace(s, "the disk of %s fails", store ? store : "every store");
    for (size_t i = 0; i < s->n_nodes; i++) {
        sim_node *n = &s->nodes[i];
        if (is_meant(n, store) && n->store) {
            n->disk_broken = n->disk_broke = true;
            sim_disk_fail(n->disk, MESH_IO);
        }
    }
}

bool sim_disk_flip_at(sim *s, const char *store, bool at_open)
{
    sim_node *n = sim_node_find(s, store);
    bool done = sim_disk_flip(n->disk, &s->rand, at_open);
    sim_trace(s, "%s: corrupting a row%s", store, done ? "" : ": no durable row found");
    return done;
}

bool sim_disk_stale_at(sim *s, const char *store)
{
    sim_node *n = sim_node_find(s, store);
    assert(!n->alive);
    bool done = sim_disk_put_back(n->disk);
    n->disk_old = n->disk_old || done;
    sim_trace(s, "%s: restoring an old disk image%s", store, done ? "" : ": none was saved");
    return done;
}

unsigned sim_disk_sound(sim *s, const char *store)
{
    uint32_t shard = sim_node_find(s, store)->shard;
    unsigned sound = 0;
    for (size_t i = 0; i < s->n_nodes; i++) {
        sim_node *n = &s->nodes[i];
        if (n->role != MESH_STORE || n->shard != shard) {
            continue;
        }
        n->disk_old = n->disk_old && !sim_replicas_in_sync(s, n->name);
        sound += !n->disk_old && !sim_disk_is_flipped(n->disk) && !store_kv_is_lost(n->disk_path);
    }
    return sound;
}

unsigned sim_switches_at(sim *s, const char *store)
{
    return sim_node_find(s, store)->switches;
}

unsigned sim_disk_quarantines_at(sim *s, const char *store)
{
    return sim_disk_quarantines(sim_node_find(s, store)->disk);
}

void sim_space_at(sim *s, const char *store, bool enough)
{
    for (size_t i = 0; i < s->n_nodes; i++) {
        if (is_meant(&s->nodes[i], store) && s->nodes[i].store) {
            store_core_set_space(s->nodes[i].store, enough);
        }
    }
}

void sim_disk_slow(sim *s, unsigned times)
{
    sim_disk_slow_at(s, NULL, times);
}

void sim_disk_hold(sim *s, bool hold)
{
    sim_disk_hold_at(s, NULL, hold);
}

void sim_disk_fill(sim *s)
{
    sim_disk_fill_at(s, NULL);
}

void sim_disk_free(sim *s)
{
    sim_disk_free_at(s, NULL);
}

void sim_space(sim *s, bool enough)
{
    sim_space_at(s, NULL, enough);
}
