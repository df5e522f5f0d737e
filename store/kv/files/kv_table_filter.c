/* A filter in format 1 consists of Bloom bits and the number of probes (u8). One in format 2 consists of Bloom bits,
 * the newest time in a deduplication key that has set no bits (u64be), and V2_MARK.
 *
 * LevelDB's C interface cannot call the built-in policy from another one, so this file computes format 1 too. */
#include "store/kv/files/kv_table_filter.h"

#include <stdlib.h>
#include <string.h>

#include "mesh/base/alloc.h"
#include "mesh/base/clock.h"
#include "mesh/base/num.h"
#include "store/kv/id_time.h"
#include "store/kv/tables.h"

#define BITS_PER_HASH 10
#define BLOOM_BYTES_MIN 8
#define PROBES 6
#define V1_PROBES_MAX 30 /* LevelDB's own policy treats a filter with a higher last byte as a match */
#define V2_MARK 64
#define V2_TRAILER 9
#define HASH_SEED 0xbc9f1d34u
#define HASH_FACTOR 0xc6a4a793u
#define GROUP_ROWS 16u
#define TIMED_ID_MAX 36 /* a UUID with hyphens */

/* ---- Bloom bits ---- */

/* With HASH_SEED, the result is that of the hash function in LevelDB's filters. */
static uint32_t hash_bytes(mesh_slice bytes, uint32_t seed)
{
    uint32_t hash = seed ^ ((uint32_t)bytes.size * HASH_FACTOR);
    size_t at = 0;
    for (; at + 4 <= bytes.size; at += 4) {
        hash = (hash + mesh_get_u32le(bytes.data + at)) * HASH_FACTOR;
        hash ^= hash >> 16;
    }
    if (at < bytes.size) {
        for (unsigned shift = 0; at < bytes.size; at++, shift += 8) {
            hash += (uint32_t)bytes.data[at] << shift;
        }
        hash *= HASH_FACTOR;
        hash ^= hash >> 24;
    }
    return hash;
}

static size_t bit_of(uint32_t hash, uint32_t probe, size_t bytes)
{
    const uint32_t position = hash + probe * (hash >> 17 | hash << 15);
    return position % (8 * bytes);
}

static void put_bloom(mesh_buf *out, const uint32_t *hashes, size_t n)
{
    const size_t bytes = mesh_max((n * BITS_PER_HASH + 7) / 8, BLOOM_BYTES_MIN);
    uint8_t *bits = mesh_buf_grow(out, bytes);
    memset(bits, 0, bytes);
    for (size_t i = 0; i < n; i++) {
        for (uint32_t probe = 0; probe < PROBES; probe++) {
            const size_t bit = bit_of(hashes[i], probe, bytes);
            bits[bit / 8] |= (uint8_t)(1u << bit % 8);
        }
    }
}

static bool bloom_has(mesh_slice bits, uint32_t probes, uint32_t hash)
{
    for (uint32_t probe = 0; probe < probes; probe++) {
        const size_t bit = bit_of(hash, probe, bits.size);
        if ((bits.data[bit / 8] >> bit % 8 & 1) == 0) {
            return false;
        }
    }
    return true;
}

/* ---- keys in format 2 ---- */

static bool is_in(mesh_slice key, uint8_t table)
{
    return key.size > 0 && key.data[0] == table;
}

/* The keys of three tables end with consecutive numbers. GROUP_ROWS of them share a hash, because they are usually in
 * the same level. */
static uint32_t hash_v2(mesh_slice key)
{
    if (is_in(key, STORE_TABLE_ENTRY) || is_in(key, STORE_TABLE_INBOX) || is_in(key, STORE_TABLE_CHANGE)) {
        const uint8_t group = (uint8_t)(key.data[key.size - 1] / GROUP_ROWS);
        const uint32_t rest = hash_bytes((mesh_slice){ key.data, key.size - 1 }, HASH_SEED);
        return hash_bytes((mesh_slice){ &group, 1 }, rest);
    }
    return hash_bytes(key, HASH_SEED);
}

