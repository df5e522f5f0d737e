/* Initializes the Raft log files, once per database. Older versions stored log entries as LevelDB rows; these are
 * migrated to the files.
 *
 * The LevelDB row with the key \0F holds the number of the first log file. All log files are ignored until this row
 * exists, so writing the row commits the migration. If the store crashes before that write, the database is unchanged
 * and the migration starts over. */
#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "mesh/os/log.h"
#include "store/kv/leveldb/kv_leveldb.h"

/* While Raft log entries are moved from LevelDB to the log files, sync each time this many payload bytes are
 * written. */
#define SYNC_BYTES (1024u * 1024)

static const uint8_t file_key[2] = { 0, 'F' };

void store_kv_log_put_file(store_kv_batch *batch, uint64_t number)
{
    uint8_t value[8];
    mesh_put_u64be(value, number);
    store_kv_batch_put(batch, (mesh_slice){ file_key, sizeof file_key }, (mesh_slice){ value, sizeof value });
}

/* The kv_log_lost_tail callback. The background threads have not started yet, so it writes to LevelDB directly. */
static mesh_err note_lost_tail(void *arg, const char *reason)
{
    store_kv *kv = arg;
    mesh_slice key = STORE_KV_LOST_TAIL_KEY;
    leveldb_writebatch_clear(kv->group);
    leveldb_writebatch_put(kv->group, (const char *)key.data, key.size, "", 0);
    mesh_err err = store_kv_database_write(&kv->base, kv->group);
    if (err == MESH_OK) {
        mesh_log(
            MESH_WARN, "log_tail_cut", "reason=%s next=%s", reason,
            "normal after a power failure; acknowledged data is lost only if the disk did not keep a synced write");
    }
    return err;
}

mesh_err store_kv_log_open(store_kv *kv, store_kv_log_damage *damage, char *why, size_t why_size)
{
    char *message = NULL;
    size_t size = 0;
    char *value = leveldb_get(kv->base.db, kv->base.read, (const char *)file_key, sizeof file_key, &size, &message);
    snprintf(why, why_size, "%s: cannot read the number of the first log file: %s", kv->path,
             message != NULL ? message : "invalid row size");
    mesh_err err = store_kv_leveldb_error(message);
    if (err != MESH_OK || (value != NULL && size != 8)) {
        err = err != MESH_OK ? err : MESH_CORRUPT;
    } else {
        kv->log_file = value != NULL ? mesh_get_u64be((const uint8_t *)value) : 0;
        kv_log_source source = {
            .dir = kv->path, .first = kv->log_file, .damage = damage, .lost_tail = note_lost_tail, .arg = kv
        };
        err = kv_log_open(&source, &kv->log, &kv->places, why, why_size);
    }
    if (value != NULL) {
        leveldb_free(value);
    }
    return err;
}

bool store_kv_log_begun(const store_kv *kv)
{
    return kv->log_file != 0;
}

typedef struct conversion {
    store_kv *kv;
    size_t bytes; /* bytes copied since the last sync */
} conversion;

static mesh_err move_entry(conversion *m, uint64_t index, mesh_slice value)
{
    kv_log_place place;
    mesh_err err = kv_log_put(m->kv->log, index, value, &place);
    if (err != MESH_OK) {
        return err;
    }
    kv_log_places_put(m->kv->places, index, place);
    m->bytes += value.size;
    if (m->bytes < SYNC_BYTES) {
        return MESH_OK;
    }
    m->bytes = 0;
    return kv_log_sync(m->kv->log);
}

/* Copies the log entries that an older version stored in LevelDB to the log files. Adds deletions of the old rows to
 * the LevelDB batch kv->group. */
static mesh_err move_old_entries(conversion *m)
{
    static const uint8_t prefix[2] = { 0, KV_LOG_KEY_SECOND };
    store_kv *kv = m->kv;
    mesh_err err = MESH_OK;
    leveldb_iterator_t *it = leveldb_create_iterator(kv->base.db, kv->base.read);
    leveldb_iter_seek(it, (const char *)prefix, sizeof prefix);
    for (; err == MESH_OK && leveldb_iter_valid(it); leveldb_iter_next(it)) {
        size_t size, value_size;
        const char *key = leveldb_iter_key(it, &size);
        const char *value = leveldb_iter_value(it, &value_size);
        uint64_t index = kv_log_index((mesh_slice){ (const uint8_t *)key, size });
        if (index == 0) {
            break;
        }
        err = move_entry(m, index, (mesh_slice){ (const uint8_t *)value, value_size });
        leveldb_writebatch_delete(kv->group, key, size);
    }
    char *message = NULL;
    leveldb_iter_get_error(it, &message);
    leveldb_iter_destroy(it);
    mesh_err read = store_kv_leveldb_error(message);
    return read != MESH_OK ? read : err;
}

static mesh_err put_batch(conversion *m, const store_kv_batch *batch)
{
    size_t at = 0;
    store_kv_row row;
    mesh_err err = MESH_OK;
    while (err == MESH_OK && store_kv_batch_next(&batch->rows, &at, &row)) {
        uint64_t index = kv_log_index(row.key);
        assert(!row.deleted);
        if (index != 0) {
            err = move_entry(m, index, row.value);
        } else {
            store_kv_filter_add(m->kv->filter, row.key);
            leveldb_writebatch_put(m->kv->group, (const char *)row.key.data, row.key.size, (const char *)row.value.data,
                                   row.value.size);
        }
    }
    return err;
}

mesh_err store_kv_log_begin(store_kv *kv, store_kv_batch *batch)
{
    conversion m = { .kv = kv };
    uint64_t first = 1;
    assert(kv->log_file == 0 && kv->iterators == 0);
    /* Wait for all queued writes, so that the background threads are idle during the migration. */
    mesh_err err = store_kv_wait(kv, kv->next_ticket - 1);
    if (err == MESH_OK) {
        /* Delete any log files that an interrupted migration left behind. */
        err = kv_log_delete_before(kv->path, UINT64_MAX);
    }
    leveldb_writebatch_clear(kv->group);
    err = err == MESH_OK ? move_old_entries(&m) : err;
    store_kv_log_put_file(batch, first);
    err = err == MESH_OK ? put_batch(&m, batch) : err;
    err = err == MESH_OK ? kv_log_make(kv->log) : err;
    if (err == MESH_OK) {
        err = store_kv_database_write(&kv->base, kv->group);
    }
    mesh_buf_clear(&batch->rows);
    batch->count = 0;
    if (err != MESH_OK) {
        store_kv_fail(kv, err);
        return err;
    }
    kv->log_file = first;
    return MESH_OK;
}
