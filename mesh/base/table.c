/* Insertion-ordered hash table with separate chaining. */
#include "mesh/base/table.h"

#include <assert.h>
#include <sodium.h>
#include <stdlib.h>

#include "mesh/base/alloc.h"
#include "mesh/base/prefetch.h"
#include "mesh/base/rand.h"

typedef struct entry { /* One item. Entries refer to each other by index, because they move when the table grows. */
    uint64_t hash;
    const uint8_t *key;
    void *item;
    uint32_t key_size;
    uint32_t chained;      /* next entry in the same bucket, or next free entry */
    uint32_t older, newer; /* neighbors in insertion order */
} entry;

static_assert(sizeof(entry) + sizeof(uint32_t) == MESH_TABLE_BYTES, "one entry plus one bucket");

struct mesh_table {
    mesh_hash_key hash_key;
    entry *entries;  /* n_slots + 1 entries; entry 0 is the sentinel of the circular order list */
    uint32_t *slots; /* first entry of each bucket; 0 if the bucket is empty */
    size_t n_slots;  /* a power of two */
    size_t count;
    uint32_t used;   /* highest entry index ever used */
    uint32_t free;   /* head of the free list; 0 if it is empty */
    uint32_t cursor; /* entry that mesh_table_next returns; 0 at the end */
};

mesh_table *mesh_table_new(const mesh_hash_key *key)
{
    mesh_table *table = mesh_alloc(sizeof *table);
    if (key != NULL) {
        table->hash_key = *key;
    } else {
        randombytes_buf(table->hash_key.bytes, sizeof table->hash_key.bytes);
    }
    table->n_slots = MESH_TABLE_FIRST;
    table->slots = mesh_alloc(table->n_slots * sizeof *table->slots);
    table->entries = mesh_alloc((table->n_slots + 1) * sizeof *table->entries);
    return table;
}

mesh_table *mesh_table_new_seeded(uint64_t seed)
{
    mesh_rand rand = { seed };
    mesh_hash_key key;
    for (size_t i = 0; i < sizeof key.bytes; i++) {
        key.bytes[i] = (uint8_t)(mesh_rand_next(&rand) >> 56);
    }
    return mesh_table_new(&key);
}

void mesh_table_destroy(mesh_table **table_p)
{
    mesh_table *table = *table_p;
    if (table != NULL) {
        free(table->entries);
        free(table->slots);
        free(table);
        *table_p = NULL;
    }
}

/* ---- chains ---- */

static uint64_t hash_of(const mesh_table *table, mesh_slice key)
{
    unsigned char bytes[crypto_shorthash_siphash24_BYTES];
    uint64_t hash;
    static_assert(sizeof bytes == sizeof hash, "the hash must be 64 bits");
    crypto_shorthash_siphash24(bytes, key.data, key.size, table->hash_key.bytes);
    memcpy(&hash, bytes, sizeof hash);
    return hash;
}

static uint32_t *slot_of(const mesh_table *table, uint64_t hash)
{
    return &table->slots[hash & (table->n_slots - 1)];
}

/* Returns a pointer to the field that holds the index of the entry with this key. That field is the bucket head or
 * the `chained` field of the previous entry. If the key is absent, the result points to the 0 that ends the chain. */
static uint32_t *link_of(const mesh_table *table, mesh_slice key, uint64_t hash)
{
    uint32_t *link = slot_of(table, hash);
    while (*link != 0) {
        entry *p = &table->entries[*link];
        if (p->hash == hash && p->key_size == key.size && memcmp(p->key, key.data, key.size) == 0) {
            break;
        }
        link = &p->chained;
    }
    return link;
}

static void chain(mesh_table *table, uint32_t number)
{
    uint32_t *slot = slot_of(table, table->entries[number].hash);
    table->entries[number].chained = *slot;
    *slot = number;
}

static void grow(mesh_table *table)
{
    assert(table->n_slots < MESH_TABLE_MAX);
    table->n_slots *= MESH_TABLE_GROWTH;
    table->entries = mesh_realloc(table->entries, (table->n_slots + 1) * sizeof *table->entries);
    free(table->slots);
    table->slots = mesh_alloc(table->n_slots * sizeof *table->slots);
    /* A full table has no free entry. Following the order list instead would miss the CPU's cache at every step. */
    for (uint32_t i = 1; i <= table->used; i++) {
        chain(table, i);
    }
}

/* ---- insertion order ---- */

