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
 * The thread also runs the compactions that store/kv/leveldb/kv_purge.c and store/kv/leveldb/kv_format.c request. It
 * starts no step of any kind while a view is open. */
#include <dirent.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "mesh/base/array.h"
#include "mesh/base/clock.h"
#include "mesh/base/num.h"
#include "mesh/os/thread.h"
#include "store/kv/key.h"
#include "store/kv/leveldb/kv_leveldb.h"

#define KV_COMPACT_QUIET_US (5u * 1000 * 1000)
#define KV_COMPACT_SHARE 8
#define KV_FLUSH_TRIES 1000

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

/* ---- key ranges ---- */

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

uint64_t store_kv_table_bytes(store_kv *kv)
{
    return store_kv_size(kv, 0, KV_LAST_PREFIX);
}

double store_kv_share_before(store_kv *kv, mesh_slice key)
{
    const char *start = "", *limit = (const char *)key.data;
    const size_t start_size = 0;
    const uint64_t all = store_kv_table_bytes(kv);
    uint64_t before = 0;
    if (key.size > 0) {
        leveldb_approximate_sizes(kv->base.db, 1, &start, &start_size, &limit, &key.size, &before);
    }
    return all > 0 ? (double)mesh_min(before, all) / (double)all : 0;
}

void store_kv_compact_range(store_kv *kv, uint32_t first, uint32_t last)
{
    char from[KV_COMPACT_PREFIX], to[KV_COMPACT_PREFIX];
    store_kv_put_prefix(from, first);
    store_kv_put_prefix(to, last + 1);
    leveldb_compact_range(kv->base.db, from, sizeof from, to, sizeof to);
}

/* ---- forced rewrites ---- */

/* Returns the number in the file name of LevelDB's current write-ahead log. */
static uint64_t current_wal(const store_kv *kv)
{
    uint64_t newest = 0;
    DIR *names = opendir(kv->path);
    for (const struct dirent *e; names != NULL && (e = readdir(names)) != NULL;) {
        char *end;
        uint64_t number = strtoull(e->d_name, &end, 10);
        newest = strcmp(end, ".log") == 0 ? mesh_max(newest, number) : newest;
    }
    if (names != NULL) {
        closedir(names);
    }
    return newest;
}

/* LevelDB reports a failed flush or compaction only to the next write. */
static mesh_err background_error(store_kv *kv)
{
    leveldb_writebatch_t *nothing = leveldb_writebatch_create();
    const mesh_err err = store_kv_database_write(&kv->base, nothing);
    leveldb_writebatch_destroy(nothing);
    return err;
}

/* Compacting an empty key range flushes the memtable. LevelDB 1.23 skips the flush if another thread writes at the same
 * moment. A successful flush starts a new write-ahead log, so retry until the log number changes. */
mesh_err store_kv_compact_flush(store_kv *kv)
{
    const uint64_t before = current_wal(kv);
    for (unsigned tries = 0; tries < KV_FLUSH_TRIES; tries++) {
        store_kv_compact_range(kv, 0, 0);
        const mesh_err err = background_error(kv);
        if (err != MESH_OK || current_wal(kv) != before) {
            return err;
        }
    }
    return MESH_IO; /* LevelDB cannot create the next log */
}

/* A key that is padded with zeros. It sorts right after the original, and is too long to be the key of a row. */
typedef struct marker {
    uint8_t key[STORE_KEY_MAX + 1];
} marker;

static marker marker_after(mesh_slice key)
{
    marker m = { { 0 } };
    memcpy(m.key, key.data, mesh_min(key.size, sizeof m.key));
    return m;
}

static marker marker_at(uint32_t prefix)
{
    marker m = { { 0 } };
    store_kv_put_prefix((char *)m.key, prefix);
    return m;
}

static bool overlaps(const store_kv_table_file *file, const marker *from, const marker *to)
{
    return store_omap_compare(file->last, (mesh_slice){ from->key, sizeof from->key }) >= 0 &&
           store_omap_compare(file->first, (mesh_slice){ to->key, sizeof to->key }) <= 0;
}

/* LevelDB rewrites an SSTable only together with an overlapping one from the level above. This function provides that
 * overlap by deleting a marker in the key range of each file. LevelDB cannot drop such a tombstone while a deeper
 * file's range contains it, so the compaction carries it down to that file.
 *
 * Tombstones at both ends of the range would not be enough: they can end up in different files of an upper level, and
 * the compaction then skips the deeper files between those two. */
