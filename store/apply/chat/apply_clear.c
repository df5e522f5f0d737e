/* Raises a member's cleared_seq, and notifies the user's shard. */
#include "store/apply/chat/apply_clear.h"

#include "mesh/base/num.h"
#include "store/apply/channel/subscriber.h"
#include "store/apply/chat/followers.h"
#include "store/apply/common/entry.h"
#include "store/apply/common/notice.h"

/* Errors: MESH_CORRUPT. */
static mesh_err raise_bound(store_fsm *fsm, store_chat *chat, store_member *member, uint64_t seq)
{
    uint64_t count;
    mesh_err err = store_entry_read_count(fsm, fsm->arena, chat, seq, &count);
    if (err != MESH_OK && err != MESH_NOT_FOUND) { /* an expired entry already counts as read */
        return err;
    }
    member->cleared_seq = seq;
    member->read_count = mesh_max(member->read_count, count);
    store_chat_save_member(chat, member, fsm->rows);

    Mesh__Marks marks = MESH__MARKS__INIT;
    marks.to = member->user;
    marks.chat = chat->id;
    marks.read_count = member->read_count;
    marks.read_ms = fsm->stamp;
    marks.cleared_seq = seq;
    marks.clears_history = true;
    store_notice_send(fsm, &marks);
    store_followers_on_clear(fsm, chat, member);
    return MESH_OK;
}

static mesh_fault check(const store_fsm *fsm, const store_chat *chat, const store_member *member, uint64_t seq)
{
    if (member->subscriber) {
        return FAULT_DENIED;
    }
    if (seq > store_member_end(member, chat->head_seq)) {
        return FAULT_INVALID;
    }
    return store_notice_budget_spent(fsm) ? FAULT_BUSY : FAULT_NONE;
}

void store_apply_clear(store_fsm *fsm, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    const Mesh__ChatClear *clear = msg->chat_clear;
    store_chat *chat;
    store_member *member = NULL;
    mesh_err err = store_chats_get(fsm->chats, clear->chat, &chat);
    if (err == MESH_OK) {
        member = chat->deleted ? store_subscriber_lookup_last(chat, clear->user)
                               : store_subscriber_lookup(fsm, fsm->arena, chat, clear->user);
    }
    const mesh_fault fault = member != NULL ? check(fsm, chat, member, clear->seq) : FAULT_NOT_FOUND;
    if (fault == FAULT_NONE && clear->seq > member->cleared_seq) {
        err = raise_bound(fsm, chat, member, clear->seq);
    }
    if (err != MESH_OK && err != MESH_NOT_FOUND) {
        store_entry_respond_corrupt(fsm, fsm->arena, answer);
    } else if (fault != FAULT_NONE) {
        store_entry_respond_fault(fsm->arena, answer, fault);
    } else {
        store_entry_respond_done(fsm->arena, answer);
    }
}
