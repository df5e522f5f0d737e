/* Feeds archived entries to the state machine, and notes when slots were moving. */
#include "store/archive/replay.h"

#include <stdlib.h>

#include "mesh/base/alloc.h"
#include "mesh/base/num.h"
#include "store/apply/slot_rows.h"
#include "store/kv/files/kv_files.h"
#include "store/kv/kv_rows.h"
#include "store/replica/transfer.h"

void store_replay_fini(store_replay *replay)
{
    mesh_buf_fini(&replay->changes);
}

static uint64_t settled_map(const store_fsm *fsm)
{
    uint64_t hash = 14695981039346656037u; /* FNV-1a */
    for (unsigned slot = 0; slot < MESH_SLOTS; slot++) {
        const uint32_t shard = mesh_ring_shard(fsm->ring, (mesh_slot)slot);
        if (!store_slot_is_settled(fsm->slots[slot].state, shard == fsm->shard)) {
            return 0;
        }
        hash = (hash ^ shard) * 1099511628211u;
    }
    return hash | 1;
}

static void note_change(store_replay *replay, uint64_t time_ms)
{
    const store_replay_change change = { time_ms, settled_map(replay->fsm) };
    store_replay_change last = { 0 };
    if (replay->changes.size > 0) {
        memcpy(&last, replay->changes.data + replay->changes.size - sizeof last, sizeof last);
    }
    if (replay->changes.size == 0 || change.map != last.map) {
        mesh_buf_put(&replay->changes, &change, sizeof change);
    }
    replay->slots_touched = false;
}

const store_replay_change *store_replay_changes(store_replay *replay, size_t *n_p)
{
    if (replay->changes.size == 0) {
        note_change(replay, 0);
    }
    *n_p = replay->changes.size / sizeof(store_replay_change);
    return (const store_replay_change *)(const void *)replay->changes.data;
}

/* n[i] counts the changes of shard i that are left. */
static uint64_t step_back(const mesh_buf *changes, size_t *n, size_t n_shards)
{
    for (uint64_t time_ms = UINT64_MAX;;) {
        store_replay_change first = { 0 }, latest = { 0 };
        size_t latest_shard = 0, seen = 0;
        bool agree = true;
        for (size_t i = 0; i < n_shards; i++) {
            store_replay_change change;
            if (n[i] == 0) {
                continue;
            }
            memcpy(&change, changes[i].data + (n[i] - 1) * sizeof change, sizeof change);
            if (seen++ == 0) {
                first = change;
            }
            agree = agree && change.map != 0 && change.map == first.map;
            if (change.time_ms > latest.time_ms) {
                latest_shard = i;
                latest = change;
            }
        }
        if (agree && latest.time_ms <= time_ms) {
            return time_ms;
        }
        if (latest.time_ms == 0) {
            return 0;
        }
        time_ms = mesh_min(time_ms, latest.time_ms - 1);
        n[latest_shard]--;
    }
}

uint64_t store_replay_last_settled(const mesh_buf *changes, size_t n_shards)
{
    size_t *n = mesh_alloc(n_shards * sizeof *n);
    for (size_t i = 0; i < n_shards; i++) {
        n[i] = changes[i].size / sizeof(store_replay_change);
    }
    const uint64_t time_ms = step_back(changes, n, n_shards);
    free(n);
    return time_ms;
}

static void on_response(void *arg, size_t at, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    store_replay *replay = arg;
    switch (msg->body_case) {
    case MESH__MSG__BODY_SLOT_MOVE:
    case MESH__MSG__BODY_SLOT_ROWS:
    case MESH__MSG__BODY_SLOT_GONE:
    case MESH__MSG__BODY_SLOT_OWED:
    case MESH__MSG__BODY_SLOTS_DEPARTED:
    case MESH__MSG__BODY_MAP_SET:
    case MESH__MSG__BODY_RING:
    case MESH__MSG__BODY_RING_SET:
        replay->slots_touched = true;
        break;
    default:
        break;
    }
    if (replay->answered != NULL) {
        replay->answered(replay->arg, at, msg, answer);
    }
}

static bool is_queue_full(const store_replay *replay)
{
    const store_kv *kv = replay->fsm->kv;
    return replay->queue_max != 0 ? store_kv_counted(kv).queued_bytes > replay->queue_max : store_kv_full(kv);
}

static mesh_err apply_entry(store_replay *replay, uint64_t index, uint64_t term, mesh_slice payload)
{
    store_fsm *fsm = replay->fsm;
    const uint64_t stamp = store_fsm_stamp_of(payload.data);
    if ((replay->until_ms != 0 && stamp > replay->until_ms) ||
        (replay->until_index != 0 && index > replay->until_index)) {
        return MESH_AGAIN;
    }
    mesh_err err = store_fsm_apply(fsm, index, term, payload, on_response, replay);
    if (err == MESH_OK && replay->slots_touched) {
        note_change(replay, stamp);
    }
    if (err == MESH_OK && is_queue_full(replay)) {
        store_kv_request_flush(fsm->kv, fsm->ticket);
        err = store_kv_wait(fsm->kv, fsm->ticket);
    }
    return err;
}

mesh_err store_replay_apply(store_replay *replay, mesh_slice object)
{
    size_t n;
    const Store__ArchiveLog *header;
    mesh_slice rest, key, payload;
    mesh_arena *arena = mesh_arena_new();
    mesh_err err = store_archive_object_unpack(object, &store__archive_log__descriptor, arena, &header, &rest);
    if (err == MESH_OK && header->after > replay->fsm->applied) {
        err = MESH_STALE;
    }
    mesh_arena_destroy(&arena);
    (void)store_replay_changes(replay, &n);
    while (err == MESH_OK && rest.size > 0) {
        if (store_kv_rows_next(&rest, &key, &payload) != MESH_OK || key.size != 16 || payload.size < STORE_STAMP_SIZE) {
            return MESH_MALFORMED;
        }
        const uint64_t index = mesh_get_u64be(key.data);
        if (index > replay->fsm->applied) {
            err = apply_entry(replay, index, mesh_get_u64be(key.data + 8), payload);
        } else if (index == replay->fsm->applied) {
            /* An interrupted replay may have stored these rows, but not its last change. */
            note_change(replay, store_fsm_stamp_of(payload.data));
        }
    }
    return err;
}

static mesh_err write_and_wait(store_kv *kv, store_kv_batch *batch)
{
    return store_kv_wait(kv, store_kv_write(kv, batch, true));
}

mesh_err store_replay_finish(store_kv *kv)
{
    static const uint8_t local[1] = { 0 };
    store_kv_batch *batch = store_kv_batch_new();
    mesh_err err = write_and_wait(kv, batch);
    store_kv_iter *it = store_kv_iter_new(kv, (mesh_slice){ local, sizeof local });
    for (store_kv_iter_first(it); store_kv_iter_valid(it); store_kv_iter_next(it)) {
        const mesh_slice key = store_kv_iter_key(it);
        if (!store_transfer_includes(key) && !store_kv_files_is_purge_key(key)) {
            store_kv_batch_delete(batch, key);
        }
    }
    if (err == MESH_OK) {
        err = store_kv_iter_status(it);
    }
    store_kv_iter_destroy(&it);
    if (err == MESH_OK) {
        err = write_and_wait(kv, batch);
    }
    store_kv_batch_destroy(&batch);
    return err;
}
