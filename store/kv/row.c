/* Decodes stored rows. */
#include "store/kv/row.h"

#include <string.h>

void *store_row_unpack(mesh_slice value, const ProtobufCMessageDescriptor *desc, mesh_arena *arena)
{
    ProtobufCMessage *row;
    return mesh_wire_unpack_stored(desc, value, arena, &row) == MESH_OK ? row : NULL;
}

mesh_err store_row_get_bytes(store_kv *kv, const store_key *key, mesh_buf *buffer)
{
    mesh_err err = store_kv_get(kv, store_key_slice(key), buffer);
    store_work_count(store_kv_work(kv), STORE_WORK_LOOKUP, buffer->size);
    return err;
}

mesh_err store_row_get(store_kv *kv, const store_key *key, const ProtobufCMessageDescriptor *desc, mesh_arena *arena,
                       mesh_buf *buffer, void *row_p)
{
    mesh_err err = store_row_get_bytes(kv, key, buffer);
    void *row = err == MESH_OK ? store_row_unpack(mesh_buf_slice(buffer), desc, arena) : NULL;
    memcpy(row_p, &row, sizeof row);
    return err == MESH_OK && row == NULL ? MESH_CORRUPT : err;
}
