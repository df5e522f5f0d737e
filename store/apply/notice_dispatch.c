/* Dispatches notices, which are one-way updates between a chat and a user, such as read receipts. A notice for this
 * shard goes to the module that applies it. A notice for another shard goes to the outbox. */
#include "store/apply/notice_dispatch.h"

#include <string.h>

#include "mesh/base/num.h"
#include "mesh/version.h"
#include "store/apply/admission/ban_notice.h"
#include "store/apply/channel/notices.h"
#include "store/apply/chat/apply_chat.h"
#include "store/apply/chat/delete_chat.h"
#include "store/apply/chat/erase_chat.h"
#include "store/apply/chat/former_notices.h"
#include "store/apply/chat/members/group_presence.h"
#include "store/apply/chat/members/import_author.h"
#include "store/apply/chat/messages/followers.h"
#include "store/apply/chat/receipts_chat.h"
#include "store/apply/chat/webhook_undelivered.h"
#include "store/apply/common/chain.h"
#include "store/apply/common/entry.h"
#include "store/apply/encryption/keyring.h"
#include "store/apply/notice/notice.h"
#include "store/apply/user/bans/ban_cleanup.h"
#include "store/apply/user/blocks.h"
#include "store/apply/user/erasure/forwards.h"
#include "store/apply/user/push.h"
#include "store/apply/user/receipts_user.h"

void store_notice_dispatch(store_fsm *fsm, const Mesh__Marks *marks)
{
    fsm->entry.notice_work++;
    if (!store_chain_admit(fsm, marks)) {
        return;
    }
    if (marks->purge_step > 0) {
        store_delete_chat_step(fsm, marks);
    } else if (marks->keys_drop.len > 0) {
        store_keyring_apply_notice(fsm, marks);
    } else if (marks->work > 0) {
        store_fsm_charge_step(fsm, marks->to, marks->work);
    } else if (marks->restriction != NULL && fsm->level >= STORE_GROUP_LEVEL_V1) {
        store_ban_notice_apply(fsm, marks);
    } else if (marks->forward != NULL) {
        store_forwards_apply_notice(fsm, marks);
    } else if (marks->succession) {
        store_apply_chat_succeed(fsm, marks);
    } else if (marks->former_step != NULL) {
        store_former_notices_step(fsm, marks);
    } else if (marks->converted_ms != 0) {
        store_former_notices_apply_conversion(fsm, marks);
    } else if (marks->authored) {
        store_import_author_apply_notice(fsm, marks);
    } else if (marks->thread_request != NULL) {
        store_followers_apply_notice(fsm, marks);
    } else if (marks->undelivered_seq != 0) {
        store_webhook_undelivered_apply_notice(fsm, marks);
    } else if (marks->wants_notice && fsm->level >= STORE_GROUP_LEVEL_V1_5) {
        store_notices_resume(fsm, marks);
    } else if (marks->claim != NULL) {
        store_push_apply_claim(fsm, marks);
    } else if (marks->peers != NULL) {
        store_group_presence_apply_notice(fsm, marks);
    } else if (marks->cleanup != NULL && marks->erasing == NULL) {
        store_ban_cleanup_step(fsm, marks);
    } else if (marks->erasing != NULL) {
        store_erase_chat_apply_notice(fsm, marks);
    } else if (marks->user[0] != '\0' && marks->recount_seq > 0 && fsm->level >= STORE_GROUP_LEVEL_OPERATIONS) {
        store_receipts_chat_recount(fsm, marks);
    } else if (marks->user[0] != '\0') {
        store_receipts_chat_apply(fsm, marks);
        store_notices_from_user(fsm, marks);
        if (marks->banned) {
            store_webhook_undelivered_withdraw(fsm, marks->to, marks->user);
        }
    } else {
        store_receipts_user_apply(fsm, marks);
    }
}

/* Returns true if the notice belongs to a chain (store/apply/common/chain.h). Below level 13, no step has an ID. */
static bool is_chained(const Mesh__Marks *marks)
{
    return marks->step_id != 0 || marks->sweep != NULL || marks->erasing != NULL || marks->purge_step != 0 ||
           marks->keys_drop.len > 0;
}

/* Applies the queued notices whose recipient is on this shard. The following kinds stay queued and go through the
 * outbox, even for a recipient on this shard:
 * - a notice of a chain, because the next step must wait for a later Raft log entry
 * - a notice that a user left a direct chat, if earlier entries of that chat have not reached the inbox yet
 * - a notice about a channel, a thread, or being blocked or unblocked, because it must pass through the user's router
 * - a notice with an author, because the leader must add the tenant's policy (store/apply/user/state/block_policy.h)
 */
static void apply_local(store_fsm *fsm)
{
    size_t kept = 0;
    for (size_t i = 0; i < fsm->entry.n_notices && fsm->error == MESH_OK; i++) { /* applying a notice may queue more */
        Mesh__Marks *marks = fsm->notices[i];
        if (!is_chained(marks) && marks->person[0] == '\0' && marks->channel_notice == NULL &&
            marks->thread_state == NULL && marks->author[0] == '\0' && store_fsm_owns_id(fsm, marks->to) &&
            !store_blocks_leave_is_early(fsm, marks)) {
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
