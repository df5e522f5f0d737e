/* A set-associative table of the probes' hashes. Each probe has a serial number, and a full bucket drops its oldest. */
#include "store/apply/predict/warm_set.h"

#include <sodium.h>
#include <stdlib.h>

#include "mesh/base/alloc.h"
#include "mesh/base/num.h"

#define BUCKETS 16384
#define WAYS 4
#define PROBE_BYTES (64 * 1024) /* a generous estimate of what one probe adds to the block cache */

typedef struct way {
    uint32_t hash; /* 0 if the way is unused */
    uint32_t serial;
} way;

struct store_warm_set {
    const mesh_hash_key *hash_key;
    uint32_t serial;   /* of the latest probe; it may wrap around */
    uint32_t lifetime; /* a probe is recent until this many others have run */
    way *ways;         /* NULL until the first probe, because most stores never warm rows */
};

store_warm_set *store_warm_set_new(const mesh_hash_key *hash_key, uint64_t block_cache)
{
    store_warm_set *set = mesh_alloc(sizeof *set);
    set->hash_key = hash_key;
    set->lifetime = (uint32_t)mesh_min(block_cache / PROBE_BYTES, BUCKETS);
    return set;
}

void store_warm_set_destroy(store_warm_set **set_p)
{
    if (*set_p != NULL) {
        free((*set_p)->ways);
        free(*set_p);
        *set_p = NULL;
    }
}

static way *bucket_of(const store_warm_set *set, store_kv_probe probe, uint32_t *hash_p)
{
    uint8_t bytes[crypto_shorthash_siphash24_BYTES];
    crypto_shorthash_siphash24(bytes, probe.key.data, probe.key.size, set->hash_key->bytes);
    const uint32_t shape = probe.rows * 4 + (uint32_t)probe.kind;
    *hash_p = (mesh_get_u32le(bytes) + shape) | 1u << 31;
    return &set->ways[(size_t)((mesh_get_u32le(bytes + 4) + shape) % BUCKETS) * WAYS];
}

static void add(store_warm_set *set, store_kv_probe probe)
{
    uint32_t hash;
    way *bucket = bucket_of(set, probe, &hash), *chosen = bucket;
    for (way *w = bucket; w < bucket + WAYS && chosen->hash != hash; w++) {
        if (w->hash == hash || set->serial - w->serial > set->serial - chosen->serial) {
            chosen = w;
        }
    }
    *chosen = (way){ hash, ++set->serial };
}

void store_warm_set_add(store_warm_set *set, const store_kv_job *job)
{
    store_kv_probe probe;
    if (set->ways == NULL) {
        set->ways = mesh_alloc((size_t)BUCKETS * WAYS * sizeof *set->ways);
    }
    for (size_t at = 0; store_kv_job_next(job, &at, &probe);) {
        add(set, probe);
    }
}

uint32_t store_warm_set_mark(const store_warm_set *set)
{
    return set->serial - set->lifetime;
}

bool store_warm_set_has(const store_warm_set *set, uint32_t mark, store_kv_probe probe)
{
    if (set->ways == NULL) {
        return false;
    }
    uint32_t hash;
    const way *bucket = bucket_of(set, probe, &hash);
    for (const way *w = bucket; w < bucket + WAYS; w++) {
        if (w->hash == hash) {
            return set->serial - w->serial < set->serial - mark;
        }
    }
    return false;
}
