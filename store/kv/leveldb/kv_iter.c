/* A merging iterator over the write buffers that are not in LevelDB yet, the Raft log, and LevelDB.
 *
 * Each source has a cursor, and all cursors move in the same direction. The current row is the one with the smallest
 * key, or the largest when moving backward. If several sources have the same key, the newest source wins. If that
 * source has a tombstone, the key is skipped. When the direction changes, all cursors seek again from the current
 * key. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/base/alloc.h"
#include "mesh/base/num.h"
#include "store/kv/leveldb/kv_leveldb.h"

/* The sources of rows, newest first: the three write buffers of store_kv, the Raft log, and LevelDB. */
enum { FILLING, SEALED, LEAVING, LOG, DB, SOURCES, NOTHING = SOURCES };

struct store_kv_iter {
    store_kv *kv;
    store_omap *maps[LOG]; /* the rows not yet in LevelDB, by source; NULL if absent */
    const store_omap_node *nodes[LOG];
    bool with_log;
    uint64_t entry; /* log index at the cursor; 0 if the cursor is not valid */
    uint8_t entry_key[KV_LOG_KEY_SIZE];
    mesh_buf entry_value;
    mesh_err entry_error;
    leveldb_iterator_t *db;
    mesh_buf prefix;
    mesh_buf past;   /* the smallest key above all keys with the iterator's prefix; empty if there is none */
    mesh_buf turned; /* the key at which the direction changed */
    bool backward;
    unsigned at; /* the source of the current row */
};

/* ---- the log's cursor ---- */

static void set_log_cursor(store_kv_iter *it, uint64_t index)
{
    const kv_log_places *log = it->kv->places;
    bool there = index >= kv_log_places_first(log) && index <= kv_log_places_last(log);
    it->entry = there ? index : 0;
    kv_log_key(it->entry, it->entry_key);
}

static mesh_slice key_of_entry(uint64_t index, uint8_t bytes[KV_LOG_KEY_SIZE])
{
    kv_log_key(index, bytes);
    return (mesh_slice){ bytes, KV_LOG_KEY_SIZE };
}

/* Seeks to the first entry >= key, or to the last entry <= key when moving backward. */
static void seek_entry(store_kv_iter *it, mesh_slice key)
{
    uint8_t bytes[KV_LOG_KEY_SIZE];
    uint64_t first = kv_log_places_first(it->kv->places), last = kv_log_places_last(it->kv->places);
    it->entry = 0;
    if (!it->with_log || first > last) {
        return;
    }
    if (store_omap_compare(key, key_of_entry(first, bytes)) < 0) {
        set_log_cursor(it, it->backward ? 0 : first);
    } else if (store_omap_compare(key, key_of_entry(last, bytes)) > 0) {
        set_log_cursor(it, it->backward ? last : 0);
    } else {
        /* `key` lies between the first and last log keys, but its length may differ from theirs. Pad or truncate it to
         * get an entry index. A key sorts after its own prefix, so a padded key is greater than `key` and a truncated
         * key is smaller. Move by one entry if the result is on the wrong side of `key` for the seek direction. */
        memset(bytes, 0, sizeof bytes);
        memcpy(bytes, key.data, mesh_min(key.size, sizeof bytes));
        uint64_t index = mesh_get_u64be(bytes + 2);
        bool behind = key.size > sizeof bytes, before = key.size < sizeof bytes;
        set_log_cursor(it, it->backward ? index - before : index + behind);
    }
}

/* ---- cursor operations for a write buffer, the log or LevelDB ---- */

static bool cursor_valid(const store_kv_iter *it, unsigned source)
{
    return source == DB ? leveldb_iter_valid(it->db) : source == LOG ? it->entry != 0 : it->nodes[source] != NULL;
}

mesh_slice store_kv_iter_key_leveldb(const leveldb_iterator_t *it)
{
    size_t size;
    const char *key = leveldb_iter_key(it, &size);
    return (mesh_slice){ (const uint8_t *)key, size };
}

static mesh_slice key_at(const store_kv_iter *it, unsigned source)
{
    if (source == DB) {
        return store_kv_iter_key_leveldb(it->db);
    }
    return source == LOG ? (mesh_slice){ it->entry_key, KV_LOG_KEY_SIZE } : it->nodes[source]->key;
}

