/* Implements the write batch of the current log entry and the row cache. */
#include "store/apply/model/rows.h"

#include <assert.h>
#include <sanitizer/asan_interface.h>
#include <stdlib.h>
#include <string.h>
#include <sys/queue.h>

#include "mesh/base/alloc.h"
#include "mesh/base/array.h"
#include "mesh/base/num.h"
#include "mesh/base/prefetch.h"
#include "mesh/base/table.h"
#include "mesh/wire/wire.h"
#include "store/kv/leveldb/kv_warm.h"

/* Most rows are cached for only one log entry. Small row structs are therefore reused, which saves two allocations per
 * row. */
#define SPARE_ROWS 4096
#define SPARE_KEY 128   /* every row has room for a key of at least this many bytes */
#define SPARE_VALUE 256 /* a row with a larger value buffer is not reused */

typedef struct row {
    LIST_ENTRY(row) of_slot; /* only if the row can be hot */
    bool hot;
    bool removed;  /* deleted by the current log entry */
    bool dirty;    /* listed in store_rows.dirty */
    bool deferred; /* not in the batch yet; store_rows_commit writes it */
    bool is_new;   /* the row is deferred, and its key is not in the database yet */
    mesh_buf value;
    size_t key_size;
    uint8_t key[];
} row;

struct store_rows {
    store_kv *kv;
    store_kv_batch *batch;
    mesh_table *table; /* rows of the tables that can be hot, least recently used first */
    /* All other rows, which are cached for one log entry. Most lookups are for these, and a small table answers them
     * from the CPU's cache. */
    mesh_table *transient;
    size_t hot_max;
    bool is_dry;
    mesh_buf scratch; /* the last row that store_rows_get read from the key-value store */
    mesh_buf packed;
    row **dirty; /* rows written by the current log entry */
    size_t n_dirty, cap_dirty;
    row *spare[SPARE_ROWS];
    size_t n_spare;
    store_rows_watcher *watcher; /* called before a write that affects unread counts (store_rows_watch); may be NULL */
    void *watcher_arg;
    store_rows_watcher *tracker; /* called for every write and deletion (store_rows_track); may be NULL */
    void *tracker_arg;
    store_rows_watcher *indexer; /* may be NULL */
    void *indexer_arg;
    LIST_HEAD(row_list, row) slots[MESH_SLOTS]; /* so that a slot move need not walk a large cache */
};

store_rows *store_rows_new(store_kv *kv, const mesh_hash_key *hash_key, size_t hot_max)
{
    store_rows *rows = mesh_alloc(sizeof *rows);
    rows->kv = kv;
    rows->batch = store_kv_batch_new();
    rows->table = mesh_table_new(hash_key);
    rows->transient = mesh_table_new(hash_key);
    rows->hot_max = hot_max;
    return rows;
}

void store_rows_set_limit(store_rows *rows, size_t hot_max)
{
    rows->hot_max = hot_max;
}

void store_rows_set_dry(store_rows *rows)
{
    rows->is_dry = true;
}

void store_rows_watch(store_rows *rows, store_rows_watcher *watcher, void *arg)
{
    rows->watcher = watcher;
    rows->watcher_arg = arg;
}

void store_rows_track(store_rows *rows, store_rows_watcher *tracker, void *arg)
{
    rows->tracker = tracker;
    rows->tracker_arg = arg;
}

void store_rows_set_indexer(store_rows *rows, store_rows_watcher *indexer, void *arg)
{
    rows->indexer = indexer;
    rows->indexer_arg = arg;
}

void store_rows_index(store_rows *rows, const store_key *key)
{
    if (rows->indexer != NULL) {
        rows->indexer(rows->indexer_arg, key);
    }
}

/* Every write and deletion passes through this function. */
static void track(const store_rows *rows, const store_key *key, size_t size)
{
    store_work_count(store_kv_work(rows->kv), STORE_WORK_WRITE, size);
    if (rows->tracker != NULL) {
        rows->tracker(rows->tracker_arg, key);
    }
}

static void row_free(row *r)
{
    mesh_buf_fini(&r->value);
    free(r);
}

void store_rows_destroy(store_rows **rows_p)
{
    store_rows *rows = *rows_p;
    if (rows == NULL) {
        return;
    }
    for (row *r; (r = mesh_table_take(rows->table)) != NULL;) {
        row_free(r);
    }
    for (row *r; (r = mesh_table_take(rows->transient)) != NULL;) {
        row_free(r);
    }
    while (rows->n_spare > 0) {
        row_free(rows->spare[--rows->n_spare]);
    }
    mesh_table_destroy(&rows->table);
    mesh_table_destroy(&rows->transient);
    store_kv_batch_destroy(&rows->batch);
    mesh_buf_fini(&rows->scratch);
    mesh_buf_fini(&rows->packed);
    free(rows->dirty);
    free(rows);
    *rows_p = NULL;
}

