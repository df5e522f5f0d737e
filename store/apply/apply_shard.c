/* Handles the messages that the leader itself writes to the Raft log (store/core/). They initialize the shard,
 * update the ring and remove completed outbox items.
 *
 * Danger: all replicas must store the same ring. Its list of routers must therefore come from the log or from the
 * previously stored ring, never from fsm->ring. fsm->ring omits routers that are missing from this replica's config,
 * and configs differ between replicas during a rollout. The ring's version (epoch) and its assignment of slots to
 * shards do not depend on the config, so they may come from fsm->ring. */
#include "store/apply/apply_shard.h"

#include <string.h>

#include "mesh/base/num.h"
#include "store/apply/model/fsm_state.h"
#include "store/apply/slot_rows.h"

void store_apply_genesis(store_fsm *fsm, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    (void)answer;
    if (fsm->era != 0 && !msg->genesis->renew) {
        return; /* the shard is already initialized, so a repeated genesis has no effect */
    }
    Store__ShardRow row = STORE__SHARD_ROW__INIT;
    row.era = msg->genesis->era;
    row.cluster = msg->genesis->cluster;
    store_key key;
    store_key_shard(&key);
    store_rows_pack(fsm->rows, &key, &row, STORE_ROW_ONLY);
    fsm->era = row.era;
    fsm->restored_generation = 0;
    for (mesh_slot slot = 0; msg->genesis->renew && slot < MESH_SLOTS; slot++) {
        /* A slot that moved here keeps the inbox history ID (era) of its old shard in fsm->eras. Clear that value, so
         * that the slot uses this shard's new era. */
        if (fsm->eras[slot] != 0) {
            fsm->eras[slot] = 0;
            store_slot_save(fsm, slot);
        }
    }
}

void store_apply_generation_id(store_fsm *fsm, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    (void)answer;
    if (fsm->generation.id != 0) {
        return;
    }
    fsm->generation.number = mesh_max(fsm->generation.number, MESH_GENERATION_FIRST);
    fsm->generation.id = msg->generation_id->id;
    store_fsm_save_generation(fsm);
}

void store_apply_ring_set(store_fsm *fsm, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    (void)answer;
    const Mesh__RingSet *set = msg->ring_set;
    Mesh__Ring ring = MESH__RING__INIT;
    ring.epoch = mesh_max(mesh_ring_epoch(fsm->ring), set->above_epoch) + 1;
    ring.level = set->level > mesh_ring_level(fsm->ring) ? set->level : mesh_ring_level(fsm->ring);
    ring.n_routers = set->n_routers;
    ring.routers = set->routers;
    Mesh__Ring *before = mesh_ring_message(fsm->ring, fsm->arena);
    ring.n_map = set->n_map > 0 ? set->n_map : before->n_map;
    ring.map = set->n_map > 0 ? set->map : before->map;
    if (mesh_ring_set(fsm->ring, &ring) != MESH_OK) {
        return; /* the map is invalid, so every replica keeps its current ring */
    }
    store_key key;
    store_key_ring(&key);
    store_rows_pack(fsm->rows, &key, &ring, STORE_ROW_ENTRY);
    fsm->entry.ring_changed = true;
}

/* Applies a ring that shard 0 created and a router forwarded. The ring goes through the log so that all replicas of
 * this shard apply later entries with the same slot map. On shard 0 itself, or for an older ring, nothing changes. */
void store_apply_ring(store_fsm *fsm, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    (void)answer;
    if (fsm->shard == 0 || mesh_ring_set(fsm->ring, msg->ring) != MESH_OK) {
        return;
    }
    store_key key;
    store_key_ring(&key);
    store_rows_pack(fsm->rows, &key, msg->ring, STORE_ROW_ENTRY);
    fsm->entry.ring_changed = true;
}

void store_apply_outbox_done(store_fsm *fsm, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    (void)answer;
    for (size_t i = 0; i < msg->outbox_done->n_items; i++) {
        store_key key;
        store_key_outbox(&key, msg->outbox_done->items[i]);
        store_rows_delete(fsm->rows, &key);
    }
}
