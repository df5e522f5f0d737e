/* The in-memory layout of a write batch. Private to the two implementations of store/kv/kv.h. */
#ifndef STORE_KV_BATCH_H
#define STORE_KV_BATCH_H

#include "store/kv/kv.h"

struct store_kv_batch {
    /* Each row is a u32 key size, a u32 value size, the key and the value. The value size can have the KV_ADDED bit
     * set, or be KV_DELETED. */
    mesh_buf rows;
    size_t count;
    bool needs_purge; /* set by store_kv_batch_needs_purge */
};

typedef struct store_kv_row {
    mesh_slice key, value; /* borrowed from the buffer */
    bool deleted;
    bool added; /* the key did not exist before */
} store_kv_row;

/* Reads the row at offset *at and advances *at past it. Returns false at the end of the batch. */
bool store_kv_batch_next(const mesh_buf *rows, size_t *at, store_kv_row *row);

#endif
