/* An in-memory Bloom filter that answers lookups of absent keys in busy chats without reading LevelDB.
 *
 * Every new message looks up keys that do not exist yet, such as its deduplication record. LevelDB searches its
 * memtable and the index of at least one SSTable per level for such a key, so the cost grows with the database.
 *
 * The filter covers only some key ranges. A range is all keys that start with the same table, slot and ID
 * (store/kv/key.h), for example the deduplication records of one chat. Lookups that find nothing pay for a scan of
 * their range, a few keys at a time. Once the scan is complete, the filter has every key of the range. The first step
 * is early and short, because it completes the range of a chat with few messages.
 *
 * The filter only saves work, and never changes the result of a lookup. It is used by the event loop thread alone.
 *
 * Every 64 failed lookups in a range add up to 512 of its existing keys, so a quiet chat is hardly scanned. New keys
 * are added as they are written. The filter is not stored, and starts again empty at STORE_KV_FILTER_BYTES_MAX. */
#ifndef STORE_KV_FILTER_H
#define STORE_KV_FILTER_H

#include "store/kv/kv.h"

#define STORE_KV_FILTER_MISSES 64      /* lookups of absent keys in a range that start one step of its scan */
#define STORE_KV_FILTER_STEP 512       /* keys that one step reads */
#define STORE_KV_FILTER_FIRST_MISSES 2 /* the same two numbers for the first step */
#define STORE_KV_FILTER_FIRST_STEP 32
#define STORE_KV_FILTER_RANGES 65536 /* ranges tracked; the least recently used one is dropped */
/* A range that has more bytes than this in SSTables is not scanned. They could all be tombstones, which LevelDB would
 * skip in one long step. As with any iterator, the last step also skips the tombstones that follow the range. */
#define STORE_KV_FILTER_RANGE_BYTES (2u * 1024 * 1024)
#define STORE_KV_FILTER_BYTES_MAX (32u * 1024 * 1024)

typedef struct store_kv_filter store_kv_filter;

/* Borrows kv. The filter starts with a sixteenth of bytes_max, which must be a power of two and at least 128. A full
 * filter drops all ranges and starts again with four times the size, up to bytes_max. */
store_kv_filter *store_kv_filter_new(store_kv *kv, size_t bytes_max);
void store_kv_filter_destroy(store_kv_filter **filter_p);

/* Returns true if the key certainly does not exist. */
bool store_kv_filter_excludes(store_kv_filter *filter, mesh_slice key);
/* Call when LevelDB has not found the key. May read the next keys of its range. A read error fails kv. */
void store_kv_filter_missed(store_kv_filter *filter, mesh_slice key);
/* Danger: call for every row that is written. Otherwise a lookup could report an existing row as absent. */
void store_kv_filter_add(store_kv_filter *filter, mesh_slice key);

#endif
