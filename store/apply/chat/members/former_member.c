/* Keeps responses from revealing later chat activity to former members. store/core/core_message.c calls
 * store_former_member_rejects before a write is logged, and store/apply/fsm.c calls store_former_member_limit_ack after
 * it is applied. */
#include "store/apply/chat/members/former_member.h"

#include <string.h>

#include "mesh/base/num.h"
#include "store/apply/channel/subscriber.h"
#include "store/apply/common/entry.h"

static bool is_change(const Mesh__Msg *msg)
{
    return msg->body_case == MESH__MSG__BODY_CHANGE || msg->body_case == MESH__MSG__BODY_CHANGE_JUDGED;
}

bool store_former_member_rejects(store_fsm *fsm, const Mesh__Msg *msg)
{
    store_chat *chat;
    if (!is_change(msg) || msg->change->op != MESH__CHANGE_OP__CHANGE_HIDE ||
        store_chats_get(fsm->chats, msg->change->chat, &chat) != MESH_OK) {
        return false;
    }
    const store_member *member = store_chat_member(chat, msg->change->user);
    bool rejects =
        member != NULL && !store_member_present(member) && msg->change->seq > store_member_end(member, chat->head_seq);
    store_fsm_evict(fsm);
    return rejects;
}

/* Returns the requesting user if the ack of this request could reveal the chat's last entry to a former member, and
 * NULL otherwise. That is the case for request types that can succeed without creating a chat entry, because the ack
 * then describes the last entry. */
static const char *user_of(const Mesh__Msg *msg)
{
    if (msg->body_case == MESH__MSG__BODY_CHAT_EDIT || msg->body_case == MESH__MSG__BODY_CHAT_EDIT_MORE) {
        return msg->chat_edit->user;
    }
    if (msg->body_case == MESH__MSG__BODY_CHAT_CREATE) {
        return msg->chat_create->user;
    }
    return is_change(msg) ? msg->change->user : NULL;
}

/* Returns true if the ack describes the entry that an earlier attempt of this request created. */
static bool acks_own_entry(store_fsm *fsm, const store_chat *chat, const char *user, const Mesh__Sent *sent)
{
    Mesh__Entry *entry;
    return sent->seq > chat->expired_seq &&
           store_entry_read_row(fsm, fsm->arena, chat->id, sent->seq, STORE_ON_COLD_FAIL, &entry) == MESH_OK &&
           strcmp(entry->sender, user) == 0 && strcmp(entry->client_msg_id, sent->client_msg_id) == 0;
}

void store_former_member_limit_ack(store_fsm *fsm, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    store_chat *chat;
    Mesh__Entry *entry;
    const char *user = answer->body_case == MESH__MSG__BODY_SENT && answer->sent->dup ? user_of(msg) : NULL;
    if (user == NULL || store_chats_get(fsm->chats, answer->sent->chat, &chat) != MESH_OK) {
        return;
    }
    Mesh__Sent *sent = answer->sent;
    const store_member *member = store_subscriber_lookup_requester(fsm, fsm->arena, chat, user);
    uint64_t end = member != NULL ? store_member_end(member, sent->seq) : 0;
    /* Leave the ack unchanged if the user was still a member at sent->seq, or created that entry. A former subscriber
     * has no member record, so `end` is 0 and only acks_own_entry can recognize their retry. */
    if (end >= sent->seq || acks_own_entry(fsm, chat, user, sent)) {
        return;
    }
    bool found = end > chat->expired_seq &&
                 store_entry_read_row(fsm, fsm->arena, chat->id, end, STORE_ON_COLD_FAIL, &entry) == MESH_OK;
    sent->seq = mesh_max(end, 1); /* every chat has an entry 1, and clients expect a seq */
    sent->id = found ? entry->id : 0;
    sent->ts_ms = found ? entry->ts_ms : 0;
}
