/* Serves card_ask: a user's public profile.
 *
 * A guest may read it only if the user is in one of the guest's latest groups or direct chats. The edge first asks the
 * guest's shard for those chats, and then passes them to the other user's shard. Both shards read only their user's own
 * rows, so the cost does not depend on the number of shards. The edge tries a few chats before it asks for all. */
#include <string.h>

#include "store/apply/common/entry.h"
#include "store/apply/read/read.h"
#include "store/apply/user/account.h"
#include "store/apply/user/large_avatar.h"

#define LATEST_SCAN 1000 /* maximum chats to examine, including channels and chats that the guest has left */

/* Sets *is_in_p if the user is a member of the chat, and not just a subscriber. A user who has left a direct chat still
 * counts, because the peer must not learn of that. */
static mesh_err is_member(store_fsm *fsm, mesh_arena *arena, const store_user *user, const char *chat, bool *is_in_p)
{
    Store__UserChatRow row;
    store_key key;
    store_key_user_chat(&key, user->slot, user->id, chat);
    mesh_err err = store_entry_user_chat(fsm, arena, &key, false, &row);
    *is_in_p = err == MESH_OK && row.last_seq > 0 && !store_entry_user_is_subscriber(&row) &&
               (row.standing != STORE_STANDING_LEFT || mesh_id_is_direct(chat));
    return err;
}

static mesh_err list_latest_chats(store_fsm *fsm, mesh_arena *arena, store_user *user, size_t limit, Mesh__Card *card)
{
    mesh_err err = store_read_load_recent(fsm, arena, user);
    if (err != MESH_OK) {
        return err;
    }
    store_recent_chat *all = mesh_arena_alloc_uninit(arena, LATEST_SCAN * sizeof *all);
    const size_t n = store_recent_page(user->recent, 0, all, LATEST_SCAN);
    card->latest_chats = mesh_arena_alloc(arena, limit * sizeof *card->latest_chats);
    for (size_t i = 0; i < n && card->n_latest_chats < limit && err == MESH_OK; i++) {
        bool is_in;
        err = is_member(fsm, arena, user, all[i].chat, &is_in);
        if (is_in) {
            card->latest_chats[card->n_latest_chats++] = mesh_arena_strdup(arena, all[i].chat);
        }
    }
    store_recent_keep(&user->recent);
    return err;
}

/* Sets *allowed_p unless the request names chats, and the user is in none of them. */
static mesh_err check_chats(store_fsm *fsm, mesh_arena *arena, const store_user *user, const Mesh__CardAsk *ask,
                            bool *allowed_p)
{
    mesh_err err = MESH_OK;
    *allowed_p = ask->n_in_chats == 0;
    for (size_t i = 0; i < ask->n_in_chats && !*allowed_p && err == MESH_OK; i++) {
        err = is_member(fsm, arena, user, ask->in_chats[i], allowed_p);
    }
    return err;
}

void store_read_card(store_fsm *fsm, mesh_arena *arena, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    const Mesh__CardAsk *ask = msg->card_ask;
    Mesh__Card *card = NULL;
    store_user *user;
    bool allowed = false;
    mesh_err err = store_users_get(fsm->users, ask->user, &user);
    if (err == MESH_OK) {
        err = check_chats(fsm, arena, user, ask, &allowed);
    }
    if (err == MESH_OK && allowed) {
        err = store_account_read_card(fsm, arena, ask->user, ask->known, &card);
    }
    if (err == MESH_OK && card != NULL && ask->large) {
        err = store_large_avatar_read(fsm, arena, card);
    }
    if (err == MESH_OK && card != NULL && ask->latest_chats > 0) {
        err = list_latest_chats(fsm, arena, user, ask->latest_chats, card);
    }
    if (err == MESH_OK && card != NULL && ask->check_unused) {
        bool unused;
        err = store_account_is_unused(fsm, arena, user, &unused);
        card->unused = unused;
    }
    if (err != MESH_OK) {
        store_entry_respond_corrupt(fsm, arena, answer);
    } else if (!allowed) {
        store_entry_respond_detail(arena, answer, FAULT_DENIED, FAULT_DETAIL_STRANGER);
    } else if (card == NULL) {
        store_entry_respond_fault(arena, answer, FAULT_NO_SUCH_USER);
    } else {
        answer->body_case = MESH__MSG__BODY_CARD;
        answer->card = card;
    }
}
