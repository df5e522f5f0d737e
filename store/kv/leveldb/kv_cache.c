/* Implements the cache of state feed rows. */
#include "store/kv/leveldb/kv_cache.h"

#include <stdlib.h>

#include "mesh/base/alloc.h"
#include "mesh/base/table.h"
#include "store/kv/tables.h"

#define TYPICAL_ROW 192 /* bytes */

typedef struct cached {
    size_t value_size;
    uint8_t bytes[]; /* the key, then the value */
} cached;

struct store_kv_cache {
    mesh_table *rows; /* least recently written first */
    size_t rows_max;
};

store_kv_cache *store_kv_cache_new(size_t rows_max)
{
    store_kv_cache *cache = mesh_alloc(sizeof *cache);
    *cache = (store_kv_cache){ mesh_table_new(NULL), rows_max };
    return cache;
}

void store_kv_cache_destroy(store_kv_cache **cache_p)
{
    store_kv_cache *cache = *cache_p;
    if (cache != NULL) {
        while (mesh_table_size(cache->rows) > 0) {
            free(mesh_table_take(cache->rows));
        }
        mesh_table_destroy(&cache->rows);
        free(cache);
        *cache_p = NULL;
    }
}

static bool covers(mesh_slice key)
{
    return key.size > 0 && key.data[0] == STORE_TABLE_STATE;
}

bool store_kv_cache_get(const store_kv_cache *cache, mesh_slice key, mesh_buf *out)
{
    const cached *c = covers(key) ? mesh_table_get(cache->rows, key) : NULL;
    if (c != NULL) {
        mesh_buf_put(out, c->bytes + key.size, c->value_size);
    }
    return c != NULL;
}

bool store_kv_cache_has(const store_kv_cache *cache, mesh_slice key)
{
    return covers(key) && mesh_table_get(cache->rows, key) != NULL;
}

void store_kv_cache_prefetch(const store_kv_cache *cache, const mesh_slice *keys, size_t n)
{
    void *rows[MESH_TABLE_MANY];
    mesh_table_get_many(cache->rows, keys, n, TYPICAL_ROW, rows);
}

static cached *add(store_kv_cache *cache, const store_kv_row *row)
{
    if (mesh_table_size(cache->rows) == cache->rows_max) {
        free(mesh_table_take(cache->rows));
    }
    cached *c = mesh_realloc(NULL, sizeof *c + row->key.size + row->value.size);
    c->value_size = row->value.size;
    memcpy(c->bytes, row->key.data, row->key.size);
    mesh_table_put(cache->rows, (mesh_slice){ c->bytes, row->key.size }, c);
    return c;
}

void store_kv_cache_write(store_kv_cache *cache, const store_kv_row *row)
{
    if (!covers(row->key)) {
        return;
    }
    cached *c = mesh_table_touch(cache->rows, row->key);
    if (c != NULL && (row->deleted || c->value_size != row->value.size)) {
        free(mesh_table_remove(cache->rows, row->key));
        c = NULL;
    }
    if (!row->deleted && row->value.size <= STORE_KV_CACHE_VALUE) {
        c = c != NULL ? c : add(cache, row);
        memcpy(c->bytes + row->key.size, row->value.data, row->value.size);
    }
}
