/* Checks a write against the bans, mutes and locks of its chat. */
#include "store/apply/admission/restrictions.h"

#include "store/apply/access/bans.h"
#include "store/apply/admission/apply_ban.h"
#include "store/apply/admission/invites.h"
#include "store/apply/channel/subscriber.h"
#include "store/apply/chat/direct_chat.h"
#include "store/apply/cold/cold_ids.h"
#include "store/apply/common/entry.h"
#include "store/apply/retention/retention_rules.h"

typedef struct request {
    bool restricted; /* a ban or mute can forbid the request */
    const char *chat, *user;
    const char *client_msg_id; /* NULL if retries are not exempt */
} request;

static bool adds_or_renames(const Mesh__ChatEdit *edit)
{
    return edit->op == MESH__EDIT_OP__EDIT_ADD || edit->op == MESH__EDIT_OP__EDIT_RENAME ||
           edit->op == MESH__EDIT_OP__EDIT_PICTURE;
}

static request request_of(const Mesh__Msg *msg)
{
    switch (msg->body_case) {
    case MESH__MSG__BODY_CHAT_EDIT:
    case MESH__MSG__BODY_CHAT_EDIT_MORE:
        return (request){ adds_or_renames(msg->chat_edit), msg->chat_edit->chat, msg->chat_edit->user,
                          msg->chat_edit->client_msg_id };
    case MESH__MSG__BODY_CHANGE:
    case MESH__MSG__BODY_CHANGE_JUDGED:
        return (request){ msg->change->op == MESH__CHANGE_OP__CHANGE_PIN, msg->change->chat, msg->change->user,
                          msg->change->client_msg_id };
    case MESH__MSG__BODY_INVITE_SET:
        return (request){ !msg->invite_set->off, msg->invite_set->chat, msg->invite_set->user, NULL };
    case MESH__MSG__BODY_CHAT_JOIN:
        return (request){ msg->chat_join->invite_hash.len > 0, msg->chat_join->chat, msg->chat_join->user, NULL };
    case MESH__MSG__BODY_BAN_SET:
        return (request){ true, msg->ban_set->chat, msg->ban_set->user, msg->ban_set->client_msg_id };
    case MESH__MSG__BODY_CHAT_DELETE:
        return (request){ false, msg->chat_delete->chat, msg->chat_delete->user, NULL };
    default:
        return (request){ .restricted = false };
    }
}

/* Returns true if the handler will only repeat an earlier response, or report a conflict. */
static bool is_retry(store_fsm *fsm, mesh_arena *arena, const store_chat *chat, request r)
{
    store_key key;
    if (r.client_msg_id == NULL) {
        return false;
    }
    store_key_dedupe(&key, chat->slot, chat->id, r.user, r.client_msg_id);
    const Store__DedupeRow *row = store_row_load(fsm, &key, &store__dedupe_row__descriptor, arena);
    return row != NULL ? !store_retention_rules_is_expired(fsm, chat->id, row->seq)
                       : store_cold_ids_find(fsm, chat->id, r.user, r.client_msg_id).seq != 0;
}

static uint32_t lock_of_edit(const Mesh__ChatEdit *edit)
{
    const Mesh__Rules *rules = edit->rules;
    switch (edit->op) {
    case MESH__EDIT_OP__EDIT_RENAME:
        return edit->metadata[0] != '\0' || edit->metadata_patch[0] != '\0' ? MESH_LOCK_METADATA : 0;
    case MESH__EDIT_OP__EDIT_LEAVE:
    case MESH__EDIT_OP__EDIT_DECLINE:
        return MESH_LOCK_LEAVING;
    case MESH__EDIT_OP__EDIT_RULES:
        return rules != NULL && (rules->keep_days != 0 || rules->disappear_s != 0 || rules->no_disappear)
                   ? MESH_LOCK_DELETING
                   : 0;
    default:
        return 0;
    }
}

