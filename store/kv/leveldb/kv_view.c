/* Point-in-time views of the database for long scans: snapshot transfer, backup, restore and the row check.
 *
 * A view is a LevelDB iterator. Queued rows are not in LevelDB yet, so they are flushed first.
 *
 * Danger: a view must not be a LevelDB snapshot, which can bring deleted rows back (store/kv/leveldb/kv_split_keys.c).
 * An iterator only pins files, and has no effect on what a compaction writes. */
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/base/alloc.h"
#include "mesh/os/thread.h"
#include "store/kv/files/kv_fault.h"
#include "store/kv/files/kv_verify.h"
#include "store/kv/leveldb/kv_leveldb.h"

struct store_kv_view {
    store_kv *kv;
    LIST_ENTRY(store_kv_view) link; /* in kv->opening, while `it` is NULL */
    uint64_t ticket;                /* the last batch that it must include */
    uint64_t epoch;                 /* kv->view_epoch when it was opened */
    bool is_brief;
    leveldb_iterator_t *it;
    /* The task. */
    store_kv_view_task *task;
    void *arg;
    pthread_t thread;
    bool has_thread;
    bool is_running; /* protected by kv->lock */
};

/* ---- read errors ---- */

static void begin_reads(void)
{
    store_kv_fault_tolerate(true);
}

/* Returns the iterator's error, and records a damaged file. */
static mesh_err end_reads(const store_kv_view *view)
{
    char *message = NULL, file[STORE_KV_DAMAGE_SIZE];
    const bool names_file = store_kv_fault_damaged_file(file, sizeof file);
    store_kv_fault_tolerate(false);
    leveldb_iter_get_error(view->it, &message);
    if (message == NULL) {
        return MESH_OK;
    }
    /* An error such as a lack of descriptors is no damage. */
    const bool is_damage = strncmp(message, "Corruption", 10) == 0 || strncmp(message, "NotFound", 8) == 0 ||
                           strstr(message, "Input/output error") != NULL || strstr(message, "Invalid argument") != NULL;
    store_kv *kv = view->kv;
    pthread_mutex_lock(&kv->lock);
    if (is_damage && (names_file || kv->damage[0] == '\0')) {
        snprintf(kv->damage, sizeof kv->damage, "%s", names_file ? file : message);
    }
    pthread_mutex_unlock(&kv->lock);
    leveldb_free(message);
    return is_damage ? MESH_CORRUPT : MESH_IO;
}

bool store_kv_take_damage(store_kv *kv, char what[STORE_KV_DAMAGE_SIZE])
{
    pthread_mutex_lock(&kv->lock);
    const bool found = kv->damage[0] != '\0';
    if (found) {
        memcpy(what, kv->damage, sizeof kv->damage);
        kv->damage[0] = '\0';
    }
    pthread_mutex_unlock(&kv->lock);
    return found;
}

/* ---- opening and closing ---- */

static void open_view(store_kv_view *view)
{
    store_kv *kv = view->kv;
    LIST_REMOVE(view, link);
    /* The view is counted for as long as its iterator exists, so that a purge cannot miss a pinned file. */
    pthread_mutex_lock(&kv->lock);
    kv->views++;
    kv->long_views += view->is_brief ? 0 : 1;
    view->epoch = kv->view_epoch;
    pthread_mutex_unlock(&kv->lock);
    begin_reads();
    view->it = leveldb_create_iterator(kv->base.db, kv->base.scan);
    (void)end_reads(view); /* the first read returns the same error */
}

void store_kv_view_open_due(store_kv *kv)
{
    for (store_kv_view *view = LIST_FIRST(&kv->opening), *next; view != NULL; view = next) {
        next = LIST_NEXT(view, link);
        if (view->ticket <= store_kv_queue_flushed(kv)) {
            open_view(view);
        }
    }
}

store_kv_view *store_kv_view_begin(store_kv *kv, bool is_brief)
{
    store_kv_view *view = mesh_alloc(sizeof *view);
    view->kv = kv;
    view->ticket = kv->next_ticket - 1;
    view->is_brief = is_brief;
    store_kv_queue_seal(kv);
    LIST_INSERT_HEAD(&kv->opening, view, link);
    store_kv_view_open_due(kv);
    return view;
}

store_kv_view *store_kv_view_new(store_kv *kv)
{
    store_kv_view *view = store_kv_view_begin(kv, false);
    (void)!store_kv_wait(kv, view->ticket);
    if (view->it == NULL) {
        open_view(view); /* the flush has failed */
    }
    return view;
}

