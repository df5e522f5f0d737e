/* Compares the message IDs and the account that a request names with the stored ones. */
#include "store/apply/identity.h"

#include <string.h>

#include "store/apply/common/entry.h"
#include "store/apply/user/account.h"
#include "store/apply/user/guest_mark.h"

/* Errors: MESH_NOT_FOUND if the entry is another one, does not exist yet or is cold; MESH_CORRUPT. */
static mesh_err match_entry(store_fsm *fsm, mesh_arena *arena, const Mesh__EntryId *target)
{
    store_chat *chat;
    Mesh__Entry *entry;
    mesh_err err =
        mesh_qid_chat_valid(target->chat) ? store_chats_get(fsm->chats, target->chat, &chat) : MESH_NOT_FOUND;
    if (err != MESH_OK || (target->seq == chat->head_seq && target->id == chat->head_id)) {
        return err;
    }
    if (target->seq > chat->head_seq) {
        return MESH_NOT_FOUND;
    }
    err = store_entry_read_row(fsm, arena, target->chat, target->seq, STORE_ON_COLD_FAIL, &entry);
    if (err == MESH_NOT_FOUND && !store_cold_miss_is_pending(fsm)) {
        /* The entry has expired, or went with its chat. The request cannot change it, but may be a retry that the
         * handler must acknowledge. */
        return MESH_OK;
    }
    return err == MESH_OK && entry->id != target->id ? MESH_NOT_FOUND : err;
}

/* Returns false, and sets `answer`, if the token is for another account, or has more rights than its account has now.
 */
static bool match_account(store_fsm *fsm, mesh_arena *arena, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    const bool attaches = msg->body_case == MESH__MSG__BODY_ATTACH;
    const char *id = attaches ? msg->attach->user : msg->blocks->user;
    const Mesh__Token *token = attaches ? msg->attach->token : msg->blocks->token;
    store_user *user;
    uint64_t account;
    if (token == NULL || token->account == 0) {
        return true;
    }
    if (store_account_identity(fsm, arena, id, &account) != MESH_OK ||
        store_users_get(fsm->users, id, &user) != MESH_OK) {
        store_entry_respond_corrupt(fsm, arena, answer);
        return false;
    }
    if (account != token->account || store_guest_mark_ends_token(user, token, msg->guest)) {
        store_account_refuse_token(arena, user, attaches ? msg->attach->device : NULL, token, answer);
        return false;
    }
    return true;
}

bool store_identity_check(store_fsm *fsm, mesh_arena *arena, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    const bool has_token = msg->body_case == MESH__MSG__BODY_ATTACH || msg->body_case == MESH__MSG__BODY_BLOCKS;
    if (has_token && !match_account(fsm, arena, msg, answer)) {
        return false;
    }
    mesh_err err = MESH_OK;
    for (size_t i = 0; i < msg->n_targets && err == MESH_OK; i++) {
        err = strcmp(msg->targets[i]->chat, msg->key) == 0 ? match_entry(fsm, arena, msg->targets[i]) : MESH_OK;
    }
    if (err == MESH_NOT_FOUND) {
        store_entry_respond_detail(arena, answer, FAULT_NOT_FOUND, FAULT_DETAIL_TARGET);
    } else if (err != MESH_OK) {
        store_entry_respond_corrupt(fsm, arena, answer);
    }
    return err == MESH_OK;
}

bool store_identity_allows_logging(store_fsm *fsm, mesh_arena *arena, const Mesh__Msg *msg)
{
    Mesh__Msg unused = MESH__MSG__INIT;
    if (msg->n_targets == 0 && msg->body_case != MESH__MSG__BODY_ATTACH) {
        return true;
    }
    store_cold_miss_clear(fsm);
    fsm->message.cold_readable = true;
    bool matches = store_identity_check(fsm, arena, msg, &unused);
    fsm->message.cold_readable = false;
    store_cold_miss_clear(fsm);
    store_fsm_evict(fsm);
    return matches;
}
