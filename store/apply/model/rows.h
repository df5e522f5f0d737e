/* The write batch of the current log entry, and a cache of hot rows that outlives the entry.
 *
 * All writes of a log entry form one batch, which store_rows_commit queues. Later messages of the entry must see the
 * writes of earlier ones, so store_rows_get checks the entry's own rows and the hot rows before the key-value store.
 * Nothing is evicted during an entry, so reads never depend on the cache size. Only rows of the tables 'u' and 'T' can
 * be hot. */
#ifndef STORE_ROWS_H
#define STORE_ROWS_H

#include "mesh/base/id.h"
#include "store/kv/key.h"
#include "store/kv/scan.h"

typedef struct store_rows store_rows;

/* Borrows kv and hash_key. hot_max is the maximum number of cached rows. */
store_rows *store_rows_new(store_kv *kv, const mesh_hash_key *hash_key, size_t hot_max);
void store_rows_destroy(store_rows **rows_p);
void store_rows_set_limit(store_rows *rows, size_t hot_max);
void store_rows_set_dry(store_rows *rows); /* from now on, store_rows_commit writes nothing */
/* From now on, store_rows_pack calls `watcher` before it writes a row that affects unread counts (tables 'u' and 'k').
 * The watcher may read and write other rows. Only a slot move bypasses the watcher, because it writes such rows without
 * store_rows_pack. */
typedef void store_rows_watcher(void *arg, const store_key *key);
void store_rows_watch(store_rows *rows, store_rows_watcher *watcher, void *arg);
/* From now on, every write and deletion calls `tracker`, which must not access rows. NULL ends the tracking. */
void store_rows_track(store_rows *rows, store_rows_watcher *tracker, void *arg);
/* Reports the key of a row that may be the first of its user or chat. This calls the `indexer`, if one is set, which
 * may write other rows (store/apply/tenant/tenant_index.h). */
void store_rows_index(store_rows *rows, const store_key *key);
void store_rows_set_indexer(store_rows *rows, store_rows_watcher *indexer, void *arg);

/* Reads a row. `value` is valid until the next call. If `hot` is set, the row is cached. Errors: MESH_NOT_FOUND,
 * MESH_CORRUPT. */
mesh_err store_rows_get(store_rows *rows, const store_key *key, bool hot, mesh_slice *value);
/* Reads and decodes a row. row_p is the address of a pointer to a message of type desc, which is set to NULL on error.
 * Errors: MESH_NOT_FOUND, MESH_CORRUPT, MESH_IO. */
mesh_err store_rows_read(store_rows *rows, const store_key *key, const ProtobufCMessageDescriptor *desc,
                         mesh_arena *arena, void *row_p);
/* Overwrites the initialized `message` with the row, or leaves it unchanged if there is no row. Errors: MESH_CORRUPT.
 */
mesh_err store_rows_fill(store_rows *rows, const store_key *key, bool hot, mesh_arena *arena,
                         ProtobufCMessage *message);
/* Returns true if reading the row by its key cannot wait for the disk, because it is hot or was just written. */
bool store_rows_is_in_memory(const store_rows *rows, const store_key *key);
/* Loads those of n rows that are hot into the CPU's cache. n is at most MESH_TABLE_MANY. */
void store_rows_prefetch(const store_rows *rows, const mesh_slice *keys, size_t n);

/* How long a written row stays readable from memory. */
typedef enum store_row_use {
    STORE_ROW_ONLY,  /* not cached; readable once the batch is committed */
    STORE_ROW_ENTRY, /* cached until the current Raft log entry is fully applied */
    STORE_ROW_HOT    /* cached for later log entries as well */
} store_row_use;

void store_rows_put(store_rows *rows, const store_key *key, mesh_slice value, store_row_use use);
/* Like store_rows_put, for a key that does not exist yet. See store_kv_batch_add. */
void store_rows_add(store_rows *rows, const store_key *key, mesh_slice value, store_row_use use);
/* Writes a row that one Raft log entry may change many times. The row stays in the cache, and store_rows_commit writes
 * only its last value. Set is_new if the key does not exist yet. Delete such a row only with store_rows_remove, which
 * also cancels the pending write. */
void store_rows_defer(store_rows *rows, const store_key *key, mesh_slice value, bool is_new);
void store_rows_pack(store_rows *rows, const store_key *key, const void *message, store_row_use use);
void store_rows_delete(store_rows *rows, const store_key *key); /* only for rows written as STORE_ROW_ONLY */
void store_rows_needs_purge(store_rows *rows);                  /* see store_kv_batch_needs_purge */
/* Deletes a row. Unlike store_rows_delete, this also updates the cache, so reads stop finding the row immediately. */
void store_rows_remove(store_rows *rows, const store_key *key);
/* Queues all writes as one batch, without syncing. Returns its ticket, or 0 if nothing was written. */
uint64_t store_rows_commit(store_rows *rows);
/* Removes a slot's rows from the cache. Call only between Raft log entries. */
void store_rows_evict_slot(store_rows *rows, mesh_slot slot);

#endif
