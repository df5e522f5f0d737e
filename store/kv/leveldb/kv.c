/* Opens and closes the LevelDB-backed database and serves point reads. Writes are in store/kv/leveldb/kv_queue.c.
 *
 * Acknowledgements wait only for Raft log entries. The writer thread (store/kv/leveldb/kv_writer.c) appends the entries
 * to separate files (store/kv/log/kv_log.h), with one fdatasync for all queued entries.
 *
 * All other rows are derived from the log and can be rebuilt after a crash, so no request waits for them. They are
 * buffered in memory, where most are soon overwritten or deleted. The flush thread (store/kv/leveldb/kv_flush.c) writes
 * the result to LevelDB one to three seconds later. */
#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "mesh/base/alloc.h"
#include "mesh/base/num.h"
#include "store/kv/files/kv_overlay.h"
#include "store/kv/leveldb/kv_leveldb.h"

void store_kv_fail(store_kv *kv, mesh_err err)
{
    pthread_mutex_lock(&kv->lock);
    if (kv->error == MESH_OK) {
        kv->error = err;
    }
    pthread_mutex_unlock(&kv->lock);
}

/* ---- open and close ---- */

/* Frees the handle. The threads must have exited or never have started. */
static void destroy(store_kv *kv)
{
    store_kv_database_close(&kv->base);
    kv_log_close(&kv->log);
    kv_log_places_destroy(&kv->places);
    leveldb_writebatch_destroy(kv->group);
    store_kv_queue_close(kv);
    store_kv_filter_destroy(&kv->filter);
    store_kv_cache_destroy(&kv->cache);
    pthread_cond_destroy(&kv->progress);
    pthread_cond_destroy(&kv->flush);
    pthread_cond_destroy(&kv->compact_wake);
    free(kv->deleted.items);
    store_kv_manifest_fini(&kv->manifest);
    store_kv_manifest_fini(&kv->verified);
    pthread_cond_destroy(&kv->wake);
    pthread_mutex_destroy(&kv->lock);
    if (kv->fd >= 0) {
        close(kv->fd);
    }
    if (kv->is_overlay) {
        store_kv_overlay_remove(kv->path);
    }
    free(kv->path);
    free(kv);
}

static store_kv *new (const char *path, const store_kv_options *options)
{
    store_kv *kv = mesh_alloc(sizeof *kv);
    pthread_condattr_t attr;
    pthread_condattr_init(&attr);
    pthread_condattr_setclock(&attr, CLOCK_MONOTONIC);
    pthread_mutex_init(&kv->lock, NULL);
    pthread_cond_init(&kv->wake, NULL);
    pthread_cond_init(&kv->flush, &attr);
    pthread_cond_init(&kv->compact_wake, &attr);
    pthread_cond_init(&kv->progress, &attr);
    pthread_condattr_destroy(&attr);
    kv->path = mesh_strdup(path);
    kv->group = leveldb_writebatch_create();
    kv->cache_bytes_max = options->cache_bytes_max != 0 ? options->cache_bytes_max : UINT64_MAX;
    kv->filter = store_kv_filter_new(kv, mesh_min(STORE_KV_FILTER_BYTES_MAX, kv->cache_bytes_max));
    kv->cache = store_kv_cache_new(mesh_min(STORE_KV_CACHE_ROWS, kv->cache_bytes_max / STORE_KV_CACHE_VALUE));
    kv->fd = eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC);
    store_kv_queue_open(kv);
    return kv;
}

static mesh_err open_at(const char *path, const store_kv_options *options, store_kv **kv_p, char *why, size_t why_size)
{
    store_kv *kv = new (path, options);
    kv->purge_rate_max = options->purge_rate_max;
    kv->read_threads = options->read_threads;
    mesh_err err = store_kv_settle(path, why, why_size);
    if (err == MESH_OK) {
        err = store_kv_database_open(&kv->base, path, options, why, why_size);
    }
    if (err == MESH_OK) {
        err = store_kv_log_open(kv, options->log_damage, why, why_size);
    }
    if (err == MESH_OK) {
        err = store_kv_purge_open(kv, why, why_size);
    }
    if (err == MESH_OK && (kv->fd < 0 || store_kv_start_threads(kv) != MESH_OK)) {
        snprintf(why, why_size, "cannot create the writer's descriptor or thread: %s", strerror(errno));
        err = MESH_IO;
    }
    if (err != MESH_OK) {
        destroy(kv);
        return err;
    }
    store_kv_disk_open(kv);
    *kv_p = kv;
    return MESH_OK;
}

mesh_err store_kv_open(const char *path, const store_kv_options *options, store_kv **kv_p, char *why, size_t why_size)
{
    if (!options->read_only || !store_kv_overlay_is_needed(path)) {
        return open_at(path, options, kv_p, why, why_size);
    }
    char overlay[MESH_FILE_PATH], reason[MESH_FILE_PATH] = "";
    mesh_err err = store_kv_overlay_create(path, overlay, why, why_size);
    if (err != MESH_OK) {
        return err;
    }
    err = open_at(overlay, options, kv_p, reason, sizeof reason);
    if (err != MESH_OK) {
        snprintf(why, why_size, "%s, opened through a temporary directory: %s", path, reason);
        store_kv_overlay_remove(overlay);
        return err;
    }
    (*kv_p)->is_overlay = true;
    return MESH_OK;
}