static void step_db(store_kv_iter *it)
{
    if (it->backward) {
        leveldb_iter_prev(it->db);
    } else {
        leveldb_iter_next(it->db);
    }
}

static void step_source(store_kv_iter *it, unsigned source)
{
    if (source == DB) {
        step_db(it);
    } else if (source == LOG) {
        set_log_cursor(it, it->backward ? it->entry - 1 : it->entry + 1);
    } else {
        it->nodes[source] = it->backward ? store_omap_prev(it->nodes[source]) : store_omap_next(it->nodes[source]);
    }
}

void store_kv_iter_seek_leveldb(leveldb_iterator_t *it, mesh_slice key, bool backward)
{
    leveldb_iter_seek(it, (const char *)key.data, key.size);
    if (!backward) {
        return;
    }
    if (!leveldb_iter_valid(it)) {
        leveldb_iter_seek_to_last(it);
    } else if (store_omap_compare(store_kv_iter_key_leveldb(it), key) != 0) {
        leveldb_iter_prev(it);
    }
}

/* ---- all sources ---- */

static bool in_range(const store_kv_iter *it, mesh_slice key)
{
    return key.size >= it->prefix.size &&
           (it->prefix.size == 0 || memcmp(key.data, it->prefix.data, it->prefix.size) == 0);
}

/* Returns the source that has the next key. If several sources have that key, returns the newest and advances the
 * others past the key. */
static unsigned choose(store_kv_iter *it)
{
    unsigned best = NOTHING;
    for (unsigned i = 0; i < SOURCES; i++) {
        if (!cursor_valid(it, i) || !in_range(it, key_at(it, i))) {
            continue;
        }
        int c = best == NOTHING ? -1 : store_omap_compare(key_at(it, i), key_at(it, best));
        if (c == 0) {
            step_source(it, i);
        } else if (best == NOTHING || (c < 0) != it->backward) {
            best = i;
        }
    }
    return best;
}

static bool read_entry(store_kv_iter *it)
{
    mesh_buf_clear(&it->entry_value);
    it->entry_error = kv_log_places_read(it->kv->places, it->entry, &it->entry_value);
    return it->entry_error == MESH_OK;
}

/* Selects the next visible row, skipping tombstones. The caller must already have moved every cursor to or past the key
 * at which the search starts. */
static void settle(store_kv_iter *it)
{
    it->at = choose(it);
    while (it->at < LOG && it->nodes[it->at]->tombstone) {
        step_source(it, it->at);
        it->at = choose(it);
    }
    if (it->at == LOG && !read_entry(it)) {
        it->at = NOTHING;
    }
}

/* Moves all cursors to the first key >= key, or to the last key <= key when moving backward. If `beyond` is set,
 * skips a row that has exactly this key. */
static void place(store_kv_iter *it, mesh_slice key, bool backward, bool beyond)
{
    it->backward = backward;
    for (unsigned i = 0; i < LOG; i++) {
        it->nodes[i] = it->maps[i] == NULL ? NULL
                       : backward          ? store_omap_last_le(it->maps[i], key)
                                           : store_omap_lower_bound(it->maps[i], key);
    }
    seek_entry(it, key);
    store_kv_iter_seek_leveldb(it->db, key, backward);
    for (unsigned i = 0; beyond && i < SOURCES; i++) {
        if (cursor_valid(it, i) && store_omap_compare(key_at(it, i), key) == 0) {
            step_source(it, i);
        }
    }
    settle(it);
}

/* Moves to the next row, or to the previous row if backward is set. */
static void step(store_kv_iter *it, bool backward)
{
    assert(it->at != NOTHING);
    if (it->backward != backward) {
        mesh_slice key = store_kv_iter_key(it);
        mesh_buf_clear(&it->turned);
        mesh_buf_put(&it->turned, key.data, key.size);
        place(it, mesh_buf_slice(&it->turned), backward, true);
        return;
    }
    step_source(it, it->at);
    settle(it);
}

/* ---- public functions ---- */

