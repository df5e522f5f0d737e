/* Four-way set-associative LRU cache of presence permissions. router/presence/watch.c checks it before querying a
 * store. */
#include "presence/permit.h"

#include <assert.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/base/alloc.h"

#define WAYS 4
#define MAY 3u /* the two low bits of an entry hold the permissions */

struct presence_permits {
    const mesh_hash_key *key;
    size_t sets;
    uint64_t entries[]; /* WAYS entries per set; each set is ordered most recently used first */
};

typedef struct cache_set {
    /* The hash to look for (see set_of). An entry stores this hash with the permissions in its low bits, so those bits
     * are zero here. */
    uint64_t tag;
    uint64_t *entries;
} cache_set;

presence_permits *presence_permit_new(const mesh_hash_key *key, size_t mib)
{
    size_t bytes = mib * 1024 * 1024;
    presence_permits *permits = mesh_alloc(sizeof *permits + bytes);
    permits->sets = bytes / (WAYS * sizeof *permits->entries);
    permits->key = key;
    return permits;
}

void presence_permit_destroy(presence_permits **permits_p)
{
    free(*permits_p);
    *permits_p = NULL;
}

/* Locates the cache entry that says what `watcher` may see of the user whose current version is `version`
 * (presence/permit.h). Returns the set to search and the hash to look for. `period` is 0 for an entry that grants
 * access. For an entry that denies access, `period` is the number of the current minute, so lookups stop finding the
 * entry when that minute ends. */
static cache_set set_of(presence_permits *permits, uint64_t version, const char *watcher, uint64_t period)
{
    uint8_t pair[2 * sizeof(uint64_t) + MESH_QID_MAX];
    uint64_t hash[2];
    size_t size = strnlen(watcher, MESH_QID_MAX);
    static_assert(sizeof hash == crypto_shorthash_siphashx24_BYTES, "the hash must be 128 bits");
    memcpy(pair, &version, sizeof version);
    memcpy(pair + sizeof version, &period, sizeof period);
    memcpy(pair + 2 * sizeof version, watcher, size);
    crypto_shorthash_siphashx24((uint8_t *)hash, pair, 2 * sizeof version + size, permits->key->bytes);
    return (cache_set){ hash[0] & ~(uint64_t)MAY, permits->entries + hash[1] % permits->sets * WAYS };
}

static uint64_t period_of(mesh_ms now)
{
    return (uint64_t)(now / PRESENCE_DENIAL_TTL_MS) + 1;
}

static void put_first(cache_set at, unsigned way, uint64_t entry)
{
    memmove(at.entries + 1, at.entries, way * sizeof *at.entries);
    at.entries[0] = entry;
}

void presence_permit_put(presence_permits *permits, uint64_t version, const char *watcher, unsigned may, mesh_ms now)
{
    cache_set at = set_of(permits, version, watcher, may == 0 ? period_of(now) : 0);
    put_first(at, WAYS - 1, at.tag | (may & MAY));
}

static bool find(cache_set at, unsigned *may_p)
{
    for (unsigned way = 0; way < WAYS; way++) {
        uint64_t entry = at.entries[way];
        if (entry != 0 && (entry & ~(uint64_t)MAY) == at.tag) {
            put_first(at, way, entry);
            *may_p = (unsigned)(entry & MAY);
            return true;
        }
    }
    return false;
}

bool presence_permit_get(presence_permits *permits, uint64_t version, const char *watcher, mesh_ms now, unsigned *may_p)
{
    return find(set_of(permits, version, watcher, 0), may_p) ||
           find(set_of(permits, version, watcher, period_of(now)), may_p);
}
