/* store/apply/fsm_kinds.c: the kinds of messages that a log entry may have: which handler applies each, from which
 * level on it may be there, and whether the shard must own the slot of its key. store/apply/fsm.c asks for each
 * message, and store/core_message.c before it puts one into the log. */
#include "store/apply/fsm_kinds.h"

#include "mesh/version.h"
#include "store/apply/apply_shard.h"
#include "store/apply/apply_slot.h"
#include "store/apply/chat/apply_change.h"
#include "store/apply/chat/apply_chat.h"
#include "store/apply/chat/apply_send.h"
#include "store/apply/chat/message_retention.h"
#include "store/apply/chat/reports.h"
#include "store/apply/chat/webhook_undelivered.h"
#include "store/apply/common/retention_clock.h"
#include "store/apply/common/webhook_queue.h"
#include "store/apply/user/account.h"
#include "store/apply/user/apply_device.h"
#include "store/apply/user/apply_inbox.h"
#include "store/apply/user/apply_state.h"
#include "store/apply/user/erase.h"
#include "store/apply/user/presence.h"
#include "store/apply/user/push.h"

static store_fsm_handler *handler_of(Mesh__Msg__BodyCase kind)
{
    switch (kind) {
    case MESH__MSG__BODY_SEND:
    case MESH__MSG__BODY_SEND_MORE:
    case MESH__MSG__BODY_SEND_PAST:
    case MESH__MSG__BODY_SEND_JUDGED:
        return store_apply_send;
    case MESH__MSG__BODY_SEND_MANY:
        return store_apply_send_many;
    case MESH__MSG__BODY_CHAT_CREATE:
        return store_apply_chat_create;
    case MESH__MSG__BODY_CHAT_EDIT:
    case MESH__MSG__BODY_CHAT_EDIT_MORE:
        return store_apply_chat_edit;
    case MESH__MSG__BODY_CHANGE:
    case MESH__MSG__BODY_CHANGE_JUDGED:
        return store_apply_change;
    case MESH__MSG__BODY_READ:
        return store_apply_read;
    case MESH__MSG__BODY_APPEND:
        return store_apply_append;
    case MESH__MSG__BODY_ATTACH:
        return store_apply_attach;
    case MESH__MSG__BODY_ATTACH_ONCE:
        return store_apply_attach_once;
    case MESH__MSG__BODY_INBOX_ACK:
        return store_apply_inbox_ack;
    case MESH__MSG__BODY_PROFILE:
        return store_apply_profile;
    case MESH__MSG__BODY_REPORT:
        return store_apply_report;
    case MESH__MSG__BODY_REPORT_DONE:
        return store_apply_report_done;
    case MESH__MSG__BODY_REVOKE:
        return store_apply_revoke;
    case MESH__MSG__BODY_ERASE:
        return store_apply_erase;
    case MESH__MSG__BODY_USER_ADD:
    case MESH__MSG__BODY_USER_PUT:
        return store_apply_user_add;
    case MESH__MSG__BODY_CARD_SET:
        return store_apply_card_set;
    case MESH__MSG__BODY_SPEND:
        return store_apply_spend;
    case MESH__MSG__BODY_CODE_USE:
        return store_apply_code_use;
    case MESH__MSG__BODY_STATE_SET:
        return store_apply_state_set;
    case MESH__MSG__BODY_LAST_SEEN:
        return store_apply_last_seen;
    case MESH__MSG__BODY_PUSH_SET:
        return store_apply_push_set;
    case MESH__MSG__BODY_PUSH_FATES:
        return store_apply_push_fates;
    case MESH__MSG__BODY_HOOKS:
        return store_apply_hooks;
    case MESH__MSG__BODY_HOOK_DONE:
        return store_apply_hook_done;
    case MESH__MSG__BODY_HOOK_MISSED:
        return store_apply_hook_missed;
    case MESH__MSG__BODY_EXPIRE:
        return store_apply_expire;
    case MESH__MSG__BODY_TICK:
        return store_apply_tick;
    case MESH__MSG__BODY_GENESIS:
        return store_apply_genesis;
    case MESH__MSG__BODY_RING_SET:
        return store_apply_ring_set;
    case MESH__MSG__BODY_RING:
        return store_apply_ring;
    case MESH__MSG__BODY_OUTBOX_DONE:
        return store_apply_outbox_done;
    case MESH__MSG__BODY_SLOT_MOVE:
        return store_apply_slot_move;
    case MESH__MSG__BODY_SLOT_ROWS:
        return store_apply_slot_rows;
    case MESH__MSG__BODY_MAP_SET:
        return store_apply_map_set;
    case MESH__MSG__BODY_SLOT_GONE:
        return store_apply_slot_gone;
    case MESH__MSG__BODY_SLOT_OWED:
        return store_apply_slot_owed;
    default:
        return NULL;
    }
}

size_t store_fsm_more(const Mesh__Msg *msg)
{
    return msg->body_case == MESH__MSG__BODY_SEND_MANY && msg->send_many->n_sends > 0 ? msg->send_many->n_sends - 1 : 0;
}

static bool has_tenants(const Mesh__Hooks *hooks)
{
    size_t i = 0;
    while (i < hooks->n_hooks && hooks->hooks[i]->tenant[0] == '\0') {
        i++;
    }
    return i < hooks->n_hooks;
}

