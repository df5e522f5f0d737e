/* Stores and resumes the jobs that wait for a recall. */
#include "store/apply/chat/messages/cold_jobs.h"

#include "store/apply/cold/cold_block.h"
#include "store/apply/common/chain.h"
#include "store/apply/notice/notice.h"

void store_cold_jobs_add(store_fsm *fsm, const store_chat *chat, uint64_t first_seq, const Mesh__Marks *step)
{
    Store__ColdJobRow row = STORE__COLD_JOB_ROW__INIT;
    uint8_t hash[STORE_COLD_HASH_SIZE] = { 0 };
    row.chat = chat->id;
    row.first_seq = first_seq;
    if (step != NULL) {
        mesh_buf_clear(&fsm->scratch);
        mesh_wire_pack(step, &fsm->scratch);
        row.marks = (ProtobufCBinaryData){ fsm->scratch.size, fsm->scratch.data };
        store_cold_block_hash(mesh_buf_slice(&fsm->scratch), hash); /* a step that is delivered twice has one row */
    }
    store_key key;
    store_key_cold_job(&key, chat->slot, chat->id, first_seq, mesh_get_u64be(hash));
    store_rows_pack(fsm->rows, &key, &row, STORE_ROW_ENTRY);
    fsm->entry.cold_job_added = true;
}

static void resume(store_fsm *fsm, const Store__ColdJobRow *row)
{
    if (row->marks.len == 0) {
        fsm->cold_expiries++;
        return;
    }
    const mesh_slice packed = { row->marks.data, row->marks.len };
    const Mesh__Marks *step = store_row_unpack(packed, &mesh__marks__descriptor, fsm->arena);
    if (step != NULL) {
        store_chain_queue(fsm, step);
    } else {
        fsm->error = MESH_CORRUPT;
    }
}

void store_cold_jobs_resume(store_fsm *fsm, const char *chat, uint64_t first_seq)
{
    store_key key;
    store_key_cold_job(&key, mesh_id_slot(fsm->hash_key, chat), chat, first_seq, 0);
    store_scan scan = store_scan_numbered(fsm->kv, &key);
    while (store_scan_next(&scan) && !store_notice_budget_spent(fsm)) {
        store_key_from(&key, scan.key);
        /* Read the row again, because the scan does not see whether this log entry has already removed it. */
        const Store__ColdJobRow *row = store_row_load(fsm, &key, &store__cold_job_row__descriptor, fsm->arena);
        if (row != NULL) {
            resume(fsm, row);
            store_rows_remove(fsm->rows, &key);
        }
    }
    store_fsm_close_scan(fsm, &scan);
}
