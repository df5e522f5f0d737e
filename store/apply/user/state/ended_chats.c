/* Derives whether a chat has ended for a user, and keeps the state feed and the cached chat list in step. */
#include "store/apply/user/state/ended_chats.h"

#include "mesh/base/num.h"
#include "mesh/version.h"
#include "store/apply/common/entry.h"
#include "store/apply/user/state/early_state.h"
#include "store/apply/user/state/state_feed.h"

static bool has_ended(const Store__UserChatRow *row)
{
    return row->standing == STORE_STANDING_LEFT &&
           (store_entry_user_is_subscriber(row) || (row->cleared_seq != 0 && row->cleared_seq >= row->last_seq));
}

bool store_ended_chats_always_lists(const char *chat, const Store__UserChatRow *row)
{
    return row->encrypted && mesh_id_is_direct(chat);
}

bool store_ended_chats_omits(const char *chat, const Store__UserChatRow *row)
{
    return has_ended(row) && !store_ended_chats_always_lists(chat, row);
}

static void update_feed(store_fsm *fsm, store_user *user, const char *chat, Store__UserChatRow *row)
{
    store_state_item *item = store_state_feed_chat(fsm, user, chat);
    if (item == NULL) {
        return;
    }
    Mesh__ChatState *state = item->row.chat;
    /* The feed is ahead if the clearing has arrived before the row existed, or below level 16. */
    row->cleared_seq = mesh_max(row->cleared_seq, state->cleared_seq);
    const bool ended = has_ended(row);
    if (!ended) {
        store_state_feed_reveal(item);
    }
    if ((bool)state->ended != ended) {
        state->ended = ended;
        item->changed = true;
    }
}

void store_ended_chats_update(store_fsm *fsm, store_user *user, const char *chat, Store__UserChatRow *row)
{
    if (fsm->level >= STORE_GROUP_LEVEL_V2 && !user->is_placeholder) {
        update_feed(fsm, user, chat, row);
    }
    if (store_ended_chats_omits(chat, row)) {
        store_recent_remove(&user->recent, chat, row->inbox_seq);
    }
}

/* Returns false, and sets fsm->error, if the row is unreadable. */
static bool load_row(store_fsm *fsm, const store_user *user, const char *chat, store_key *key, Store__UserChatRow *row)
{
    store_key_user_chat(key, user->slot, user->id, chat);
    if (store_entry_user_chat(fsm, fsm->arena, key, true, row) != MESH_OK) {
        fsm->error = MESH_CORRUPT;
        return false;
    }
    return true;
}

void store_ended_chats_apply_clear(store_fsm *fsm, store_user *user, const Mesh__Marks *marks)
{
    Store__UserChatRow row;
    store_key key;
    if (fsm->level < STORE_GROUP_LEVEL_V2 || !load_row(fsm, user, marks->chat, &key, &row)) {
        return;
    }
    if (!store_entry_user_has_chat(&row)) {
        /* The notice has overtaken the chat's first entry, so only a state feed can hold it. */
        store_early_state_begin(fsm, user);
        return;
    }
    row.cleared_seq = mesh_max(row.cleared_seq, marks->cleared_seq);
    store_ended_chats_update(fsm, user, marks->chat, &row);
    store_rows_pack(fsm->rows, &key, &row, STORE_ROW_HOT);
}

mesh_fault store_ended_chats_confirm(store_fsm *fsm, store_user *user, const char *chat)
{
    Store__UserChatRow row;
    store_key key;
    if (!load_row(fsm, user, chat, &key, &row)) {
        return FAULT_UNAVAILABLE;
    }
    if (!store_entry_user_is_subscriber(&row)) {
        return FAULT_NOT_FOUND;
    }
    /* If the notice of the departure is still on its way, that notice ends the chat. */
    store_ended_chats_update(fsm, user, chat, &row);
    store_rows_pack(fsm->rows, &key, &row, STORE_ROW_HOT);
    return FAULT_NONE;
}