/* Returns the time in the client_msg_id that ends a deduplication key, or 0 if there is none. */
static uint64_t time_of(mesh_slice key)
{
    const uint8_t *separator = is_in(key, STORE_TABLE_DEDUPE) ? memrchr(key.data, 0, key.size) : NULL;
    if (separator == NULL) {
        return 0;
    }
    const size_t size = (size_t)(key.data + key.size - separator) - 1;
    if (size > TIMED_ID_MAX) {
        return 0;
    }
    char id[TIMED_ID_MAX + 1] = "";
    memcpy(id, separator + 1, size);
    return store_id_time_ms(id);
}

/* ---- filters ---- */

void store_kv_table_filter_put_v1(mesh_buf *out, const mesh_slice *keys, size_t n)
{
    uint32_t *hashes = mesh_alloc((n + 1) * sizeof *hashes);
    for (size_t i = 0; i < n; i++) {
        hashes[i] = hash_bytes(keys[i], HASH_SEED);
    }
    put_bloom(out, hashes, n);
    *mesh_buf_grow(out, 1) = PROBES;
    free(hashes);
}

void store_kv_table_filter_put_v2(mesh_buf *out, const mesh_slice *keys, size_t n, uint64_t now_ms)
{
    uint32_t *hashes = mesh_alloc((n + 1) * sizeof *hashes);
    size_t n_hashes = 0;
    uint64_t newest_ms = 0;
    for (size_t i = 0; i < n; i++) {
        /* A time in the future would make the filter match every new ID. */
        const uint64_t ms = time_of(keys[i]);
        if (ms != 0 && ms <= now_ms) {
            newest_ms = mesh_max(newest_ms, ms);
            continue;
        }
        const uint32_t hash = hash_v2(keys[i]);
        if (n_hashes == 0 || hashes[n_hashes - 1] != hash) {
            hashes[n_hashes++] = hash;
        }
    }
    put_bloom(out, hashes, n_hashes);
    mesh_put_u64be(mesh_buf_grow(out, sizeof newest_ms), newest_ms);
    *mesh_buf_grow(out, 1) = V2_MARK;
    free(hashes);
}

bool store_kv_table_filter_matches(mesh_slice filter, mesh_slice key)
{
    if (filter.size < 2) {
        return true;
    }
    const uint8_t last = filter.data[filter.size - 1];
    if (last <= V1_PROBES_MAX) {
        return bloom_has((mesh_slice){ filter.data, filter.size - 1 }, last, hash_bytes(key, HASH_SEED));
    }
    if (last != V2_MARK || filter.size <= V2_TRAILER) {
        return true;
    }
    const mesh_slice bits = { filter.data, filter.size - V2_TRAILER };
    const uint64_t ms = time_of(key);
    if (ms != 0 && ms <= mesh_get_u64be(bits.data + bits.size)) {
        return true;
    }
    return bloom_has(bits, PROBES, hash_v2(key));
}

/* ---- LevelDB's callbacks ---- */

static char *policy_create(void *state, const char *const *data, const size_t *sizes, int count, size_t *size_p)
{
    const size_t n = (size_t)count;
    mesh_slice *keys = mesh_alloc((n + 1) * sizeof *keys);
    for (size_t i = 0; i < n; i++) {
        keys[i] = (mesh_slice){ (const uint8_t *)data[i], sizes[i] };
    }
    mesh_buf filter = { 0 };
    if (atomic_load((atomic_bool *)state)) {
        store_kv_table_filter_put_v2(&filter, keys, n, (uint64_t)mesh_clock_now().wall);
    } else {
        store_kv_table_filter_put_v1(&filter, keys, n);
    }
    free(keys);
    *size_p = filter.size;
    return (char *)filter.data; /* LevelDB frees it */
}

static uint8_t policy_matches(void *state, const char *key, size_t key_size, const char *filter, size_t filter_size)
{
    (void)state;
    return store_kv_table_filter_matches((mesh_slice){ (const uint8_t *)filter, filter_size },
                                         (mesh_slice){ (const uint8_t *)key, key_size });
}

/* LevelDB ignores the filters of a table that was written under another name. */
static const char *policy_name(void *state)
{
    (void)state;
    return "leveldb.BuiltinBloomFilter2";
}

static void policy_destroy(void *state)
{
    (void)state;
}

leveldb_filterpolicy_t *store_kv_table_filter_policy(atomic_bool *is_v2)
{
    return leveldb_filterpolicy_create(is_v2, policy_destroy, policy_create, policy_matches, policy_name);
}
