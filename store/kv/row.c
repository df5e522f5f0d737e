/* Decodes stored rows. */
#include "store/kv/row.h"

#include <string.h>

#include "mesh/base/num.h"

void *store_row_unpack(mesh_slice value, const ProtobufCMessageDescriptor *desc, mesh_arena *arena)
{
    ProtobufCMessage *row;
    return mesh_wire_unpack_stored(desc, value, arena, &row) == MESH_OK ? row : NULL;
}

mesh_err store_row_get_bytes(store_kv *kv, const store_key *key, mesh_buf *buffer)
{
    mesh_err err = store_kv_get(kv, store_key_slice(key), buffer);
    store_work_count(store_kv_work(kv), STORE_WORK_LOOKUP, buffer->size);
    if (err == MESH_OK) {
        store_row_note_read(store_kv_work(kv), store_key_slice(key));
    }
    return err;
}

mesh_err store_row_get(store_kv *kv, const store_key *key, const ProtobufCMessageDescriptor *desc, mesh_arena *arena,
                       mesh_buf *buffer, void *row_p)
{
    mesh_err err = store_row_get_bytes(kv, key, buffer);
    void *row = err == MESH_OK ? store_row_unpack(mesh_buf_slice(buffer), desc, arena) : NULL;
    memcpy(row_p, &row, sizeof row);
    if (err == MESH_OK && row == NULL) {
        store_row_note_undecodable(store_kv_work(kv));
        return MESH_CORRUPT;
    }
    return err;
}

uint64_t store_row_put_local(store_kv *kv, const store_key *key, const void *message)
{
    mesh_buf value = { 0 };
    store_kv_batch *batch = store_kv_batch_new();
    mesh_wire_pack(message, &value);
    store_kv_batch_put(batch, store_key_slice(key), mesh_buf_slice(&value));
    const uint64_t ticket = store_kv_write(kv, batch, false);
    store_kv_batch_destroy(&batch);
    mesh_buf_fini(&value);
    return ticket;
}

void store_row_note_read(store_work *work, mesh_slice key)
{
    work->last_read.size = mesh_min(key.size, STORE_KEY_MAX);
    memcpy(work->last_read.data, key.data, work->last_read.size);
}

void store_row_note_undecodable(store_work *work)
{
    if (work->undecodable.size == 0) {
        work->undecodable = work->last_read;
    }
}

void store_row_take_bad_key(store_kv *kv, store_key *key)
{
    store_work *work = store_kv_work(kv);
    store_row_note_undecodable(work);
    *key = work->undecodable;
    work->undecodable.size = 0;
}