/* Returns the mesh_lock that forbids the request, or 0 if there is none. */
static uint32_t lock_of(const Mesh__Msg *msg)
{
    switch (msg->body_case) {
    case MESH__MSG__BODY_CHAT_EDIT:
    case MESH__MSG__BODY_CHAT_EDIT_MORE:
        return lock_of_edit(msg->chat_edit);
    case MESH__MSG__BODY_CHANGE:
    case MESH__MSG__BODY_CHANGE_JUDGED:
        return msg->change->op == MESH__CHANGE_OP__CHANGE_EDIT     ? MESH_LOCK_EDITING
               : msg->change->op == MESH__CHANGE_OP__CHANGE_DELETE ? MESH_LOCK_DELETING
                                                                   : 0;
    case MESH__MSG__BODY_BAN_SET:
        return msg->ban_set->delete_messages ? MESH_LOCK_DELETING : 0;
    case MESH__MSG__BODY_CHAT_DELETE:
        return MESH_LOCK_DELETING;
    default:
        return 0;
    }
}

static bool is_locked(store_fsm *fsm, mesh_arena *arena, request r, uint32_t lock)
{
    store_chat *chat;
    if (lock == 0 || fsm->message.api_key != NULL || store_chats_get(fsm->chats, r.chat, &chat) != MESH_OK ||
        (chat->locks & lock) == 0) {
        return false;
    }
    /* A user who blocks the peer of a direct chat is not present, but could still leave. */
    const store_member *by = store_subscriber_lookup(fsm, arena, chat, r.user);
    if (by == NULL || !store_direct_chat_is_listed(chat, by)) {
        return false; /* the handler rejects the request without revealing the locks */
    }
    /* The handler of a decline does not look for an earlier request with its client_msg_id. */
    return (lock == MESH_LOCK_LEAVING && !by->left) || !is_retry(fsm, arena, chat, r);
}

static bool allow(store_fsm *fsm, mesh_arena *arena, const Mesh__Msg *msg, request r, uint64_t now_ms,
                  Mesh__Msg *answer)
{
    store_chat *chat;
    if (is_locked(fsm, arena, r, lock_of(msg))) {
        store_entry_respond_detail(arena, answer, FAULT_DENIED, FAULT_DETAIL_LOCKED);
        return false;
    }
    if (!r.restricted || store_chats_get(fsm->chats, r.chat, &chat) != MESH_OK || chat->n_bans == 0 ||
        is_retry(fsm, arena, chat, r)) {
        return true;
    }
    const store_member *by = store_subscriber_lookup_requester(fsm, arena, chat, r.user);
    bool present = by != NULL && store_member_present(by);
    if (msg->body_case == MESH__MSG__BODY_CHAT_JOIN) {
        return present || store_invites_allow_creator(fsm, arena, chat, msg->chat_join->invite_hash, now_ms, answer);
    }
    if (!present) {
        return true; /* the handler rejects the request without revealing the chat or its bans */
    }
    if (msg->body_case != MESH__MSG__BODY_BAN_SET) {
        return store_bans_allow_write(fsm, arena, chat, r.user, now_ms, answer);
    }
    const Mesh__BanSet *set = msg->ban_set;
    return set->ban_id[0] != '\0' || /* such a request changes no ban */
           store_apply_ban_allow_change(arena, chat, by, store_bans_current(fsm, chat, set->ban->user, now_ms), answer);
}

bool store_restrictions_allow(store_fsm *fsm, mesh_arena *arena, const Mesh__Msg *msg, uint64_t now_ms,
                              Mesh__Msg *answer)
{
    const request r = request_of(msg);
    if (allow(fsm, arena, msg, r, now_ms, answer)) {
        return true;
    }
    if (r.client_msg_id != NULL) { /* the request waits for a recall if that may prove it to be a retry */
        (void)store_entry_dedupe_exists(fsm, r.chat, r.user, r.client_msg_id);
    }
    return false;
}
