/* Repairs keys that are split between two table files of one level.
 *
 * While a LevelDB snapshot exists, a compaction keeps several versions of a key, so one file can end with a tombstone
 * and the next start with the deleted value. LevelDB 1.23 may later compact the first file alone and drop the
 * tombstone, which brings the row back. Releases up to 1.4.0 took snapshots. The repair runs at every open, because the
 * data may have been used by such a release since the last one.
 *
 * The repair writes the current state of each split key again. That newer version hides both old ones, and the
 * compaction that merges it into their level takes both files, because both contain the key.
 *
 * Source: leveldb commit 13e3c4e, which fixes the compaction but is in no release. */
#include "mesh/os/log.h"
#include "store/kv/files/kv_fault.h"
#include "store/kv/leveldb/kv_leveldb.h"

/* Appends the split keys to an array of mesh_slice, in ascending order. The files of level 0 may overlap. */
static void list_splits(const store_kv_manifest *manifest, mesh_buf *keys)
{
    const store_kv_table_file *previous[STORE_KV_LEVELS] = { NULL };
    for (size_t i = 0; i < manifest->n; i++) {
        const store_kv_table_file *file = manifest->files[i], *before = previous[file->level];
        if (file->level > 0 && before != NULL && store_omap_compare(before->last, file->first) == 0) {
            mesh_buf_put(keys, &file->first, sizeof file->first);
        }
        previous[file->level] = file;
    }
}

/* Returns true if the iterator has stopped before key. */
static bool is_before(const leveldb_iterator_t *it, mesh_slice key)
{
    return leveldb_iter_valid(it) && store_omap_compare(store_kv_iter_key_leveldb(it), key) < 0;
}

/* Adds the current state of each key to the batch. Returns LevelDB's error message, which the caller frees, or NULL. */
static char *read_states(leveldb_iterator_t *it, const mesh_slice *keys, size_t n, leveldb_writebatch_t *batch)
{
    for (size_t i = 0; i < n; i++) {
        const char *key = (const char *)keys[i].data;
        char *message = NULL;
        /* A seek steps over deleted rows one by one. They can fill many files, so none is visited twice. */
        if (i == 0 || is_before(it, keys[i])) {
            leveldb_iter_seek(it, key, keys[i].size);
        }
        /* Danger: the iterator skips an unreadable block, so that a live key looks absent or has an old value. */
        leveldb_iter_get_error(it, &message);
        if (message != NULL) {
            return message;
        }
        if (leveldb_iter_valid(it) && store_omap_compare(store_kv_iter_key_leveldb(it), keys[i]) == 0) {
            size_t size;
            const char *value = leveldb_iter_value(it, &size);
            leveldb_writebatch_put(batch, key, keys[i].size, value, size);
        } else {
            leveldb_writebatch_delete(batch, key, keys[i].size);
        }
    }
    return NULL;
}

static mesh_err rewrite_keys(kv_database *base, const mesh_slice *keys, size_t n, const char *path)
{
    leveldb_writebatch_t *batch = leveldb_writebatch_create();
    store_kv_fault_tolerate(true);
    /* One iterator serves all keys, because it still reads the present files once a compaction has replaced them. */
    leveldb_iterator_t *it = leveldb_create_iterator(base->db, base->scan);
    char *damage = read_states(it, keys, n, batch);
    leveldb_iter_destroy(it);
    store_kv_fault_tolerate(false);

    const mesh_err err = damage == NULL ? store_kv_database_write(base, batch) : MESH_OK;
    if (damage != NULL) {
        mesh_log(MESH_ERROR, "split_keys_unreadable", "path=%s keys=%zu reason=%s next=%s", path, n, damage,
                 "a table file is damaged, and deleted rows may return; replace this store, or restore a backup");
        leveldb_free(damage);
    } else if (err == MESH_OK) {
        mesh_log(MESH_INFO, "split_keys_repaired", "path=%s keys=%zu", path, n);
    }
    leveldb_writebatch_destroy(batch);
    return err;
}

mesh_err store_kv_split_keys_repair(kv_database *base, const store_kv_manifest *before, const char *path)
{
    mesh_buf keys = { 0 };
    list_splits(before, &keys);
    const size_t n = keys.size / sizeof(mesh_slice);
    const mesh_err err = n > 0 ? rewrite_keys(base, (const mesh_slice *)(void *)keys.data, n, path) : MESH_OK;
    mesh_buf_fini(&keys);
    return err;
}