static mesh_err mark_files(store_kv *kv, const marker *from, const marker *to)
{
    leveldb_writebatch_t *batch = leveldb_writebatch_create();
    leveldb_writebatch_delete(batch, (const char *)from->key, sizeof from->key);
    leveldb_writebatch_delete(batch, (const char *)to->key, sizeof to->key);
    for (size_t i = 0; i < kv->manifest.n; i++) {
        const store_kv_table_file *file = kv->manifest.files[i];
        const marker inside = marker_after(file->first);
        if (overlaps(file, from, to) && memcmp(inside.key, from->key, sizeof inside.key) > 0) {
            leveldb_writebatch_delete(batch, (const char *)inside.key, sizeof inside.key);
        }
    }
    const mesh_err err = store_kv_database_write(&kv->base, batch);
    leveldb_writebatch_destroy(batch);
    return err;
}

/* Returns the level at which a compaction of this range ends. */
static unsigned deepest_level(const store_kv *kv, const marker *from, const marker *to)
{
    unsigned level = 1;
    for (size_t i = 0; i < kv->manifest.n; i++) {
        const store_kv_table_file *file = kv->manifest.files[i];
        if (file->level > level && overlaps(file, from, to)) {
            level = file->level;
        }
    }
    return level;
}

/* LevelDB chooses the last level when the compaction starts. Its own compactions run in between, and can move old
 * values below that level before their tombstones have arrived. The compaction is then extended to the new level. */
static mesh_err compact_all_levels(store_kv *kv, const marker *from, const marker *to)
{
    mesh_err err = MESH_OK;
    for (unsigned reached = 0; err == MESH_OK && deepest_level(kv, from, to) > reached;) {
        reached = deepest_level(kv, from, to);
        leveldb_compact_range(kv->base.db, (const char *)from->key, sizeof from->key, (const char *)to->key,
                              sizeof to->key);
        err = background_error(kv);
        if (err == MESH_OK) {
            err = store_kv_manifest_update(&kv->manifest, kv->path);
        }
    }
    return err;
}

mesh_err store_kv_compact_rewrite(store_kv *kv, uint32_t first, uint32_t last)
{
    const marker from = marker_at(first), to = marker_at(last + 1);
    mesh_err err = store_kv_manifest_update(&kv->manifest, kv->path);
    if (err == MESH_OK) {
        err = mark_files(kv, &from, &to);
    }
    if (err == MESH_OK) {
        err = store_kv_compact_flush(kv);
    }
    return err == MESH_OK ? compact_all_levels(kv, &from, &to) : err;
}

/* ---- the thread ---- */

bool store_kv_compact_wait(store_kv *kv, uint64_t until_us)
{
    const struct timespec until = { (time_t)(until_us / 1000000), (long)(until_us % 1000000) * 1000 };
    pthread_mutex_lock(&kv->lock);
    while (!kv->closing && kv->error == MESH_OK && (kv->long_views > 0 || mesh_clock_us() < until_us)) {
        if (kv->long_views > 0) {
            pthread_cond_wait(&kv->compact_wake, &kv->lock);
        } else if (!store_kv_format_step(kv)) { /* a large store may purge constantly, so this uses the pauses */
            pthread_cond_timedwait(&kv->compact_wake, &kv->lock, &until);
        }
    }
    const bool may_continue = !kv->closing && kv->error == MESH_OK;
    pthread_mutex_unlock(&kv->lock);
    return may_continue;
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
        if (kv->long_views > 0) {
            pthread_cond_wait(&kv->compact_wake, &kv->lock);
            continue;
        }
        if (kv->merge == KV_MERGE_RUNS) {
            pthread_mutex_unlock(&kv->lock);
            const bool is_complete = store_kv_purge_compact(kv);
            pthread_mutex_lock(&kv->lock);
            if (is_complete) { /* otherwise the list of slots stays on disk, and the next open repeats the purge */
                kv->merge = KV_MERGE_DONE;
            }
            continue;
        }
        if (store_kv_format_step(kv) || !is_quiet(kv) || kv->closing) {
            continue;
        }
        kv_deleted_list list = kv->deleted;
        kv->deleted = (kv_deleted_list){ 0 };
        kv->deleted_at = 0;
        pthread_mutex_unlock(&kv->lock);
        for (size_t at = 0; at < list.n && store_kv_compact_wait(kv, 0);) {
            compact_next_range(kv, &list, &at);
        }
        free(list.items);
        pthread_mutex_lock(&kv->lock);
    }
    pthread_mutex_unlock(&kv->lock);
    return NULL;
}
