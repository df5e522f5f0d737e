/* The leader's LRU cache of decrypted blocks. A block is found by its encryption key, so it becomes unreachable as soon
 * as its row leaves the index. Danger: the cache differs between replicas, so only reads may use it. */
#ifndef STORE_COLD_CACHE_H
#define STORE_COLD_CACHE_H

#include "mesh/base/id.h"
#include "store/apply/cold/cold_block.h"

/* The cache keeps this many blocks whatever its limit, because one entry of a page can need several blocks at once. */
#define STORE_COLD_CACHE_MIN_BLOCKS 16

typedef struct store_cold_cache store_cold_cache;

store_cold_cache *store_cold_cache_new(const mesh_hash_key *hash_key); /* borrows hash_key */
void store_cold_cache_destroy(store_cold_cache **cache_p);

/* Decrypts and adds the block that `row` describes, and then shrinks the cache to max_bytes. Returns false if the block
 * is damaged. */
MESH_MUST bool store_cold_cache_put(store_cold_cache *cache, const Store__ColdBlockRow *row, mesh_slice sealed,
                                    size_t max_bytes);
/* Returns the block, or NULL. It is valid until a block is added or removed. */
const Store__ColdBlock *store_cold_cache_get(store_cold_cache *cache, const Store__ColdBlockRow *row);
void store_cold_cache_remove(store_cold_cache *cache, const Store__ColdBlockRow *row);
/* Returns the number of successful lookups so far. */
uint64_t store_cold_cache_hits(const store_cold_cache *cache);

#endif
