/* Reconciles shards that were backed up at different times, as explained in store/recovery/restore.h. Private to
 * store/recovery. */
#ifndef STORE_RESTORE_REPAIR_H
#define STORE_RESTORE_REPAIR_H

#include "mesh/msg/ring.h"
#include "store.pb-c.h"
#include "store/kv/key.h"
#include "store/recovery/restore.h"

typedef struct restore_shard {
    store_kv *kv;          /* the backup's database; read-only */
    store_kv_batch *extra; /* rows to add to, or replace in, the restored copy */
    uint32_t level;
    /* The values for the restored shard's AppliedRow, which records the last applied log entry. Each outbox row that
     * the restore adds increments `index`. */
    uint64_t index, term, last_id;
    Store__TrustedTime trusted_time;
    uint64_t unreconciled; /* as in store_restore_counts */
} restore_shard;

/* Serializes the protobuf message `row` and adds it to shard->extra. */
void restore_put_row(restore_shard *shard, const store_key *key, const void *row);
/* Call with the result of one row's repair. Counts MESH_CORRUPT and returns MESH_OK for it, because one bad row must
 * not make the whole backup useless. A damaged file still fails the copy that follows. */
mesh_err restore_pass_bad_row(restore_shard *shard, mesh_err err);
/* Makes the n shards consistent with each other. Each shard's corrections go into its `extra` batch. `ring` maps slots
 * to shards. Errors: MESH_CORRUPT, MESH_IO. */
mesh_err restore_repair_shards(const mesh_ring *ring, restore_shard *shards, size_t n, store_restore_counts *counts);

#endif
