/* Point-in-time views of the database for long scans: snapshot transfer, backup and restore.
 *
 * A view is a LevelDB iterator. Queued rows are not in LevelDB yet, so they are flushed first.
 *
 * Danger: a view must not be a LevelDB snapshot, which can bring deleted rows back (store/kv/kv_split_keys.c). An
 * iterator only pins files, and has no effect on what a compaction writes. */
#include <stdlib.h>

#include "mesh/alloc.h"
#include "store/kv/kv_leveldb.h"
#include "store/kv/kv_rows.h"

struct store_kv_view {
    store_kv *kv;
    uint64_t epoch; /* kv->view_epoch at its creation */
    leveldb_iterator_t *it;
};

store_kv_view *store_kv_view_new(store_kv *kv)
{
    store_kv_view *view = mesh_alloc(sizeof *view);
    /* Flush all queued rows to LevelDB first. If that fails, the view shows only the rows that are already on disk. */
    (void)!store_kv_wait(kv, kv->next_ticket - 1);
    view->kv = kv;
    /* The view is counted for as long as its iterator exists, so that a purge cannot miss a pinned file. */
    pthread_mutex_lock(&kv->lock);
    kv->views++;
    view->epoch = kv->view_epoch;
    pthread_mutex_unlock(&kv->lock);
    view->it = leveldb_create_iterator(kv->base.db, kv->base.scan);
    return view;
}

void store_kv_view_destroy(store_kv_view **view_p)
{
    store_kv_view *view = *view_p;
    if (view == NULL) {
        return;
    }
    store_kv *kv = view->kv;
    leveldb_iter_destroy(view->it);
    pthread_mutex_lock(&kv->lock);
    kv->views--;
    if (view->epoch != kv->view_epoch) {
        kv->older_views--;
    }
    pthread_cond_signal(&kv->compact_wake);
    pthread_mutex_unlock(&kv->lock);
    free(view);
    *view_p = NULL;
}

mesh_err store_kv_view_get(store_kv_view *view, mesh_slice key, mesh_buf *out)
{
    mesh_buf_clear(out);
    char *message = NULL;
    leveldb_iter_seek(view->it, (const char *)key.data, key.size);
    leveldb_iter_get_error(view->it, &message);
    if (message != NULL) {
        return store_kv_leveldb_error(message);
    }
    if (!leveldb_iter_valid(view->it) || store_omap_compare(store_kv_iter_key_leveldb(view->it), key) != 0) {
        return MESH_NOT_FOUND;
    }
    size_t size;
    const char *value = leveldb_iter_value(view->it, &size);
    mesh_buf_put(out, value, size);
    return MESH_OK;
}

/* Moves the iterator to the first row with a key greater than after. */
static void place(store_kv_view *view, mesh_slice after)
{
    if (after.size == 0) {
        leveldb_iter_seek_to_first(view->it);
        return;
    }
    leveldb_iter_seek(view->it, (const char *)after.data, after.size);
    if (leveldb_iter_valid(view->it) && store_omap_compare(store_kv_iter_key_leveldb(view->it), after) == 0) {
        leveldb_iter_next(view->it);
    }
}

mesh_err store_kv_view_read(store_kv_view *view, mesh_slice after, size_t max_bytes, mesh_buf *rows, bool *end_p)
{
    size_t before = rows->size;
    place(view, after);
    while (leveldb_iter_valid(view->it)) {
        size_t size;
        mesh_slice key = store_kv_iter_key_leveldb(view->it);
        const char *data = leveldb_iter_value(view->it, &size);
        if (rows->size > before && rows->size - before + STORE_KV_ROW_HEAD + key.size + size > max_bytes) {
            break;
        }
        store_kv_rows_put(rows, key, (mesh_slice){ (const uint8_t *)data, size });
        leveldb_iter_next(view->it);
    }
    char *message = NULL;
    leveldb_iter_get_error(view->it, &message);
    if (message != NULL) {
        rows->size = before;
        return store_kv_leveldb_error(message);
    }
    *end_p = leveldb_iter_valid(view->it) == 0;
    return MESH_OK;
}
