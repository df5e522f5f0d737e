/* Writes and reads ArchiveMarkRow. */
#include "store/apply/archive_mark.h"

#include "store/kv/row.h"

void store_archive_mark_apply(store_fsm *fsm, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    (void)msg;
    (void)answer;
    Store__ArchiveMarkRow row = STORE__ARCHIVE_MARK_ROW__INIT;
    store_key key;
    store_key_archive_mark(&key);
    store_rows_pack(fsm->rows, &key, &row, STORE_ROW_ONLY);
}

bool store_archive_mark_exists(store_kv *kv)
{
    store_key key;
    mesh_buf value = { 0 };
    store_key_archive_mark(&key);
    const mesh_err err = store_row_get_bytes(kv, &key, &value);
    mesh_buf_fini(&value);
    return err != MESH_NOT_FOUND;
}

uint64_t store_archive_mark_fingerprint(store_kv *kv, mesh_arena *arena)
{
    store_key key;
    mesh_buf value = { 0 };
    const Store__ArchiveMarkRow *row;
    store_key_archive_mark(&key);
    const mesh_err err = store_row_get(kv, &key, &store__archive_mark_row__descriptor, arena, &value, &row);
    mesh_buf_fini(&value);
    return err == MESH_OK ? row->fingerprint : 0;
}
