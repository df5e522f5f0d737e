/* General-purpose hash table that preserves insertion order.
 *
 * The table owns neither keys nor items. A key is a byte range inside its item, and must not change or be freed while
 * the item is in the table. mesh_table_u64 and mesh_table_str build keys from numbers and strings.
 *
 * get, put, remove and touch are O(1) on average; a put that doubles the table is O(items); first, next and take are
 * O(1). The table never shrinks, and uses MESH_TABLE_BYTES per item of capacity.
 *
 * Clients choose IDs and could pick ones that collide (hash flooding), so the hash is SipHash-2-4 with a secret key.
 * Iteration order does not depend on that key, so runs are reproducible.
 *
 * czmq's zhashx is not used because its hash has no secret key, and one accidental long chain can make it grow to
 * hundreds of megabytes. */
#ifndef MESH_TABLE_H
#define MESH_TABLE_H

#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include "mesh/base/buf.h"
#include "mesh/base/id.h"

#define MESH_TABLE_FIRST 8        /* initial capacity in items */
#define MESH_TABLE_GROWTH 2       /* factor by which a full table grows */
#define MESH_TABLE_BYTES 44u      /* memory per item of capacity */
#define MESH_TABLE_MAX (1u << 31) /* maximum number of items (asserted) */
#define MESH_TABLE_MANY 32        /* maximum keys for mesh_table_get_many (asserted) */

typedef struct mesh_table mesh_table;

mesh_table *mesh_table_new(const mesh_hash_key *key); /* key is copied; NULL picks a random key */
mesh_table *mesh_table_new_seeded(uint64_t seed);     /* derives the hash key from seed, for deterministic code */
void mesh_table_destroy(mesh_table **table_p);        /* does not free the items */

static inline mesh_slice mesh_table_u64(const uint64_t *key)
{
    return (mesh_slice){ (const uint8_t *)key, sizeof *key };
}

static inline mesh_slice mesh_table_str(const char *key)
{
    return (mesh_slice){ (const uint8_t *)key, strlen(key) };
}

void *mesh_table_get(const mesh_table *table, mesh_slice key); /* NULL if not found */
void *mesh_table_touch(mesh_table *table, mesh_slice key);     /* like get, and makes the item the newest */
/* Like mesh_table_get for each of n keys, but faster in a large table, because the lookups wait for memory together.
 * Also prefetches the first item_size bytes of each item. */
void mesh_table_get_many(const mesh_table *table, const mesh_slice *keys, size_t n, size_t item_size, void **items);

/* Collects keys for mesh_table_get_many. Keys beyond MESH_TABLE_MANY are ignored. */
typedef struct mesh_table_batch {
    size_t n;
    mesh_slice keys[MESH_TABLE_MANY];
    void *items[MESH_TABLE_MANY];
} mesh_table_batch;

static inline void mesh_table_batch_add(mesh_table_batch *batch, mesh_slice key)
{
    if (batch->n < MESH_TABLE_MANY) {
        batch->keys[batch->n++] = key;
    }
}

static inline void mesh_table_batch_get(mesh_table_batch *batch, const mesh_table *table, size_t item_size)
{
    mesh_table_get_many(table, batch->keys, batch->n, item_size, batch->items);
}

/* Adds item, which must not be NULL, as the newest item. The key must not be in the table yet (asserted). */
void mesh_table_put(mesh_table *table, mesh_slice key, void *item);
/* Removes and returns the item with this key, or returns NULL if not found. key may point into the item. */
void *mesh_table_remove(mesh_table *table, mesh_slice key);
size_t mesh_table_size(const mesh_table *table);
size_t mesh_table_capacity(const mesh_table *table); /* capacity in items; for tests */

/* These two functions iterate over the items from oldest to newest, and return NULL at the end. During an iteration:
 * - Any item may be removed. A removed item is not returned.
 * - An item that is added (mesh_table_put) or touched (mesh_table_touch) may or may not be returned.
 * - No other iteration over the same table may begin. */
void *mesh_table_first(mesh_table *table);
void *mesh_table_next(mesh_table *table);
/* For tests: returns the oldest item, or NULL if the table is empty. Safe during an iteration. */
void *mesh_table_oldest(const mesh_table *table);
void *mesh_table_take(mesh_table *table); /* removes and returns the oldest item; NULL if empty */

#endif
