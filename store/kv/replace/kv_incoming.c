/* Writes the incoming database: a second database, in a subdirectory of the live one, that receives a snapshot from
 * another replica or from a backup. store/kv/replace/kv_switch.c later replaces the live database with the incoming
 * one.
 *
 * Each store_kv_incoming_put writes its rows and the caller's progress record (the "note") as one synced batch, on the
 * caller's thread. After a crash, the database therefore holds every put up to some point, and the matching note. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "mesh/base/alloc.h"
#include "mesh/base/num.h"
#include "mesh/os/file.h"
#include "store/kv/kv_rows.h"
#include "store/kv/leveldb/kv_leveldb.h"
#include "store/kv/replace/kv_move.h"

/* Limit of the incoming database's write buffer. When that database replaces the live one, the event loop blocks while
 * LevelDB replays up to one buffer of rows. A long block would make other nodes disconnect from this store. */
#define INCOMING_BUFFER_MAX (64u * 1024 * 1024)

struct store_kv_incoming {
    char *path; /* directory of the live database */
    kv_database base;
    leveldb_writebatch_t *group;
    mesh_buf note, last_key;
};

static const uint8_t note_key[2] = { 0, 'I' }; /* reserved: incoming rows must not use this key */

static bool is_note(mesh_slice key)
{
    return store_omap_compare(key, (mesh_slice){ note_key, sizeof note_key }) == 0;
}

static void keep(mesh_buf *buf, mesh_slice bytes)
{
    mesh_buf_clear(buf);
    if (bytes.size > 0) {
        mesh_buf_put(buf, bytes.data, bytes.size);
    }
}

/* Loads how far an earlier process got with the snapshot: the last key that it wrote, and the note that it passed to
 * store_kv_incoming_put. */
static mesh_err load(store_kv_incoming *in)
{
    char *message = NULL;
    leveldb_iterator_t *it = leveldb_create_iterator(in->base.db, in->base.read);
    for (leveldb_iter_seek_to_last(it); leveldb_iter_valid(it); leveldb_iter_prev(it)) {
        size_t size;
        const char *key = leveldb_iter_key(it, &size);
        mesh_slice k = { (const uint8_t *)key, size };
        if (!is_note(k)) {
            keep(&in->last_key, k);
            break;
        }
    }
    leveldb_iter_get_error(it, &message);
    leveldb_iter_destroy(it);
    size_t size = 0;
    char *note = message == NULL
                     ? leveldb_get(in->base.db, in->base.read, (const char *)note_key, sizeof note_key, &size, &message)
                     : NULL;
    if (note != NULL) {
        keep(&in->note, (mesh_slice){ (const uint8_t *)note, size });
        leveldb_free(note);
    }
    return store_kv_leveldb_error(message);
}

mesh_err store_kv_incoming_open(const char *path, const store_kv_options *options, store_kv_incoming **in_p, char *why,
                                size_t why_size)
{
    char beside[STORE_KV_PATH];
    store_kv_path_concat(beside, path, KV_INCOMING);
    if (store_kv_is_finished(path)) {
        snprintf(why, why_size, "%s is already finished", beside);
        return MESH_CONFLICT;
    }
    if (mkdir(path, 0700) != 0 && errno != EEXIST) {
        snprintf(why, why_size, "%s: %s", path, strerror(errno));
        return mesh_file_error();
    }
    store_kv_incoming *in = mesh_alloc(sizeof *in);
    in->path = mesh_strdup(path);
    in->group = leveldb_writebatch_create();
    store_kv_options limited = *options;
    limited.write_buffer = mesh_min(options->write_buffer, INCOMING_BUFFER_MAX);
    mesh_err err = store_kv_database_open(&in->base, beside, &limited, why, why_size);
    if (err == MESH_OK) {
        err = load(in);
        snprintf(why, why_size, "%s cannot be read", beside);
    }
    if (err != MESH_OK) {
        store_kv_incoming_close(&in);
        return err;
    }
    *in_p = in;
    return MESH_OK;
}

void store_kv_incoming_close(store_kv_incoming **in_p)
{
    store_kv_incoming *in = *in_p;
    if (in == NULL) {
        return;
    }
    store_kv_database_close(&in->base);
    leveldb_writebatch_destroy(in->group);
    mesh_buf_fini(&in->note);
    mesh_buf_fini(&in->last_key);
    free(in->path);
    free(in);
    *in_p = NULL;
}

static mesh_err choose_format(store_kv_incoming *in, mesh_slice rows)
{
    if (in->last_key.size > 0 || rows.size == 0) {
        return MESH_OK;
    }
    char beside[STORE_KV_PATH];
    store_kv_path_concat(beside, in->path, KV_INCOMING);
    return store_kv_format_choose(&in->base, beside);
}

mesh_err store_kv_incoming_put(store_kv_incoming *in, mesh_slice rows, mesh_slice note)
{
    mesh_slice last, key, value, rest = rows;
    if (store_kv_rows_check(rows, mesh_buf_slice(&in->last_key), &last) != MESH_OK) {
        return MESH_MALFORMED;
    }
    leveldb_writebatch_clear(in->group);
    while (store_kv_rows_next(&rest, &key, &value) == MESH_OK) {
        if (is_note(key)) {
            return MESH_MALFORMED;
        }
        leveldb_writebatch_put(in->group, (const char *)key.data, key.size, (const char *)value.data, value.size);
    }
    /* Without the note, each table has its own key range, and LevelDB moves it between levels without rewriting it. */
    if (store_omap_compare(note, mesh_buf_slice(&in->note)) != 0) {
        leveldb_writebatch_put(in->group, (const char *)note_key, sizeof note_key, (const char *)note.data, note.size);
    }
    mesh_err err = choose_format(in, rows);
    if (err == MESH_OK) {
        err = store_kv_database_write(&in->base, in->group);
    }
    if (err == MESH_OK) {
        keep(&in->note, note);
        if (rows.size > 0) {
            keep(&in->last_key, last);
        }
    }
    return err;
}

mesh_err store_kv_incoming_put_local(store_kv_incoming *in, mesh_slice key, mesh_slice value)
{
    leveldb_writebatch_clear(in->group);
    leveldb_writebatch_put(in->group, (const char *)key.data, key.size, (const char *)value.data, value.size);
    return store_kv_database_write(&in->base, in->group);
}

mesh_slice store_kv_incoming_note(const store_kv_incoming *in)
{
    return mesh_buf_slice(&in->note);
}

mesh_slice store_kv_incoming_last_key(const store_kv_incoming *in)
{
    return mesh_buf_slice(&in->last_key);
}

mesh_err store_kv_incoming_finish(store_kv_incoming **in_p, store_kv_batch *extra)
{
    store_kv_incoming *in = *in_p;
    size_t at = 0;
    store_kv_row row;
    leveldb_writebatch_clear(in->group);
    leveldb_writebatch_delete(in->group, (const char *)note_key, sizeof note_key);
    while (store_kv_batch_next(&extra->rows, &at, &row)) {
        if (row.deleted) {
            leveldb_writebatch_delete(in->group, (const char *)row.key.data, row.key.size);
        } else {
            leveldb_writebatch_put(in->group, (const char *)row.key.data, row.key.size, (const char *)row.value.data,
                                   row.value.size);
        }
    }
    mesh_buf_clear(&extra->rows);
    extra->count = 0;
    mesh_err err = store_kv_database_write(&in->base, in->group);
    char *path = mesh_strdup(in->path);
    store_kv_incoming_close(in_p);
    if (err == MESH_OK) {
        err = store_kv_mark_finished(path);
    }
    free(path);
    return err;
}
