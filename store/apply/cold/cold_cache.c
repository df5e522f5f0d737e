/* Keeps each cached block in one allocation, in a table that is ordered by last use. */
#include "store/apply/cold/cold_cache.h"

#include <stdlib.h>

#include "mesh/base/alloc.h"
#include "mesh/base/table.h"

typedef struct item {
    uint8_t key[STORE_COLD_KEY_SIZE];
    size_t size;
    Store__ColdBlock block;        /* without the hashes, which reads do not need */
    ProtobufCBinaryData entries[]; /* followed by the bytes that they point to */
} item;

struct store_cold_cache {
    mesh_table *items;
    size_t bytes;
    uint64_t hits;
};

store_cold_cache *store_cold_cache_new(const mesh_hash_key *hash_key)
{
    store_cold_cache *cache = mesh_alloc(sizeof *cache);
    cache->items = mesh_table_new(hash_key);
    return cache;
}

static void release(store_cold_cache *cache, item *it)
{
    cache->bytes -= it != NULL ? it->size : 0;
    free(it);
}

void store_cold_cache_destroy(store_cold_cache **cache_p)
{
    store_cold_cache *cache = *cache_p;
    if (cache == NULL) {
        return;
    }
    while (cache->bytes > 0) {
        release(cache, mesh_table_take(cache->items));
    }
    mesh_table_destroy(&cache->items);
    free(cache);
    *cache_p = NULL;
}

static item *item_new(const Store__ColdBlockRow *row, const Store__ColdBlock *block)
{
    size_t size = sizeof(item) + block->n_entries * sizeof *block->entries + mesh_wire_size(block);
    item *it = mesh_alloc(size);
    memcpy(it->key, row->key.data, sizeof it->key);
    it->size = size;
    store__cold_block__init(&it->block);
    it->block.entries = it->entries;
    it->block.n_entries = block->n_entries;
    uint8_t *at = (uint8_t *)(it->entries + block->n_entries);
    for (size_t i = 0; i < block->n_entries; i++) {
        const ProtobufCBinaryData *from = &block->entries[i];
        it->entries[i] = (ProtobufCBinaryData){ from->len, at };
        at = from->len > 0 ? mempcpy(at, from->data, from->len) : at;
    }
    return it;
}

bool store_cold_cache_put(store_cold_cache *cache, const Store__ColdBlockRow *row, mesh_slice sealed, size_t max_bytes)
{
    mesh_arena *arena = mesh_arena_new();
    const Store__ColdBlock *block = store_cold_block_decode(row, sealed, arena);
    item *it = block != NULL ? item_new(row, block) : NULL;
    mesh_arena_destroy(&arena);
    if (it == NULL) {
        return false;
    }
    store_cold_cache_remove(cache, row);
    mesh_table_put(cache->items, (mesh_slice){ it->key, sizeof it->key }, it);
    cache->bytes += it->size;
    while (cache->bytes > max_bytes && mesh_table_size(cache->items) > STORE_COLD_CACHE_MIN_BLOCKS) {
        release(cache, mesh_table_take(cache->items));
    }
    return true;
}

const Store__ColdBlock *store_cold_cache_get(store_cold_cache *cache, const Store__ColdBlockRow *row)
{
    const item *it = mesh_table_touch(cache->items, (mesh_slice){ row->key.data, row->key.len });
    cache->hits += it != NULL ? 1 : 0;
    return it != NULL ? &it->block : NULL;
}

void store_cold_cache_remove(store_cold_cache *cache, const Store__ColdBlockRow *row)
{
    release(cache, mesh_table_remove(cache->items, (mesh_slice){ row->key.data, row->key.len }));
}

uint64_t store_cold_cache_hits(const store_cold_cache *cache)
{
    return cache->hits;
}
