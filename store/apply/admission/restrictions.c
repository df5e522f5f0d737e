/* Checks a write against the bans and mutes of its chat. */
#include "store/apply/admission/restrictions.h"

#include "mesh/version.h"
#include "store/apply/admission/apply_ban.h"
#include "store/apply/admission/invites.h"
#include "store/apply/channel/subscriber.h"
#include "store/apply/chat/reports.h"
#include "store/apply/cold/cold_ids.h"
#include "store/apply/common/bans.h"
#include "store/apply/common/entry.h"
#include "store/apply/common/retention_rules.h"
#include "store/apply/model/admin.h"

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

bool store_restrictions_allow(store_fsm *fsm, mesh_arena *arena, const Mesh__Msg *msg, uint64_t now_ms,
                              Mesh__Msg *answer)
{
    store_chat *chat;
    request r = request_of(msg);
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
    return msg->body_case == MESH__MSG__BODY_BAN_SET
               ? store_apply_ban_allow_change(arena, chat, by,
                                              store_bans_current(fsm, chat, msg->ban_set->ban->user, now_ms), answer)
               : store_bans_allow_write(fsm, arena, chat, r.user, now_ms, answer);
}

bool store_restrictions_allow_logging(store_fsm *fsm, mesh_arena *arena, const Mesh__Msg *msg, uint64_t now_ms,
                                      Mesh__Msg *answer)
{
    if (fsm->level >= STORE_GROUP_LEVEL_V1 || !store_fsm_owns_id(fsm, msg->key)) {
        return true;
    }
    store_admin_begin(fsm, msg);
    bool allowed = msg->body_case == MESH__MSG__BODY_REPORT
                       ? store_reports_allow_logging(fsm, arena, msg->report, now_ms, answer)
                       : store_restrictions_allow(fsm, arena, msg, now_ms, answer);
    fsm->api_key = NULL;
    store_fsm_evict(fsm);
    return allowed;
}
