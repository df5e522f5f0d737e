/* Raises a member's cleared_seq, and notifies the user's shard. */
#include "store/apply/chat/apply_clear.h"

#include "mesh/base/num.h"
#include "mesh/version.h"
#include "store/apply/channel/subscriber.h"
#include "store/apply/chat/direct_chat.h"
#include "store/apply/chat/messages/followers.h"
#include "store/apply/common/entry.h"
#include "store/apply/notice/notice.h"

static void notify_user(store_fsm *fsm, const store_chat *chat, store_member *member, bool is_former)
{
    Mesh__Marks marks = MESH__MARKS__INIT;
    marks.to = member->user;
    marks.chat = chat->id;
    marks.read_count = member->read_count;
    marks.read_ms = fsm->stamp;
    marks.cleared_seq = member->cleared_seq;
    marks.clears_history = true;
    marks.former = is_former;
    store_notice_send(fsm, &marks);
}

static bool counts_as_former(const store_fsm *fsm, const store_member *member)
{
    return fsm->level >= STORE_GROUP_LEVEL_V2 && !store_member_present(member);
}

void store_apply_clear_to(store_fsm *fsm, store_chat *chat, store_member *member, uint64_t seq)
{
    if (seq > member->cleared_seq) {
        member->cleared_seq = seq;
        store_chat_save_member(chat, member, fsm->rows);
    }
    const bool is_former = counts_as_former(fsm, member);
    notify_user(fsm, chat, member, is_former);
    /* A user who was blocking the peer has not received the deletion, so the user's shard still counts the chat. */
    if (is_former && chat->deleted && chat->kind == MESH__CHAT_KIND__CHAT_DIRECT && !member->left &&
        !store_member_entitled(member, chat->head_seq)) {
        store_direct_chat_announce_leave(fsm, chat, member);
    }
}

/* Errors: MESH_CORRUPT. */
static mesh_err raise_bound(store_fsm *fsm, store_chat *chat, store_member *member, uint64_t seq)
{
    uint64_t count;
    mesh_err err = store_entry_read_count(fsm, fsm->arena, chat, seq, &count);
    if (err != MESH_OK && err != MESH_NOT_FOUND) { /* an expired entry already counts as read */
        return err;
    }
    member->read_count = mesh_max(member->read_count, count);
    store_apply_clear_to(fsm, chat, member, seq);
    store_followers_on_clear(fsm, chat, member);
    return MESH_OK;
}

/* Returns the seq that a former member's request stands for. The client may not know where the membership ended:
 * - A subscriber who was a member before has seen later posts.
 * - After a conversion to a channel, a former member's device has deleted its entries.
 * - Leaving a direct chat adds no entry, and the chat list omits the edits and reactions after the last message. */
static uint64_t seq_of_former(store_fsm *fsm, const store_chat *chat, const store_member *member, uint64_t seq)
{
    const uint64_t end = store_member_end(member, chat->head_seq);
    if (chat->kind != MESH__CHAT_KIND__CHAT_DIRECT) {
        return chat->channel ? end : mesh_min(seq, end);
    }
    Mesh__Entry *last;
    const bool covers_last_message =
        member->left && seq < end &&
        store_entry_read_row(fsm, fsm->arena, chat->id, end, STORE_ON_COLD_SKIP, &last) == MESH_OK &&
        seq >= store_chat_timeline_seq(last, end);
    return covers_last_message ? end : seq;
}

void store_apply_clear_on_leave(store_fsm *fsm, store_chat *chat, store_member *member)
{
    if (member->cleared_seq == 0 || !counts_as_former(fsm, member)) {
        return;
    }
    const uint64_t seq = seq_of_former(fsm, chat, member, member->cleared_seq);
    if (seq > member->cleared_seq) {
        store_apply_clear_to(fsm, chat, member, seq);
    }
}

static store_member *find_member(store_fsm *fsm, const store_chat *chat, const char *user)
{
    if (!chat->deleted) {
        return store_subscriber_lookup(fsm, fsm->arena, chat, user);
    }
    if (fsm->level < STORE_GROUP_LEVEL_V2) {
        return store_subscriber_lookup_last(chat, user);
    }
    store_member *member = store_chat_member(chat, user);
    return member != NULL && store_member_is_erased(member) ? NULL : member;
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
    mesh_err err = store_chats_get(fsm->chats, clear->chat, &chat);
    store_member *member = err == MESH_OK ? find_member(fsm, chat, clear->user) : NULL;
    const bool is_former = member != NULL && counts_as_former(fsm, member);
    const uint64_t seq = is_former ? seq_of_former(fsm, chat, member, clear->seq) : clear->seq;
    const mesh_fault fault = member != NULL ? check(fsm, chat, member, seq) : FAULT_NOT_FOUND;
    if (fault == FAULT_NONE && seq > member->cleared_seq) {
        err = raise_bound(fsm, chat, member, seq);
    } else if (fault == FAULT_NONE && is_former) {
        store_apply_clear_to(fsm, chat, member, seq); /* ends a chat that was cleared below level 16 */
    }
    if (err != MESH_OK && err != MESH_NOT_FOUND) {
        store_entry_respond_corrupt(fsm, fsm->arena, answer);
    } else if (fault != FAULT_NONE) {
        store_entry_respond_fault(fsm->arena, answer, fault);
    } else {
        store_entry_respond_done(fsm->arena, answer);
    }
}