void store_kv_close(store_kv **kv_p)
{
    store_kv *kv = *kv_p;
    if (kv == NULL) {
        return;
    }
    assert(kv->iterators == 0 && kv->views == 0);
    /* Wait for all queued writes. If the database has failed, they are lost, as they would be in a crash. */
    (void)!store_kv_wait(kv, kv->next_ticket - 1);
    store_kv_stop_threads(kv);
    destroy(kv);
    *kv_p = NULL;
}

/* ---- reading ---- */

static mesh_err get_entry(store_kv *kv, uint64_t index, mesh_buf *out)
{
    mesh_err err = kv_log_places_read(kv->places, index, out);
    if (err != MESH_OK && err != MESH_NOT_FOUND) {
        store_kv_fail(kv, err);
    }
    return err;
}

static mesh_err get_from_leveldb(store_kv *kv, mesh_slice key, mesh_buf *out)
{
    char *message = NULL;
    size_t size = 0;
    char *value = leveldb_get(kv->base.db, kv->base.read, (const char *)key.data, key.size, &size, &message);
    if (message != NULL) {
        mesh_err err = store_kv_leveldb_error(message);
        store_kv_fail(kv, err);
        return err;
    }
    if (value == NULL) {
        if (!kv->disk.is_bound) { /* the filter's scans save CPU time, which is not worth a disk read */
            store_kv_filter_missed(kv->filter, key);
        }
        return MESH_NOT_FOUND;
    }
    mesh_buf_put(out, value, size);
    leveldb_free(value);
    return MESH_OK;
}

store_work *store_kv_work(store_kv *kv)
{
    return &kv->work;
}

const store_omap_node *store_kv_buffered_row(const store_kv *kv, mesh_slice key)
{
    const store_omap_node *node = store_omap_get(kv->filling->map, key);
    if (node == NULL && kv->sealed != NULL) {
        node = store_omap_get(kv->sealed->map, key);
    }
    if (node == NULL && kv->leaving != NULL) {
        node = store_omap_get(kv->leaving->map, key);
    }
    return node;
}

mesh_err store_kv_get(store_kv *kv, mesh_slice key, mesh_buf *out)
{
    mesh_buf_clear(out);
    uint64_t index = kv->log_file != 0 ? kv_log_index(key) : 0;
    if (index != 0) {
        return get_entry(kv, index, out);
    }
    if (store_kv_cache_get(kv->cache, key, out)) {
        return MESH_OK;
    }
    const store_omap_node *node = store_kv_buffered_row(kv, key);
    if (node == NULL) {
        return store_kv_filter_excludes(kv->filter, key) ? MESH_NOT_FOUND : get_from_leveldb(kv, key, out);
    }
    if (node->tombstone) {
        return MESH_NOT_FOUND;
    }
    mesh_buf_put(out, node->value.data, node->value.size);
    return MESH_OK;
}

void store_kv_prefetch(const store_kv *kv, const mesh_slice *keys, size_t n)
{
    store_kv_cache_prefetch(kv->cache, keys, n);
}

/* ---- status ---- */

bool store_kv_full(const store_kv *kv)
{
    return kv->counts.queued_bytes > STORE_KV_QUEUE_MAX;
}

mesh_err store_kv_error(const store_kv *kv)
{
    /* Casting away const is safe: taking the lock does not change the handle's state. */
    pthread_mutex_t *lock = (pthread_mutex_t *)&kv->lock;
    pthread_mutex_lock(lock);
    mesh_err err = kv->error;
    pthread_mutex_unlock(lock);
    return err;
}

int store_kv_fd(store_kv *kv)
{
    return kv->fd;
}

void store_kv_fd_clear(store_kv *kv)
{
    uint64_t n;
    ssize_t got = read(kv->fd, &n, sizeof n);
    (void)got; /* EAGAIN: nothing to clear */
    (void)store_kv_durable(kv);
}

uint64_t store_kv_free_bytes(store_kv *kv)
{
    struct statvfs fs;
    return statvfs(kv->path, &fs) == 0 ? (uint64_t)fs.f_bavail * fs.f_frsize : 0;
}

uint64_t store_kv_used_bytes(store_kv *kv)
{
    struct statvfs fs;
    return statvfs(kv->path, &fs) == 0 ? (uint64_t)(fs.f_blocks - fs.f_bfree) * fs.f_frsize : 0;
}

store_kv_counts store_kv_counted(const store_kv *kv)
{
    store_kv_counts counts = kv->counts;
    pthread_mutex_t *lock = (pthread_mutex_t *)&kv->lock;
    pthread_mutex_lock(lock);
    counts.syncs = kv->syncs;
    counts.log_sync_us = kv->log_sync_us;
    pthread_mutex_unlock(lock);
    return counts;
}
