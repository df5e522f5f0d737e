/* The chunks are kept in a ring. While a task runs, it owns the `cursor` and the ring's free slots, and the event loop
 * uses only the chunks up to `ready`. */
#include "store/replica/chunk_reader.h"

#include <stdlib.h>

#include "mesh/base/alloc.h"
#include "mesh/base/num.h"
#include "store/kv/key.h"
#include "store/kv/kv_rows.h"
#include "store/replica/transfer_format.h"

#define TASK_CHUNKS 4 /* the most chunks that one task reads; none of them can be sent before it ends */

typedef struct slot {
    Mesh__StateChunk chunk; /* points into the other fields */
    mesh_buf rows;
    uint8_t sum[STORE_TRANSFER_SUM];
} slot;

typedef struct cursor {
    uint64_t chunk; /* the latest chunk that was read */
    uint64_t until; /* the task stops after this chunk */
    uint64_t index; /* the snapshot's applied index */
    mesh_buf key;   /* the next chunk starts after this key */
    bool at_end;
    mesh_err error;
    uint8_t digest[STORE_TRANSFER_SUM];
} cursor;

struct store_chunk_reader {
    store_kv_view *view;
    uint64_t session, wanted;
    bool has_task;  /* a task was started, and its result has not been collected */
    uint64_t ready; /* the latest chunk that was collected */
    cursor cursor;
    slot ring[STORE_TRANSFER_WINDOW];
};

store_chunk_reader *store_chunk_reader_new(store_kv *kv, uint64_t session, uint64_t wanted)
{
    /* Rows whose key starts with 0x00 are local to this replica. */
    static const uint8_t before_tables[2] = { 0, 0xff };
    store_chunk_reader *reader = mesh_alloc(sizeof *reader);
    reader->view = store_kv_view_begin(kv, false);
    reader->session = session;
    reader->wanted = wanted;
    mesh_buf_put(&reader->cursor.key, before_tables, sizeof before_tables);
    return reader;
}

void store_chunk_reader_destroy(store_chunk_reader **reader_p)
{
    store_chunk_reader *reader = *reader_p;
    if (reader == NULL) {
        return;
    }
    store_kv_view_destroy(&reader->view);
    for (size_t i = 0; i < STORE_TRANSFER_WINDOW; i++) {
        mesh_buf_fini(&reader->ring[i].rows);
    }
    mesh_buf_fini(&reader->cursor.key);
    free(reader);
    *reader_p = NULL;
}

/* ---- on the task's thread ---- */

/* Appends the row with the applied index, which opens the first chunk. It is absent if nothing was ever applied. */
static mesh_err read_applied(store_chunk_reader *reader, mesh_buf *rows)
{
    store_key key;
    mesh_buf value = { 0 };
    store_key_applied(&key);
    mesh_err err = store_kv_view_get(reader->view, store_key_slice(&key), &value);
    if (err == MESH_OK) {
        store_kv_rows_put(rows, store_key_slice(&key), mesh_buf_slice(&value));
        err = store_transfer_applied(mesh_buf_slice(&value), &reader->cursor.index);
    }
    mesh_buf_fini(&value);
    if (err != MESH_OK && err != MESH_NOT_FOUND) {
        return err;
    }
    return reader->cursor.index < reader->wanted ? MESH_NOT_FOUND : MESH_OK;
}

static mesh_err read_rows(store_chunk_reader *reader, mesh_buf *rows)
{
    cursor *c = &reader->cursor;
    mesh_buf_clear(rows);
    mesh_err err = c->chunk == 0 ? read_applied(reader, rows) : MESH_OK;
    if (err == MESH_OK) {
        err = store_kv_view_read(reader->view, mesh_buf_slice(&c->key), STORE_TRANSFER_CHUNK - rows->size, rows,
                                 &c->at_end);
    }
    if (err != MESH_OK) {
        return err;
    }
    mesh_slice rest = mesh_buf_slice(rows), key, value, last = { NULL, 0 };
    while (store_kv_rows_next(&rest, &key, &value) == MESH_OK) {
        last = key;
    }
    if (last.size > 0 && last.data[0] != 0) {
        mesh_buf_clear(&c->key);
        mesh_buf_put(&c->key, last.data, last.size);
    }
    return rows->size > STORE_TRANSFER_ROWS_MAX ? MESH_TOO_BIG : MESH_OK;
}

/* Makes the slot's rows the next chunk. */
static void seal(store_chunk_reader *reader, slot *s)
{
    cursor *c = &reader->cursor;
    mesh__state_chunk__init(&s->chunk);
    s->chunk.session = reader->session;
    s->chunk.chunk = ++c->chunk;
    s->chunk.index = c->index;
    s->chunk.rows = (ProtobufCBinaryData){ s->rows.size, s->rows.data };
    s->chunk.last = c->at_end;
    store_transfer_sum(&s->chunk, s->sum);
    store_transfer_chain(c->digest, s->sum);
    s->chunk.sum = (ProtobufCBinaryData){ sizeof s->sum, s->sum };
    if (c->at_end) {
        s->chunk.digest = (ProtobufCBinaryData){ sizeof c->digest, c->digest };
    }
}

static bool can_read(const cursor *c)
{
    return c->error == MESH_OK && !c->at_end && c->chunk < c->until;
}

static void read_chunks(store_kv_view *view, void *arg)
{
    store_chunk_reader *reader = arg;
    cursor *c = &reader->cursor;
    (void)view;
    while (can_read(c)) {
        slot *s = &reader->ring[(c->chunk + 1) % STORE_TRANSFER_WINDOW];
        c->error = read_rows(reader, &s->rows);
        if (c->error == MESH_OK) {
            seal(reader, s);
        }
    }
}

/* ---- on the event loop ---- */

bool store_chunk_reader_is_busy(store_chunk_reader *reader)
{
    return reader->has_task && !store_kv_view_is_idle(reader->view);
}

mesh_err store_chunk_reader_turn(store_chunk_reader *reader, uint64_t first)
{
    cursor *c = &reader->cursor;
    while (store_kv_view_is_idle(reader->view)) {
        reader->has_task = false;
        reader->ready = c->chunk;
        c->until = mesh_min(c->chunk + TASK_CHUNKS, first + STORE_TRANSFER_WINDOW - 1);
        if (!can_read(c)) {
            return c->error;
        }
        reader->has_task = true;
        store_kv_view_run(reader->view, read_chunks, reader);
    }
    return MESH_OK;
}

const Mesh__StateChunk *store_chunk_reader_get(const store_chunk_reader *reader, uint64_t number)
{
    return number <= reader->ready ? &reader->ring[number % STORE_TRANSFER_WINDOW].chunk : NULL;
}
