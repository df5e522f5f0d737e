/* The flush thread, which writes buffered rows (everything except Raft log entries) to LevelDB.
 *
 * Each write buffer (kv_part) is written as one synced batch in key order, which is the fastest order for LevelDB. The
 * thread first waits until all Raft log entries that were queued before the buffer's rows are durable. The rows on disk
 * are therefore never ahead of the Raft log.
 *
 * Every LevelDB write is synced, because LevelDB does not sync a write-ahead log when it rotates to the next one. An
 * unsynced write could be lost while later rows survive. After a failed write the thread stops, and no later batch
 * becomes durable. */
#include <errno.h>
#include <time.h>

#include "mesh/base/clock.h"
#include "mesh/base/num.h"
#include "mesh/base/prefetch.h"
#include "mesh/os/thread.h"
#include "store/kv/leveldb/kv_leveldb.h"

#define KV_MEMTABLE_SHARE 8
#define KV_PREFETCH_ROWS 8
#define KV_PREFETCH_BYTES 256u

/* Each compaction rewrites the old rows among which the new ones sort, so a large database does less work if it merges
 * more new rows at a time. A small database has few old rows, and would gain nothing from the additional memory.
 *
 * Larger memtables also need more disk space to be written out and compacted. On a disk that is filling up, the
 * memtable therefore shrinks again, so that the store's reserve (store/reserve.h) remains sufficient. */
uint64_t store_kv_memtable_factor(const kv_database *base, uint64_t stored_bytes, uint64_t free_bytes)
{
    uint64_t bytes = mesh_min(stored_bytes, free_bytes) / KV_MEMTABLE_SHARE;
    return mesh_max(1, mesh_min(bytes, base->write_buffer_max) / base->write_buffer);
}

/* Prefetches the row of `node`, which may be NULL, and returns the next node. */
static const store_omap_node *prefetch_row(const store_omap_node *node)
{
    if (node == NULL) {
        return NULL;
    }
    mesh_prefetch(node->key.data, mesh_min(node->key.size + node->value.size, KV_PREFETCH_BYTES));
    return store_omap_next(node);
}

static mesh_err write_part(store_kv *kv, const kv_part *part)
{
    leveldb_writebatch_clear(kv->group);
    const store_omap_node *ahead = store_omap_first(part->map);
    int32_t loaded = -1;
    for (size_t i = 0; i < KV_PREFETCH_ROWS; i++) {
        ahead = prefetch_row(ahead);
    }
    for (const store_omap_node *n = store_omap_first(part->map); n != NULL; n = store_omap_next(n)) {
        if (ahead != NULL && ahead->tree > loaded) {
            loaded = store_omap_prefetch_after(part->map, ahead);
        }
        ahead = prefetch_row(ahead);
        if (!n->tombstone) {
            leveldb_writebatch_put(kv->group, (const char *)n->key.data, n->key.size, (const char *)n->value.data,
                                   n->value.size);
        } else if (!n->no_older_row) {
            leveldb_writebatch_delete(kv->group, (const char *)n->key.data, n->key.size);
        }
    }
    store_kv_overrides_scale_memtable(
        store_kv_memtable_factor(&kv->base, store_kv_size(kv, 0, KV_LAST_PREFIX), store_kv_free_bytes(kv)));
    const mesh_err err = store_kv_database_write(&kv->base, kv->group);
    leveldb_writebatch_clear(kv->group);
    return err == MESH_OK && part->log_file != 0 ? kv_log_delete_before(kv->path, part->log_file) : err;
}

/* Waits for work. When the buffered rows are due, wakes the event loop thread, which then submits
 * the write buffer for flushing. The caller holds the lock. */
static void wait_for_rows(store_kv *kv)
{
    if (kv->held_until == 0 || kv->flush_due) {
        pthread_cond_wait(&kv->flush, &kv->lock);
        return;
    }
    uint64_t until_us = kv->held_until;
    struct timespec until = { (time_t)(until_us / 1000000), (long)(until_us % 1000000) * 1000 };
    if (mesh_clock_us() >= until_us || pthread_cond_timedwait(&kv->flush, &kv->lock, &until) == ETIMEDOUT) {
        kv->flush_due = kv->held_until != 0 && mesh_clock_us() >= kv->held_until;
        if (kv->flush_due) {
            store_kv_wake_loop(kv);
        }
    }
}

void *store_kv_flush_main(void *arg)
{
    mesh_thread_name("store-flush");
    store_kv *kv = arg;
    pthread_mutex_lock(&kv->lock);
    while (kv->error == MESH_OK && !kv->closing) {
        const kv_part *part = kv->to_flush;
        if (part == NULL) {
            wait_for_rows(kv);
            continue;
        }
        if (kv->synced < part->after) {
            pthread_cond_wait(&kv->flush, &kv->lock);
            continue;
        }
        pthread_mutex_unlock(&kv->lock);
        mesh_err err = write_part(kv, part);
        pthread_mutex_lock(&kv->lock);
        if (err == MESH_OK) {
            kv->to_flush = NULL;
            kv->syncs++;
        } else if (kv->error == MESH_OK) {
            kv->error = err;
        }
        store_kv_wake_loop(kv);
    }
    pthread_mutex_unlock(&kv->lock);
    return NULL;
}
