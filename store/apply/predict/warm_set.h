/* Remembers which probes (store/kv/leveldb/kv_job.h) have recently run, so that their rows count as being in memory.
 * The set may forget a probe early, which only makes it run again. */
#ifndef STORE_WARM_SET_H
#define STORE_WARM_SET_H

#include "mesh/base/id.h"
#include "store/kv/leveldb/kv_job.h"

typedef struct store_warm_set store_warm_set;

/* Borrows hash_key. The size of LevelDB's block cache, in bytes, determines how long a probe counts as recent. */
store_warm_set *store_warm_set_new(const mesh_hash_key *hash_key, uint64_t block_cache);
void store_warm_set_destroy(store_warm_set **set_p);

void store_warm_set_add(store_warm_set *set, const store_kv_job *job); /* call for a job that has run */
/* Returns a mark that covers the probes that are recent now, and all later ones. */
uint32_t store_warm_set_mark(const store_warm_set *set);
bool store_warm_set_has(const store_warm_set *set, uint32_t mark, store_kv_probe probe);

#endif
