/* Assigns a new history ID (era) to a database, for salvage, restore and `parley store new-era`.
 *
 * A copy that replaces a database may be missing entries that clients have already received. New entries would reuse
 * their sequence numbers, and clients would skip them. A new era invalidates all cursors, so every client resyncs. */
#include <inttypes.h>
#include <stdio.h>
#include <unistd.h>

#include "mesh/base/rand.h"
#include "mesh/msg/owner.h"
#include "mesh/wire/wire.h"
#include "store.pb-c.h"
#include "store/apply/retention_period.h"
#include "store/generation_file.h"
#include "store/kv/key.h"
#include "store/kv/scan.h"
#include "store/recovery/salvage.h"
#include "store/refound.h"
#include "store/replica/generation_rows.h"

static mesh_err read_row(store_kv *kv, const store_key *key, const ProtobufCMessageDescriptor *desc, mesh_arena *arena,
                         void *row_p)
{
    mesh_buf value = { 0 };
    mesh_err err = store_row_get(kv, key, desc, arena, &value, row_p);
    mesh_buf_fini(&value);
    return err;
}

/* Reads the row that holds the shard's history ID (era). The row is missing if the shard's first log entry (Genesis)
 * is not applied yet. In that case, initializes *row for the caller to write. When the store later applies Genesis,
 * it keeps the existing row. */
static mesh_err shard_row(store_kv *kv, mesh_arena *arena, Store__ShardRow *row)
{
    ProtobufCMessage *stored;
    store_key key;
    store_key_shard(&key);
    store__shard_row__init(row);
    mesh_err err = read_row(kv, &key, &store__shard_row__descriptor, arena, &stored);
    if (err == MESH_OK) {
        *row = *(const Store__ShardRow *)stored;
    } else if (err == MESH_NOT_FOUND) {
        err = read_row(kv, &(store_key){ 2, "\0H" }, &store__hard_row__descriptor, arena, &stored);
        if (err == MESH_OK) {
            row->cluster = ((const Store__HardRow *)stored)->cluster;
        }
    }
    return err;
}

/* A slot that moved here from another shard has its own history ID (era). Adds rows to batch that clear those eras, so
 * that the shard's new era applies to all slots. */
static mesh_err forget_slot_eras(store_kv *kv, mesh_arena *arena, store_kv_batch *batch)
{
    mesh_buf value = { 0 };
    store_scan scan = store_scan_table(kv, STORE_TABLE_SLOT);
    while (store_scan_next(&scan)) {
        Store__SlotRow *row = store_scan_unpack(&scan, &store__slot_row__descriptor, arena);
        if (row != NULL && row->era != 0) {
            row->era = 0;
            mesh_buf_clear(&value);
            mesh_wire_pack(row, &value);
            store_kv_batch_put(batch, scan.key, mesh_buf_slice(&value));
        }
    }
    mesh_buf_fini(&value);
    return store_scan_close(&scan, MESH_OK);
}

/* Adds deletions of the stored unread totals (store/apply/user/unread/totals.h) to batch. A restore or a salvage can
 * change the rows from which the totals were computed, so the store must compute them again. */
static mesh_err forget_totals(store_kv *kv, store_kv_batch *batch)
{
    store_scan scan = store_scan_table(kv, STORE_TABLE_TOTALS);
    while (store_scan_next(&scan)) {
        store_kv_batch_delete(batch, scan.key);
    }
    return store_scan_close(&scan, MESH_OK);
}

/* The original may still run, so this copy owns neither shared store (store/apply/ownership.h). */
static void forget_ownership(store_kv_batch *batch)
{
    Store__OwnerRow row = STORE__OWNER_ROW__INIT;
    mesh_buf value = { 0 };
    store_key key;
    row.restored = true;
    mesh_wire_pack(&row, &value);
    for (unsigned store = 0; store < MESH_OWNER_STORES; store++) {
        store_key_owner(&key, store);
        store_kv_batch_put(batch, store_key_slice(&key), mesh_buf_slice(&value));
    }
    mesh_buf_fini(&value);
}

mesh_err store_salvage_era_row(store_kv *kv, uint64_t era, const char *cluster, store_kv_batch *batch)
{
    mesh_arena *arena = mesh_arena_new();
    Store__ShardRow row;
    mesh_err err = shard_row(kv, arena, &row);
    if (err == MESH_OK) {
        err = forget_slot_eras(kv, arena, batch);
    }
    if (err == MESH_OK) {
        err = forget_totals(kv, batch);
    }
    if (err == MESH_OK) {
        mesh_buf value = { 0 };
        store_key key;
        forget_ownership(batch);
        store_retention_period_cancel_pending(kv, batch); /* the time since the copy must not count as waiting */
        store_key_tenant_index_fill(&key); /* rows may have been added or lost, so the leader indexes all again */
        store_kv_batch_delete(batch, store_key_slice(&key));
        row.era = era;
        row.cluster = cluster != NULL ? (char *)(uintptr_t)cluster : row.cluster;
        store_key_shard(&key);
        mesh_wire_pack(&row, &value);
        store_kv_batch_put(batch, store_key_slice(&key), mesh_buf_slice(&value));
        mesh_buf_fini(&value);
    }
    mesh_arena_destroy(&arena);
    return err;
}

mesh_err store_salvage_put_era(store_kv *kv, uint64_t era, const char *store_path)
{
    store_kv_batch *batch = store_kv_batch_new();
    mesh_err err = store_salvage_era_row(kv, era, NULL, batch);
    if (err == MESH_OK) {
        err = store_generation_rows_raise(kv, store_generation_file_highest(store_path), mesh_clock_now().wall,
                                          mesh_rand_seed(), MESH__RECOVERY_STATE__RECOVERY_PAUSED, batch);
    }
    if (err == MESH_OK) {
        err = store_kv_wait(kv, store_kv_write(kv, batch, true));
    }
    store_kv_batch_destroy(&batch);
    return err;
}

mesh_err store_salvage_detach(store_kv *kv, char *why, size_t why_size)
{
    store_raft_summary summary;
    if (store_consensus_stored_id(kv) == 0) {
        return MESH_OK;
    }
    mesh_err err = store_refound_inspect(kv, &summary, why, why_size);
    return err == MESH_OK ? store_consensus_detach(kv, &summary, why, why_size) : err;
}

mesh_err store_salvage_new_era(const char *path, uint64_t *era_p, char *why, size_t why_size)
{
    char file[4096];
    store_kv *kv = NULL;
    store_kv_options options = { .write_buffer = 64u << 20, .block_cache = 64u << 20, .max_open_files = 500 };
    snprintf(file, sizeof file, "%s/CURRENT", path);
    /* Check that the database exists, because store_kv_open would otherwise create an empty one. */
    if (access(file, F_OK) != 0) {
        snprintf(why, why_size, "%s does not contain a database", path);
        return MESH_NOT_FOUND;
    }
    mesh_err err = store_kv_open(path, &options, &kv, why, why_size);
    if (err != MESH_OK) {
        return err;
    }
    uint64_t era = mesh_rand_seed();
    char reason[256] = "";
    err = store_salvage_detach(kv, reason, sizeof reason);
    err = err == MESH_OK ? store_salvage_put_era(kv, era, path) : err;
    store_kv_close(&kv);
    if (err != MESH_OK) {
        snprintf(why, why_size, "%s: %s", path,
                 reason[0] != '\0'       ? reason
                 : err == MESH_NOT_FOUND ? "not a store's database"
                                         : "the era cannot be read or written");
        return err;
    }
    *era_p = era;
    return MESH_OK;
}
