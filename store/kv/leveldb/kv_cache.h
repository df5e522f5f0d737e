/* A write-through cache of state feed rows.
 *
 * Every receipt reads and rewrites such a row. Most chats are quiet for longer than a row stays in the write buffer, so
 * without the cache most receipts would read LevelDB.
 *
 * Only writes fill the cache, so a user who connects and stays idle uses none of it. The cache never changes the result
 * of a lookup. It is used by the event loop thread alone. */
#ifndef STORE_KV_CACHE_H
#define STORE_KV_CACHE_H

#include "store/kv/kv_batch.h"

#define STORE_KV_CACHE_ROWS 131072 /* the least recently written row is dropped */
#define STORE_KV_CACHE_VALUE 256   /* a row with more bytes in its value is not cached */

typedef struct store_kv_cache store_kv_cache;

store_kv_cache *store_kv_cache_new(size_t rows_max);
void store_kv_cache_destroy(store_kv_cache **cache_p);

/* Appends the row's value to `out`. Returns false if the row is not cached. */
bool store_kv_cache_get(const store_kv_cache *cache, mesh_slice key, mesh_buf *out);
bool store_kv_cache_has(const store_kv_cache *cache, mesh_slice key);
/* Implements store_kv_prefetch. */
void store_kv_cache_prefetch(const store_kv_cache *cache, const mesh_slice *keys, size_t n);
/* Danger: call for every row that is written or deleted. Otherwise a lookup could return an outdated value. */
void store_kv_cache_write(store_kv_cache *cache, const store_kv_row *row);

#endif
