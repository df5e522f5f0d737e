/* store/recovery/restore_repair.h: makes shards fit that were copied at different times. Why: store/recovery/restore.h.
 * Internal to restore. */
#ifndef STORE_RESTORE_REPAIR_H
#define STORE_RESTORE_REPAIR_H

#include "mesh/msg/ring.h"
#include "store/kv/key.h"
#include "store/recovery/restore.h"

typedef struct restore_shard {
    store_kv *kv;          /* of the backup, which is only read */
    store_kv_batch *extra; /* rows that are added, or replace rows of kv */
    uint32_t level;
    uint64_t index, term, last_id; /* for the applied row; each outbox row that is added raises index by one */
} restore_shard;

void restore_put_row(restore_shard *shard, const store_key *key, const void *row); /* into extra; row: a message */
/* Put the rows that make the n shards fit into their extra rows. ring: which shard stores a slot. Errors: MESH_CORRUPT,
 * MESH_IO. */
MESH_MUST mesh_err restore_mend(const mesh_ring *ring, restore_shard *shards, size_t n, store_restore_counts *counts);

#endif