store_kv_iter *store_kv_iter_new(store_kv *kv, mesh_slice prefix)
{
    store_kv_iter *it = mesh_alloc(sizeof *it);
    it->kv = kv;
    it->maps[FILLING] = kv->filling->map;
    it->maps[SEALED] = kv->sealed != NULL ? kv->sealed->map : NULL;
    it->maps[LEAVING] = kv->leaving != NULL ? kv->leaving->map : NULL;
    it->with_log = kv->log_file != 0 && (prefix.size == 0 || prefix.data[0] == 0);
    it->db = leveldb_create_iterator(kv->base.db, kv->base.read);
    it->at = NOTHING;
    kv->iterators++;
    mesh_buf_put(&it->prefix, prefix.data, prefix.size);
    size_t n = prefix.size;
    while (n > 0 && prefix.data[n - 1] == 0xff) {
        n--;
    }
    if (n > 0) {
        mesh_buf_put(&it->past, prefix.data, n);
        it->past.data[n - 1]++;
    }
    return it;
}

void store_kv_iter_destroy(store_kv_iter **it_p)
{
    store_kv_iter *it = *it_p;
    if (it == NULL) {
        return;
    }
    /* LevelDB skips blocks that it cannot read. store_kv_iter_status detects this and marks the store_kv as failed, so
     * call it here in case the caller never did. */
    (void)!store_kv_iter_status(it);
    leveldb_iter_destroy(it->db);
    it->kv->iterators--;
    mesh_buf_fini(&it->entry_value);
    mesh_buf_fini(&it->prefix);
    mesh_buf_fini(&it->past);
    mesh_buf_fini(&it->turned);
    free(it);
    *it_p = NULL;
}

void store_kv_iter_first(store_kv_iter *it)
{
    place(it, mesh_buf_slice(&it->prefix), false, false);
}

void store_kv_iter_last(store_kv_iter *it)
{
    if (it->past.size > 0) {
        place(it, mesh_buf_slice(&it->past), true, true);
        return;
    }
    it->backward = true;
    for (unsigned i = 0; i < LOG; i++) {
        it->nodes[i] = it->maps[i] != NULL ? store_omap_last(it->maps[i]) : NULL;
    }
    set_log_cursor(it, it->with_log ? kv_log_places_last(it->kv->places) : 0);
    leveldb_iter_seek_to_last(it->db);
    settle(it);
}

void store_kv_iter_seek(store_kv_iter *it, mesh_slice key)
{
    mesh_slice prefix = mesh_buf_slice(&it->prefix);
    place(it, store_omap_compare(key, prefix) < 0 ? prefix : key, false, false);
}

void store_kv_iter_seek_back(store_kv_iter *it, mesh_slice key)
{
    if (it->past.size > 0 && store_omap_compare(key, mesh_buf_slice(&it->past)) >= 0) {
        store_kv_iter_last(it);
        return;
    }
    place(it, key, true, false);
}

void store_kv_iter_next(store_kv_iter *it)
{
    step(it, false);
}

void store_kv_iter_prev(store_kv_iter *it)
{
    step(it, true);
}

bool store_kv_iter_valid(const store_kv_iter *it)
{
    return it->at != NOTHING;
}

mesh_slice store_kv_iter_key(const store_kv_iter *it)
{
    assert(it->at != NOTHING);
    return key_at(it, it->at);
}

mesh_slice store_kv_iter_value(const store_kv_iter *it)
{
    assert(it->at != NOTHING);
    if (it->at < LOG) {
        return it->nodes[it->at]->value;
    }
    if (it->at == LOG) {
        return mesh_buf_slice(&it->entry_value);
    }
    size_t size;
    const char *value = leveldb_iter_value(it->db, &size);
    return (mesh_slice){ (const uint8_t *)value, size };
}

mesh_err store_kv_iter_status(const store_kv_iter *it)
{
    char *message = NULL;
    leveldb_iter_get_error(it->db, &message);
    mesh_err err = store_kv_leveldb_error(message);
    err = err == MESH_OK ? it->entry_error : err;
    if (err != MESH_OK) {
        store_kv_fail(it->kv, err);
    }
    return err;
}