uint32_t store_fsm_level_of(const Mesh__Msg *msg)
{
    bool marks = false;
    if (msg->begin != NULL && msg->begin->apps_known) {
        return STORE_GROUP_LEVEL_APPS;
    }
    switch (msg->body_case) {
    case MESH__MSG__BODY_ATTACH_ONCE: {
        uint32_t said = msg->attach_once->level;
        return said > STORE_GROUP_LEVEL_ATTACH_ONCE ? said : STORE_GROUP_LEVEL_ATTACH_ONCE;
    }
    case MESH__MSG__BODY_SLOT_ROWS:
        return msg->slot_rows->level;
    case MESH__MSG__BODY_OUTBOX_DONE:
        return msg->outbox_done->level;
    case MESH__MSG__BODY_READ:
        marks = msg->read->marks || msg->read->seen;
        break;
    case MESH__MSG__BODY_INBOX_ACK:
        marks = msg->inbox_ack->marks || msg->inbox_ack->seen;
        break;
    case MESH__MSG__BODY_APPEND:
        marks = msg->append->entry != NULL && msg->append->entry->n_marks > 0;
        break;
    case MESH__MSG__BODY_STATE_SET:
    case MESH__MSG__BODY_LAST_SEEN:
    case MESH__MSG__BODY_SEND_MORE:
    case MESH__MSG__BODY_SEND_PAST:
    case MESH__MSG__BODY_SEND_MANY:
    case MESH__MSG__BODY_SEND_JUDGED:
    case MESH__MSG__BODY_CHAT_EDIT_MORE:
    case MESH__MSG__BODY_CHANGE:
    case MESH__MSG__BODY_CHANGE_JUDGED:
    case MESH__MSG__BODY_REPORT:
    case MESH__MSG__BODY_REPORT_DONE:
    case MESH__MSG__BODY_REVOKE:
    case MESH__MSG__BODY_ERASE:
    case MESH__MSG__BODY_USER_ADD:
    case MESH__MSG__BODY_CARD_SET:
    case MESH__MSG__BODY_SPEND:
    case MESH__MSG__BODY_CODE_USE:
    case MESH__MSG__BODY_PUSH_SET:
    case MESH__MSG__BODY_PUSH_FATES:
    case MESH__MSG__BODY_HOOK_DONE:
    case MESH__MSG__BODY_HOOK_MISSED:
    case MESH__MSG__BODY_EXPIRE:
    case MESH__MSG__BODY_TICK:
        return STORE_GROUP_LEVEL_CONVERSATION;
    case MESH__MSG__BODY_HOOKS:
        return has_tenants(msg->hooks) ? STORE_GROUP_LEVEL_APPS : STORE_GROUP_LEVEL_CONVERSATION;
    case MESH__MSG__BODY_USER_PUT:
        return STORE_GROUP_LEVEL_APPS;
    default:
        return 0;
    }
    return marks ? STORE_GROUP_LEVEL_CONVERSATION : 0;
}

/* Must this shard own the slot of the message's key? Not for an append: it has users of several slots, and its handler
 * checks each of them. */
static bool is_keyed(Mesh__Msg__BodyCase kind)
{
    switch (kind) {
    case MESH__MSG__BODY_SEND:
    case MESH__MSG__BODY_CHAT_CREATE:
    case MESH__MSG__BODY_CHAT_EDIT:
    case MESH__MSG__BODY_SEND_MORE:
    case MESH__MSG__BODY_SEND_PAST:
    case MESH__MSG__BODY_SEND_MANY:
    case MESH__MSG__BODY_SEND_JUDGED:
    case MESH__MSG__BODY_CHAT_EDIT_MORE:
    case MESH__MSG__BODY_CHANGE:
    case MESH__MSG__BODY_CHANGE_JUDGED:
    case MESH__MSG__BODY_READ:
    case MESH__MSG__BODY_ATTACH:
    case MESH__MSG__BODY_ATTACH_ONCE:
    case MESH__MSG__BODY_INBOX_ACK:
    case MESH__MSG__BODY_PROFILE:
    case MESH__MSG__BODY_REPORT:
    case MESH__MSG__BODY_REPORT_DONE:
    case MESH__MSG__BODY_REVOKE:
    case MESH__MSG__BODY_ERASE:
    case MESH__MSG__BODY_USER_ADD:
    case MESH__MSG__BODY_USER_PUT:
    case MESH__MSG__BODY_CARD_SET:
    case MESH__MSG__BODY_SPEND:
    case MESH__MSG__BODY_CODE_USE:
    case MESH__MSG__BODY_STATE_SET:
    case MESH__MSG__BODY_LAST_SEEN:
    case MESH__MSG__BODY_PUSH_SET:
    case MESH__MSG__BODY_PUSH_FATES:
    case MESH__MSG__BODY_HOOK_DONE:
    case MESH__MSG__BODY_HOOK_MISSED:
        return true;
    default:
        return false;
    }
}

store_fsm_kind store_fsm_kind_of(Mesh__Msg__BodyCase kind)
{
    return (store_fsm_kind){ handler_of(kind), is_keyed(kind) };
}
