/* Dispatches notices, which are one-way updates between a chat and a user, such as read receipts. A notice for this
 * shard goes to the module that applies it. A notice for another shard goes to the outbox. */
#include "store/apply/notice_dispatch.h"

#include <string.h>

#include "mesh/base/num.h"
#include "store/apply/common/chain.h"
#include "store/apply/common/entry.h"
#include "store/apply/notice/notice.h"
#include "store/apply/notice_types.h"
#include "store/apply/user/blocks.h"

void store_notice_dispatch(store_fsm *fsm, const Mesh__Marks *marks)
{
    fsm->entry.notice_work++;
    if (!store_chain_admit(fsm, marks)) {
        return;
    }
    const store_notice_type *type = store_notice_type_of(marks);
    if (fsm->level < type->level) {
        type = &store_notice_types[marks->user[0] != '\0' ? STORE_NOTICE_CHAT_UPDATE : STORE_NOTICE_USER_UPDATE];
    }
    type->apply(fsm, marks);
}

/* Applies the queued notices whose recipient is on this shard. These stay queued, and go through the outbox:
 * - the kinds with `via_outbox`
 * - a step of a chain, because it must wait for a later Raft log entry
 * - a notice with an author, because the leader must add the tenant's policy (store/apply/user/state/block_policy.h)
 * - a notice that a user left a direct chat, if earlier entries of that chat have not reached the inbox yet */
static void apply_local(store_fsm *fsm)
{
    size_t kept = 0;
    for (size_t i = 0; i < fsm->entry.n_notices && fsm->error == MESH_OK; i++) { /* applying a notice may queue more */
        Mesh__Marks *marks = fsm->notices[i];
        if (!store_notice_type_of(marks)->via_outbox && marks->step_id == 0 && marks->author[0] == '\0' &&
            store_fsm_owns_id(fsm, marks->to) && !store_blocks_leave_is_early(fsm, marks)) {
            store_notice_dispatch(fsm, marks);
        } else {
            fsm->notices[kept++] = marks;
        }
    }
    fsm->entry.n_notices = kept;
}

void store_notice_dispatch_settle(store_fsm *fsm)
{
    if (!fsm->entry.notices_via_outbox) {
        apply_local(fsm);
    }
    for (size_t at = 0; at < fsm->entry.n_notices; at += STORE_NOTICES_PER_ITEM) {
        Mesh__Entry *entry = mesh_arena_alloc(fsm->arena, sizeof *entry);
        mesh__entry__init(entry);
        entry->n_marks = mesh_min(fsm->entry.n_notices - at, STORE_NOTICES_PER_ITEM);
        entry->marks = mesh_arena_alloc(fsm->arena, entry->n_marks * sizeof *entry->marks);
        memcpy(entry->marks, fsm->notices + at, entry->n_marks * sizeof *entry->marks);
        /* This entry belongs to no chat, but routers reject an entry without a valid ID in `chat`. Use the first
         * recipient's ID. */
        entry->chat = entry->marks[0]->to;
        entry->ts_ms = fsm->stamp;
        store_entry_enqueue(fsm, entry);
    }
    fsm->entry.n_notices = 0;
}
