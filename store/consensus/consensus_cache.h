/* An in-memory cache of the most recent log entries. It holds a contiguous range and evicts the oldest entries when
 * full. Private to store/consensus/. */
#ifndef STORE_CONSENSUS_CACHE_H
#define STORE_CONSENSUS_CACHE_H

#include "store/consensus/consensus_log.h"

#define STORE_CACHE_ENTRIES 512
#define STORE_CACHE_BYTES (4u * 1024 * 1024) /* maximum total size of the cached payloads */

typedef struct consensus_cache {
    struct consensus_cached *items; /* ring buffer of STORE_CACHE_ENTRIES; allocated on first use */
    uint64_t first, next;           /* the cache holds the entries from first to next - 1 */
    size_t bytes;
} consensus_cache;

void consensus_cache_fini(consensus_cache *cache);
void consensus_cache_put(consensus_cache *cache, uint64_t index, uint64_t term, uint8_t type, mesh_slice payload);
void consensus_cache_cut(consensus_cache *cache, uint64_t from); /* drops entry `from` and all later ones */
/* Returns false if the entry is not cached. The payload is valid until the next put or cut. */
bool consensus_cache_get(const consensus_cache *cache, uint64_t index, consensus_entry *entry);

#endif