static mesh_slice row_key(const row *r)
{
    return (mesh_slice){ r->key, r->key_size };
}

static bool can_be_hot(const uint8_t *key)
{
    return key[0] == STORE_TABLE_USER_CHAT || key[0] == STORE_TABLE_TOTALS;
}

static mesh_table *table_of(const store_rows *rows, const uint8_t *key)
{
    return can_be_hot(key) ? rows->table : rows->transient;
}

static row *row_find(store_rows *rows, const store_key *key)
{
    return mesh_table_touch(table_of(rows, key->data), store_key_slice(key));
}

static row *row_add(store_rows *rows, const store_key *key)
{
    bool reuse = rows->n_spare > 0 && key->size <= SPARE_KEY;
    row *r = reuse ? rows->spare[--rows->n_spare] : mesh_alloc(sizeof *r + mesh_max(key->size, SPARE_KEY));
    *r = (row){ .value = r->value, .key_size = key->size };
    ASAN_UNPOISON_MEMORY_REGION(r->value.data, r->value.cap);
    mesh_buf_clear(&r->value);
    memcpy(r->key, key->data, key->size);
    mesh_table_put(table_of(rows, r->key), row_key(r), r);
    if (can_be_hot(r->key)) {
        const unsigned slot = ((unsigned)r->key[1] << 8 | r->key[2]) % MESH_SLOTS;
        LIST_INSERT_HEAD(&rows->slots[slot], r, of_slot);
    }
    return r;
}

/* Call for a row that has been removed from the cache. Keeps the struct for reuse, or frees it. */
static void row_release(store_rows *rows, row *r)
{
    if (can_be_hot(r->key)) {
        LIST_REMOVE(r, of_slot);
    }
    if (rows->n_spare < SPARE_ROWS && r->value.cap <= SPARE_VALUE) {
        ASAN_POISON_MEMORY_REGION(r->value.data, r->value.cap);
        rows->spare[rows->n_spare++] = r;
    } else {
        row_free(r);
    }
}

mesh_err store_rows_get(store_rows *rows, const store_key *key, bool hot, mesh_slice *value)
{
    row *r = row_find(rows, key);
    if (r != NULL) {
        *value = mesh_buf_slice(&r->value);
        store_work_count(store_kv_work(rows->kv), STORE_WORK_STEP, value->size);
        store_row_note_read(store_kv_work(rows->kv), row_key(r));
        return r->removed ? MESH_NOT_FOUND : MESH_OK;
    }
    mesh_err err = store_row_get_bytes(rows->kv, key, &rows->scratch);
    if (err != MESH_OK) {
        return err;
    }
    *value = mesh_buf_slice(&rows->scratch);
    if (hot && can_be_hot(key->data)) {
        r = row_add(rows, key);
        r->hot = true;
        mesh_buf_put(&r->value, value->data, value->size);
    }
    return MESH_OK;
}

static void *unpack(const store_rows *rows, mesh_slice value, const ProtobufCMessageDescriptor *desc, mesh_arena *arena)
{
    void *stored = store_row_unpack(value, desc, arena);
    if (stored == NULL) {
        store_row_note_undecodable(store_kv_work(rows->kv));
    }
    return stored;
}

mesh_err store_rows_read(store_rows *rows, const store_key *key, const ProtobufCMessageDescriptor *desc,
                         mesh_arena *arena, void *row_p)
{
    mesh_slice value;
    mesh_err err = store_rows_get(rows, key, false, &value);
    void *stored = err == MESH_OK ? unpack(rows, value, desc, arena) : NULL;
    memcpy(row_p, &stored, sizeof stored);
    return err == MESH_OK && stored == NULL ? MESH_CORRUPT : err;
}

mesh_err store_rows_fill(store_rows *rows, const store_key *key, bool hot, mesh_arena *arena, ProtobufCMessage *message)
{
    mesh_slice value;
    mesh_err err = store_rows_get(rows, key, hot, &value);
    const void *stored = err == MESH_OK ? unpack(rows, value, message->descriptor, arena) : NULL;
    if (stored == NULL) {
        return err == MESH_NOT_FOUND ? MESH_OK : MESH_CORRUPT;
    }
    memcpy(message, stored, message->descriptor->sizeof_message);
    return MESH_OK;
}

