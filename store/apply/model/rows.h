/* store/apply/model/rows.h: the rows that a log entry writes, and hot rows, which stay in memory after their entry.
 *
 * All writes of a log entry are one batch, which store_rows_commit queues. A later message of the entry must see what
 * an earlier one wrote. So store_rows_get looks first at the rows of this entry and at the hot rows, then into the kv.
 * Nothing is evicted within an entry, so what it reads never depends on the size of the cache. */
#ifndef STORE_ROWS_H
#define STORE_ROWS_H

#include "mesh/id.h"
#include "store/kv/key.h"
#include "store/kv/kv.h"

typedef struct store_rows store_rows;

/* kv and hash_key are borrowed. hot_max: how many rows stay in memory. */
store_rows *store_rows_new(store_kv *kv, const mesh_hash_key *hash_key, size_t hot_max);
void store_rows_destroy(store_rows **rows_p);

/* value is borrowed until the next call. hot: keep the row in memory. Errors: MESH_NOT_FOUND, MESH_CORRUPT. */
MESH_MUST mesh_err store_rows_get(store_rows *rows, const store_key *key, bool hot, mesh_slice *value);

/* How long a written row can be read from memory. */
typedef enum store_row_use {
    STORE_ROW_ONLY,  /* not at all: it is read only when it is in the kv */
    STORE_ROW_ENTRY, /* by later messages of this log entry */
    STORE_ROW_HOT    /* by later log entries, too */
} store_row_use;

void store_rows_put(store_rows *rows, const store_key *key, mesh_slice value, store_row_use use);
/* As store_rows_put, when there is no row with this key: see store_kv_batch_add. */
void store_rows_add(store_rows *rows, const store_key *key, mesh_slice value, store_row_use use);
void store_rows_pack(store_rows *rows, const store_key *key, const void *message, store_row_use use);
void store_rows_delete(store_rows *rows, const store_key *key); /* only for rows written as STORE_ROW_ONLY */
void store_rows_forgets(store_rows *rows);                      /* as store_kv_batch_forgets */
/* Queue all writes as one batch, without a sync. Returns its ticket; 0: nothing was written. */
uint64_t store_rows_commit(store_rows *rows);
/* Drop the hot rows of a slot from memory; between log entries only. */
void store_rows_forget(store_rows *rows, mesh_slot slot);

#endif