static void leave_order(mesh_table *table, uint32_t number)
{
    const entry *p = &table->entries[number];
    table->entries[p->older].newer = p->newer;
    table->entries[p->newer].older = p->older;
    if (table->cursor == number) {
        table->cursor = p->newer;
    }
}

static void join_order(mesh_table *table, uint32_t number)
{
    entry *p = &table->entries[number];
    p->older = table->entries[0].older;
    p->newer = 0;
    table->entries[p->older].newer = number;
    table->entries[0].older = number;
}

/* ---- items ---- */

void *mesh_table_get(const mesh_table *table, mesh_slice key)
{
    return table->entries[*link_of(table, key, hash_of(table, key))].item;
}

/* Prefetches what a lookup needs after entry `number`. Returns the next entry to visit, or 0. */
static uint32_t prefetch_after(const mesh_table *table, uint32_t number, uint64_t hash, size_t item_size)
{
    const entry *p = &table->entries[number];
    if (p->hash != hash) {
        mesh_prefetch(&table->entries[p->chained], sizeof *p);
        return p->chained;
    }
    mesh_prefetch(p->key, p->key_size);
    mesh_prefetch(p->item, item_size);
    return 0;
}

void mesh_table_get_many(const mesh_table *table, const mesh_slice *keys, size_t n, size_t item_size, void **items)
{
    uint64_t hashes[MESH_TABLE_MANY];
    uint32_t at[MESH_TABLE_MANY];
    assert(n <= MESH_TABLE_MANY);
    for (size_t i = 0; i < n; i++) {
        hashes[i] = hash_of(table, keys[i]);
        mesh_prefetch(slot_of(table, hashes[i]), sizeof *table->slots);
    }
    for (size_t i = 0; i < n; i++) {
        at[i] = *slot_of(table, hashes[i]);
        mesh_prefetch(&table->entries[at[i]], sizeof(entry));
    }
    for (bool more = true; more;) {
        more = false;
        for (size_t i = 0; i < n; i++) {
            at[i] = at[i] != 0 ? prefetch_after(table, at[i], hashes[i], item_size) : 0;
            more = more || at[i] != 0;
        }
    }
    for (size_t i = 0; i < n; i++) {
        items[i] = table->entries[*link_of(table, keys[i], hashes[i])].item;
    }
}

void *mesh_table_touch(mesh_table *table, mesh_slice key)
{
    uint32_t number = *link_of(table, key, hash_of(table, key));
    if (number != 0) {
        leave_order(table, number);
        join_order(table, number);
    }
    return table->entries[number].item;
}

void mesh_table_put(mesh_table *table, mesh_slice key, void *item)
{
    assert(item != NULL && key.size <= UINT32_MAX);
    uint64_t hash = hash_of(table, key);
    assert(*link_of(table, key, hash) == 0);
    if (table->count == table->n_slots) {
        grow(table);
    }
    uint32_t number = table->free;
    if (number != 0) {
        table->free = table->entries[number].chained;
    } else {
        number = ++table->used;
    }
    table->entries[number] = (entry){ .hash = hash, .key = key.data, .key_size = (uint32_t)key.size, .item = item };
    chain(table, number);
    join_order(table, number);
    table->count++;
}

static void *take_out(mesh_table *table, uint32_t *link)
{
    uint32_t number = *link;
    entry *p = &table->entries[number];
    void *item = p->item;
    leave_order(table, number);
    *link = p->chained;
    *p = (entry){ .chained = table->free };
    table->free = number;
    table->count--;
    return item;
}

void *mesh_table_remove(mesh_table *table, mesh_slice key)
{
    uint32_t *link = link_of(table, key, hash_of(table, key));
    return *link != 0 ? take_out(table, link) : NULL;
}

size_t mesh_table_size(const mesh_table *table)
{
    return table->count;
}

size_t mesh_table_capacity(const mesh_table *table)
{
    return table->n_slots;
}

void *mesh_table_first(mesh_table *table)
{
    table->cursor = table->entries[0].newer;
    return mesh_table_next(table);
}

void *mesh_table_next(mesh_table *table)
{
    const entry *p = &table->entries[table->cursor];
    if (table->cursor != 0) {
        table->cursor = p->newer;
    }
    return p->item;
}

void *mesh_table_oldest(const mesh_table *table)
{
    return table->entries[table->entries[0].newer].item;
}

void *mesh_table_take(mesh_table *table)
{
    uint32_t number = table->entries[0].newer;
    if (number == 0) {
        return NULL;
    }
    uint32_t *link = slot_of(table, table->entries[number].hash);
    while (*link != number) {
        link = &table->entries[*link].chained;
    }
    return take_out(table, link);
}
