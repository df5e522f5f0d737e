/* Sends notices, the one-way updates between chats and users (see notice.h). Queued notices move to the outbox at the
 * end of the Raft log entry (store/apply/notice_dispatch.c), and are delivered like messages. */
#include "store/apply/notice/notice.h"

#include "mesh/base/array.h"
#include "store/apply/model/metrics.h"
#include "store/kv/row.h"

bool store_notice_budget_spent(const store_fsm *fsm)
{
    return fsm->entry.notice_work >= STORE_NOTICE_WORK || fsm->entry.notice_bytes >= STORE_NOTICE_BYTES;
}

void store_notice_count_row(store_fsm *fsm, size_t bytes)
{
    fsm->entry.notice_work += STORE_WORK_LOOKUP + bytes / STORE_WORK_BYTES;
}

void store_notice_send(store_fsm *fsm, const Mesh__Marks *marks)
{
    if (fsm->error == MESH_OK && store_fsm_owns_id(fsm, marks->to) && !fsm->entry.notices_via_outbox) {
        fsm->apply_notice(fsm, marks);
    } else if (fsm->error == MESH_OK) {
        store_notice_enqueue(fsm, marks);
    }
}

void store_notice_enqueue(store_fsm *fsm, const Mesh__Marks *marks)
{
    /* A round trip through the codec copies every field, whatever it points to. */
    const size_t size = mesh_wire_size(marks);
    uint8_t *packed = mesh_arena_alloc_uninit(fsm->arena, size);
    mesh_wire_pack_to(marks, packed, size);
    Mesh__Marks *copy = store_row_unpack((mesh_slice){ packed, size }, &mesh__marks__descriptor, fsm->arena);
    if (copy == NULL) { /* an ID from a damaged key is not valid UTF-8 */
        fsm->error = MESH_CORRUPT;
        return;
    }
    MESH_ARRAY_GROW(fsm->notices, fsm->entry.n_notices, fsm->cap_notices, 64);
    fsm->notices[fsm->entry.n_notices++] = copy;
    fsm->entry.notice_bytes += size;
    store_fsm_expect_work(fsm, STORE_WORK_NOTICE);
    mesh_stats_add(fsm->stats, STORE_M_MARKS_OWED, 1);
}
