/* The compaction thread, which reclaims the disk space of deleted rows (store_kv_deleted).
 *
 * LevelDB deletes a row by writing a tombstone. The row and its tombstone stay on disk until a compaction merges their
 * SSTables. LevelDB compacts only key ranges that receive new writes, so an idle store would never reclaim the space.
 *
 * This thread waits until deletions stop and then compacts one key range at a time. A range is limited to about
 * store_kv_compact_step() bytes, so that LevelDB can run its own compactions in between and closing the database does
 * not take long. If less than 1/KV_COMPACT_SHARE of a range's bytes were deleted, the range is postponed, because
 * compacting it would write more than it frees.
 *
 * The thread also runs the compactions that store/kv/kv_purge.c and store/kv/kv_format.c request. */
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "mesh/array.h"
#include "mesh/clock.h"
#include "mesh/num.h"
#include "mesh/thread.h"
#include "store/kv/kv_leveldb.h"

#define KV_COMPACT_QUIET_US (5u * 1000 * 1000)
#define KV_COMPACT_SHARE 8

/* ---- tracking deletions ---- */

static uint32_t prefix_of(mesh_slice key)
{
    uint32_t prefix = 0;
    for (size_t i = 0; i < KV_COMPACT_PREFIX; i++) {
        prefix = prefix << 8 | (i < key.size ? key.data[i] : 0);
    }
    return prefix;
}

/* Adds bytes to the total for prefix. The list stays sorted, with one item per prefix. */
static void add(kv_deleted_list *list, uint32_t prefix, uint64_t bytes)
{
    size_t at = list->n;
    while (at > 0 && list->items[at - 1].prefix >= prefix) {
        at--;
    }
    if (at < list->n && list->items[at].prefix == prefix) {
        list->items[at].bytes += bytes;
        return;
    }
    MESH_ARRAY_GROW(list->items, list->n, list->cap, 64);
    memmove(list->items + at + 1, list->items + at, (list->n - at) * sizeof *list->items);
    list->items[at] = (kv_deleted){ prefix, bytes };
    list->n++;
}

void store_kv_deleted(store_kv *kv, mesh_slice key, uint64_t bytes)
{
    pthread_mutex_lock(&kv->lock);
    add(&kv->deleted, prefix_of(key), bytes);
    if (kv->deleted_at == 0) {
        pthread_cond_signal(&kv->compact_wake);
    }
    kv->deleted_at = mesh_clock_us();
    pthread_mutex_unlock(&kv->lock);
}

/* ---- the thread ---- */

/* Returns how many bytes to compact at a time. LevelDB rewrites whole files, even those that only overlap the ends of
 * the key range. Compacting several files at a time keeps that overhead small. */
uint64_t store_kv_compact_step(const store_kv *kv)
{
    return mesh_max(KV_COMPACT_BYTES, 4 * kv->base.table_bytes);
}

void store_kv_put_prefix(char out[KV_COMPACT_PREFIX], uint32_t prefix)
{
    for (size_t i = KV_COMPACT_PREFIX; i-- > 0; prefix >>= 8) {
        out[i] = (char)(prefix & 0xff);
    }
}

uint64_t store_kv_size(store_kv *kv, uint32_t first, uint32_t last)
{
    char from[KV_COMPACT_PREFIX], to[KV_COMPACT_PREFIX];
    const char *starts[] = { from }, *limits[] = { to };
    const size_t size = KV_COMPACT_PREFIX;
    uint64_t bytes = 0;
    store_kv_put_prefix(from, first);
    store_kv_put_prefix(to, last + 1);
    leveldb_approximate_sizes(kv->base.db, 1, starts, &size, limits, &size, &bytes);
    return bytes;
}

void store_kv_compact_range(store_kv *kv, uint32_t first, uint32_t last)
{
    char from[KV_COMPACT_PREFIX], to[KV_COMPACT_PREFIX];
    store_kv_put_prefix(from, first);
    store_kv_put_prefix(to, last + 1);
    leveldb_compact_range(kv->base.db, from, sizeof from, to, sizeof to);
}

/* Compacts the next key range in the list of deletions, starting at item *at. A key prefix with too few deleted
 * bytes is postponed to a later pass. */
static void compact_next_range(store_kv *kv, const kv_deleted_list *list, size_t *at)
{
    uint64_t bytes = 0;
    size_t from = *at;
    bool worth = true;
    while (*at < list->n && worth && bytes < store_kv_compact_step(kv)) {
        uint64_t size = store_kv_size(kv, list->items[*at].prefix, list->items[*at].prefix);
        worth = list->items[*at].bytes >= size / KV_COMPACT_SHARE;
        bytes += size;
        *at += worth ? 1 : 0;
    }
    if (*at > from) {
        store_kv_compact_range(kv, list->items[from].prefix, list->items[*at - 1].prefix);
    }
    if (!worth) {
        pthread_mutex_lock(&kv->lock);
        add(&kv->deleted, list->items[*at].prefix, list->items[*at].bytes);
        pthread_mutex_unlock(&kv->lock);
        ++*at;
    }
}

/* Returns true if rows were deleted and KV_COMPACT_QUIET_US has passed since the last deletion. Otherwise waits and
 * returns false. The caller holds the lock. */
static bool is_quiet(store_kv *kv)
{
    if (kv->deleted_at == 0) {
        pthread_cond_wait(&kv->compact_wake, &kv->lock);
        return false;
    }
    uint64_t until_us = kv->deleted_at + KV_COMPACT_QUIET_US;
    struct timespec until = { (time_t)(until_us / 1000000), (long)(until_us % 1000000) * 1000 };
    if (mesh_clock_us() >= until_us) {
        return true;
    }
    pthread_cond_timedwait(&kv->compact_wake, &kv->lock, &until); /* the caller checks again for new deletions */
    return false;
}

void *store_kv_compact_main(void *arg)
{
    mesh_thread_name("store-compact");
    store_kv *kv = arg;
    pthread_mutex_lock(&kv->lock);
    while (kv->error == MESH_OK && !kv->closing) {
        if (kv->merge == KV_MERGE_RUNS) {
            pthread_mutex_unlock(&kv->lock);
            store_kv_purge_compact(kv);
            pthread_mutex_lock(&kv->lock);
            /* store_kv_purge_compact stops early if the database is closing. Marking the purge as done is still safe:
             * the list of slots to purge stays on disk, so the purge runs again after the next open. */
            kv->merge = KV_MERGE_DONE;
            continue;
        }
        if (store_kv_format_step(kv) || !is_quiet(kv) || kv->closing) {
            continue;
        }
        kv_deleted_list list = kv->deleted;
        kv->deleted = (kv_deleted_list){ 0 };
        kv->deleted_at = 0;
        for (size_t at = 0; at < list.n && !kv->closing && kv->error == MESH_OK;) {
            pthread_mutex_unlock(&kv->lock);
            compact_next_range(kv, &list, &at);
            pthread_mutex_lock(&kv->lock);
        }
        free(list.items);
    }
    pthread_mutex_unlock(&kv->lock);
    return NULL;
}