bool store_rows_is_in_memory(const store_rows *rows, const store_key *key)
{
    return (can_be_hot(key->data) && mesh_table_get(rows->table, store_key_slice(key)) != NULL) ||
           store_kv_warm_is_buffered(rows->kv, store_key_slice(key));
}

void store_rows_prefetch(const store_rows *rows, const mesh_slice *keys, size_t n)
{
    void *found[MESH_TABLE_MANY];
    mesh_table_get_many(rows->table, keys, n, sizeof(row), found);
    for (size_t i = 0; i < n; i++) {
        const row *r = found[i];
        if (r != NULL) {
            mesh_prefetch(r->value.data, r->value.size);
        }
    }
}

static void row_dirty(store_rows *rows, row *r)
{
    if (r->dirty) {
        return;
    }
    r->dirty = true;
    MESH_ARRAY_GROW(rows->dirty, rows->n_dirty, rows->cap_dirty, 256);
    rows->dirty[rows->n_dirty++] = r;
}

static row *row_find_or_add(store_rows *rows, const store_key *key)
{
    row *r = row_find(rows, key);
    return r != NULL ? r : row_add(rows, key);
}

static void row_set(store_rows *rows, row *r, mesh_slice value, bool hot)
{
    r->hot = hot && can_be_hot(r->key);
    r->removed = r->deferred = false;
    mesh_buf_clear(&r->value);
    mesh_buf_put(&r->value, value.data, value.size);
    row_dirty(rows, r);
}

static void remember(store_rows *rows, const store_key *key, mesh_slice value, store_row_use use)
{
    track(rows, key, value.size);
    if (use != STORE_ROW_ONLY) {
        row_set(rows, row_find_or_add(rows, key), value, use == STORE_ROW_HOT);
    }
}

void store_rows_put(store_rows *rows, const store_key *key, mesh_slice value, store_row_use use)
{
    store_kv_batch_put(rows->batch, store_key_slice(key), value);
    remember(rows, key, value, use);
}

void store_rows_add(store_rows *rows, const store_key *key, mesh_slice value, store_row_use use)
{
    store_kv_batch_add(rows->batch, store_key_slice(key), value);
    remember(rows, key, value, use);
}

void store_rows_defer(store_rows *rows, const store_key *key, mesh_slice value, bool is_new)
{
    track(rows, key, value.size);
    row *r = row_find_or_add(rows, key);
    is_new = r->deferred ? r->is_new : is_new;
    row_set(rows, r, value, false);
    r->deferred = true;
    r->is_new = is_new;
}

void store_rows_pack(store_rows *rows, const store_key *key, const void *message, store_row_use use)
{
    if ((key->data[0] == STORE_TABLE_USER_CHAT || key->data[0] == STORE_TABLE_STATE) && rows->watcher != NULL) {
        rows->watcher(rows->watcher_arg, key);
    }
    mesh_buf_clear(&rows->packed);
    mesh_wire_pack(message, &rows->packed);
    store_rows_put(rows, key, mesh_buf_slice(&rows->packed), use);
}

void store_rows_delete(store_rows *rows, const store_key *key)
{
    track(rows, key, 0);
    store_kv_batch_delete(rows->batch, store_key_slice(key));
}

void store_rows_remove(store_rows *rows, const store_key *key)
{
    row *r = row_find_or_add(rows, key);
    r->hot = false;
    r->removed = true;
    r->deferred = false;
    row_dirty(rows, r);
    store_rows_delete(rows, key);
}

void store_rows_needs_purge(store_rows *rows)
{
    store_kv_batch_needs_purge(rows->batch);
}

uint64_t store_rows_commit(store_rows *rows)
{
    for (size_t i = 0; i < rows->n_dirty; i++) {
        row *r = rows->dirty[i];
        r->dirty = false;
        if (r->deferred) {
            (r->is_new ? store_kv_batch_add : store_kv_batch_put)(rows->batch, row_key(r), mesh_buf_slice(&r->value));
        }
        if (!r->hot) {
            row_release(rows, mesh_table_remove(table_of(rows, r->key), row_key(r)));
        }
    }
    rows->n_dirty = 0;
    while (mesh_table_size(rows->table) > rows->hot_max) {
        row_release(rows, mesh_table_take(rows->table));
    }
    if (store_kv_batch_rows(rows->batch) == 0 || rows->is_dry) {
        return 0;
    }
    return store_kv_write(rows->kv, rows->batch, false);
}

void store_rows_evict_slot(store_rows *rows, mesh_slot slot)
{
    for (row *r = LIST_FIRST(&rows->slots[slot]), *next; r != NULL; r = next) {
        next = LIST_NEXT(r, of_slot);
        row_release(rows, mesh_table_remove(rows->table, row_key(r)));
    }
}
