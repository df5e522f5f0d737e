/* Applies BackupDone. */
#include "store/apply/last_backup.h"

#include "mesh/base/num.h"
#include "store/apply/common/entry.h"
#include "store/kv/row.h"

/* The time may decrease. Otherwise, one backup under a wrong clock would hide all later failures. */
void store_last_backup_apply(store_fsm *fsm, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    store_key key;
    Store__BackupRow row = STORE__BACKUP_ROW__INIT;
    row.started_ms = fsm->stamp - mesh_min(msg->backup_done->age_ms, fsm->stamp);
    store_key_last_backup(&key);
    store_rows_pack(fsm->rows, &key, &row, STORE_ROW_ENTRY);
    store_entry_respond_done(fsm->arena, answer);
}

uint64_t store_last_backup_read(store_kv *kv)
{
    store_key key;
    mesh_buf value = { 0 };
    const Store__BackupRow *row;
    mesh_arena *arena = mesh_arena_new();
    store_key_last_backup(&key);
    mesh_err err = store_row_get(kv, &key, &store__backup_row__descriptor, arena, &value, &row);
    const uint64_t started_ms = err == MESH_OK ? row->started_ms : 0;
    mesh_arena_destroy(&arena);
    mesh_buf_fini(&value);
    return started_ms;
}