static void close_view(store_kv_view *view)
{
    store_kv *kv = view->kv;
    if (view->has_thread) {
        pthread_join(view->thread, NULL);
    }
    leveldb_iter_destroy(view->it);
    pthread_mutex_lock(&kv->lock);
    kv->views--;
    kv->long_views -= view->is_brief ? 0 : 1;
    if (view->epoch != kv->view_epoch) {
        kv->older_views--;
    }
    pthread_cond_signal(&kv->compact_wake);
    pthread_mutex_unlock(&kv->lock);
}

void store_kv_view_destroy(store_kv_view **view_p)
{
    store_kv_view *view = *view_p;
    if (view == NULL) {
        return;
    }
    if (view->it == NULL) {
        LIST_REMOVE(view, link);
    } else {
        close_view(view);
    }
    free(view);
    *view_p = NULL;
}

/* ---- tasks ---- */

bool store_kv_view_is_idle(store_kv_view *view)
{
    if (view->it == NULL) {
        (void)store_kv_durable(view->kv); /* notices a completed flush */
    }
    pthread_mutex_lock(&view->kv->lock);
    const bool is_running = view->is_running;
    pthread_mutex_unlock(&view->kv->lock);
    if (view->has_thread && !is_running) {
        pthread_join(view->thread, NULL);
        view->has_thread = false;
    }
    return view->it != NULL && !is_running;
}

static void *run_task(void *arg)
{
    store_kv_view *view = arg;
    mesh_thread_name("store-view");
    view->task(view, view->arg);
    pthread_mutex_lock(&view->kv->lock);
    view->is_running = false;
    store_kv_wake_loop(view->kv);
    pthread_mutex_unlock(&view->kv->lock);
    return NULL;
}

void store_kv_view_run(store_kv_view *view, store_kv_view_task *task, void *arg)
{
    assert(view->it != NULL && !view->has_thread);
    view->task = task;
    view->arg = arg;
    view->is_running = true;
    view->has_thread = store_kv_start_thread(view, run_task, &view->thread);
    if (!view->has_thread) {
        view->is_running = false;
        task(view, arg);
    }
}

/* ---- reading ---- */

static mesh_slice value_of(const store_kv_view *view)
{
    size_t size;
    const char *value = leveldb_iter_value(view->it, &size);
    return (mesh_slice){ (const uint8_t *)value, size };
}

static bool is_at(const store_kv_view *view, mesh_slice key)
{
    return leveldb_iter_valid(view->it) && store_omap_compare(store_kv_iter_key_leveldb(view->it), key) == 0;
}

mesh_err store_kv_view_get(store_kv_view *view, mesh_slice key, mesh_buf *out)
{
    mesh_buf_clear(out);
    begin_reads();
    leveldb_iter_seek(view->it, (const char *)key.data, key.size);
    const mesh_err err = end_reads(view);
    if (err != MESH_OK || !is_at(view, key)) {
        return err != MESH_OK ? err : MESH_NOT_FOUND;
    }
    const mesh_slice value = value_of(view);
    mesh_buf_put(out, value.data, value.size);
    return MESH_OK;
}

mesh_err store_kv_view_scan(store_kv_view *view, mesh_slice after, store_kv_view_visit *visit, void *arg)
{
    begin_reads();
    if (after.size == 0) {
        leveldb_iter_seek_to_first(view->it);
    } else {
        leveldb_iter_seek(view->it, (const char *)after.data, after.size);
    }
    if (is_at(view, after)) {
        leveldb_iter_next(view->it);
    }
    while (leveldb_iter_valid(view->it) && visit(arg, store_kv_iter_key_leveldb(view->it), value_of(view))) {
        leveldb_iter_next(view->it);
    }
    return end_reads(view);
}

mesh_err store_kv_view_verify(store_kv_view *view, mesh_slice after, mesh_slice last, uint64_t *bytes_p)
{
    store_kv *kv = view->kv;
    store_kv_verification verification = { .after = after, .last = last };
    const mesh_err err = store_kv_verify_range(&verification, &kv->verified, kv->path);
    *bytes_p += verification.bytes;
    if (err == MESH_CORRUPT) {
        pthread_mutex_lock(&kv->lock);
        memcpy(kv->damage, verification.damage, sizeof kv->damage);
        pthread_mutex_unlock(&kv->lock);
    }
    return err;
}
