/* Implements the filter of absent keys. All ranges share one Bloom filter, in which each key sets bits of one word. */
#include "store/kv/leveldb/kv_filter.h"

#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/base/alloc.h"
#include "mesh/base/num.h"
#include "mesh/base/table.h"
#include "store/kv/key.h"
#include "store/kv/leveldb/kv_leveldb.h"

#define BYTES_PER_KEY 2 /* in a full filter */
#define BITS_PER_KEY 4  /* bits that one key sets */
#define GROWTH 4

typedef struct range {
    unsigned misses; /* lookups that LevelDB has answered with "not found" */
    bool complete;   /* the filter has every key of the range */
    mesh_buf next;   /* the key at which the scan continues; empty before the first step */
    uint8_t prefix[];
} range;

struct store_kv_filter {
    store_kv *kv;
    mesh_table *ranges; /* by prefix, least recently used first */
    /* By the first byte of a key: true once a range of that table has been scanned. From then on, every key that is
     * written to the table is added to the filter. */
    bool scanned[UINT8_MAX + 1];
    uint64_t *words; /* NULL until the first scan */
    size_t bytes, bytes_max;
    size_t keys; /* approximate number of distinct keys in `words` */
    uint8_t hash_key[crypto_shorthash_siphash24_KEYBYTES];
};

store_kv_filter *store_kv_filter_new(store_kv *kv, size_t bytes_max)
{
    store_kv_filter *filter = mesh_alloc(sizeof *filter);
    filter->kv = kv;
    filter->ranges = mesh_table_new(NULL);
    filter->bytes = bytes_max / GROWTH / GROWTH;
    filter->bytes_max = bytes_max;
    randombytes_buf(filter->hash_key, sizeof filter->hash_key);
    return filter;
}

static void drop_oldest_range(store_kv_filter *filter)
{
    range *r = mesh_table_take(filter->ranges);
    mesh_buf_fini(&r->next);
    free(r);
}

static void clear(store_kv_filter *filter)
{
    while (mesh_table_size(filter->ranges) > 0) {
        drop_oldest_range(filter);
    }
    memset(filter->scanned, 0, sizeof filter->scanned);
    free(filter->words);
    filter->words = NULL;
    filter->keys = 0;
}

void store_kv_filter_destroy(store_kv_filter **filter_p)
{
    store_kv_filter *filter = *filter_p;
    if (filter != NULL) {
        clear(filter);
        mesh_table_destroy(&filter->ranges);
        free(filter);
        *filter_p = NULL;
    }
}

/* ---- the Bloom filter ---- */

/* Returns the word that holds the key's bits, and sets *mask_p to those bits. */
static uint64_t *word_of(const store_kv_filter *filter, mesh_slice key, uint64_t *mask_p)
{
    uint8_t bytes[crypto_shorthash_siphash24_BYTES];
    crypto_shorthash_siphash24(bytes, key.data, key.size, filter->hash_key);
    *mask_p = 0;
    for (size_t i = 0; i < BITS_PER_KEY; i++) {
        *mask_p |= UINT64_C(1) << bytes[i] % 64;
    }
    return &filter->words[mesh_get_u32le(bytes + BITS_PER_KEY) & (filter->bytes / sizeof *filter->words - 1)];
}

static void set_bits(store_kv_filter *filter, mesh_slice key)
{
    uint64_t mask;
    uint64_t *word = word_of(filter, key, &mask);
    filter->keys += (*word & mask) != mask ? 1 : 0;
    *word |= mask;
}

/* A Bloom filter can neither grow nor forget deleted keys, so a full one is replaced by an empty one. */
static void restart_if_full(store_kv_filter *filter)
{
    if (filter->keys > filter->bytes / BYTES_PER_KEY) {
        clear(filter);
        filter->bytes = mesh_min(filter->bytes * GROWTH, filter->bytes_max);
    }
}

void store_kv_filter_add(store_kv_filter *filter, mesh_slice key)
{
    if (key.size > 0 && filter->scanned[key.data[0]]) {
        set_bits(filter, key);
        restart_if_full(filter);
    }
}

/* ---- ranges ---- */

/* Returns the prefix of the key's range, which ends with the zero byte after the first ID. The result is empty if the
 * key has no such byte, or is in a table that the filter does not cover. */
static mesh_slice prefix_of(mesh_slice key)
{
    const uint8_t *end = key.size > STORE_KEY_SLOT && store_tables_contain(STORE_TABLES_FILTERED, key.data[0])
                             ? memchr(key.data + STORE_KEY_SLOT, 0, key.size - STORE_KEY_SLOT)
                             : NULL;
    return (mesh_slice){ key.data, end != NULL ? (size_t)(end - key.data) + 1 : 0 };
}

bool store_kv_filter_excludes(store_kv_filter *filter, mesh_slice key)
{
    mesh_slice prefix = prefix_of(key);
    const range *r = prefix.size > 0 && filter->scanned[key.data[0]] ? mesh_table_touch(filter->ranges, prefix) : NULL;
    if (r == NULL || !r->complete) {
        return false;
    }
    uint64_t mask;
    const uint64_t *word = word_of(filter, key, &mask);
    return (*word & mask) != mask;
}

static range *find_or_add_range(store_kv_filter *filter, mesh_slice prefix)
{
    range *r = mesh_table_touch(filter->ranges, prefix);
    if (r == NULL) {
        if (mesh_table_size(filter->ranges) == STORE_KV_FILTER_RANGES) {
            drop_oldest_range(filter);
        }
        r = mesh_alloc(sizeof *r + prefix.size);
        memcpy(r->prefix, prefix.data, prefix.size);
        mesh_table_put(filter->ranges, (mesh_slice){ r->prefix, prefix.size }, r);
    }
    return r;
}

static uint64_t bytes_on_disk(const store_kv_filter *filter, mesh_slice prefix)
{
    mesh_buf past = { 0 };
    mesh_buf_put(&past, prefix.data, prefix.size);
    past.data[past.size - 1]++;
    const char *start = (const char *)prefix.data, *limit = (const char *)past.data;
    uint64_t bytes = 0;
    leveldb_approximate_sizes(filter->kv->base.db, 1, &start, &prefix.size, &limit, &prefix.size, &bytes);
    mesh_buf_fini(&past);
    return bytes;
}

/* Adds the next keys of the range to the filter. The scan misses a key that is written behind its position, but
 * store_kv_filter_add covers that key. */
static void scan_step(store_kv_filter *filter, range *r, mesh_slice prefix, size_t keys)
{
    filter->words = filter->words != NULL ? filter->words : mesh_alloc(filter->bytes);
    filter->scanned[prefix.data[0]] = true;
    store_kv_iter *it = store_kv_iter_new(filter->kv, prefix);
    store_kv_iter_seek(it, r->next.size > 0 ? mesh_buf_slice(&r->next) : prefix);
    for (size_t n = 0; n < keys && store_kv_iter_valid(it); n++) {
        set_bits(filter, store_kv_iter_key(it));
        store_kv_iter_next(it);
    }
    bool more = store_kv_iter_valid(it);
    /* LevelDB skips a block that it cannot read, so the scan must not advance after an error. */
    if (store_kv_iter_status(it) == MESH_OK) {
        mesh_buf_clear(&r->next);
        if (more) {
            mesh_buf_put(&r->next, store_kv_iter_key(it).data, store_kv_iter_key(it).size);
        }
        r->complete = !more;
    }
    store_kv_iter_destroy(&it);
}

void store_kv_filter_missed(store_kv_filter *filter, mesh_slice key)
{
    mesh_slice prefix = prefix_of(key);
    range *r = prefix.size > 0 ? find_or_add_range(filter, prefix) : NULL;
    if (r == NULL || r->complete) {
        return;
    }
    bool first = ++r->misses == STORE_KV_FILTER_FIRST_MISSES;
    if ((first || r->misses % STORE_KV_FILTER_MISSES == 0) &&
        bytes_on_disk(filter, prefix) <= STORE_KV_FILTER_RANGE_BYTES) {
        scan_step(filter, r, prefix, first ? STORE_KV_FILTER_FIRST_STEP : STORE_KV_FILTER_STEP);
        restart_if_full(filter);
    }
}
