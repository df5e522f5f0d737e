/* Maintains the index of pending chats. */
#include "store/apply/user/unread/pending_chats.h"

#include <stdio.h>
#include <string.h>

#include "mesh/base/num.h"
#include "mesh/version.h"
#include "store/apply/common/entry.h"
#include "store/apply/user/state/state_feed.h"
#include "store/apply/user/unread/mentions.h"

void store_pending_chats_key(store_key *key, const store_user *user, const char *chat)
{
    char name[MESH_QID_MAX + 2];
    (void)snprintf(name, sizeof name, "!%s", chat);
    store_key_totals_unsure(key, user->slot, user->id, name);
}

bool store_pending_chats_apply_to(const store_fsm *fsm, const store_user *user)
{
    return fsm->level >= STORE_GROUP_LEVEL_V2 && store_fsm_has_totals(fsm, user);
}

/* Must cover every chat in which fill_notice (store/apply/user/receipts_scan.c) sends or changes something. */
static mesh_err is_pending(store_fsm *fsm, const store_user *user, const char *chat, bool *pending_p)
{
    Store__UserChatRow row;
    Mesh__StateItem item;
    store_key key;
    *pending_p = false;
    store_key_user_chat(&key, user->slot, user->id, chat);
    mesh_err err = store_entry_user_chat(fsm, fsm->arena, &key, false, &row);
    if (err != MESH_OK || !store_entry_user_has_chat(&row)) {
        return err;
    }
    if (store_mentions_count(&row) > 0 || (row.news_seq > 0 && row.news_seq >= row.last_seq)) {
        *pending_p = true;
        return MESH_OK;
    }
    store_key_state(&key, user->slot, user->id, chat);
    err = store_state_feed_read(fsm, fsm->arena, &key, &item);
    if (err == MESH_OK) {
        *pending_p = item.chat == NULL || item.chat->read_seq < row.last_seq || item.chat->marked_unread;
    }
    return err;
}

mesh_err store_pending_chats_set_included(store_fsm *fsm, const store_user *user, Store__TotalsRow *sums,
                                          const char *chat, bool included)
{
    if (!sums->indexed && strcmp(chat, sums->indexed_upto) > 0) {
        return MESH_OK;
    }
    bool pending;
    const mesh_err err = is_pending(fsm, user, chat, &pending);
    if (!pending) {
        return err;
    }
    store_key key;
    store_pending_chats_key(&key, user, chat);
    if (!included) {
        store_rows_delete(fsm->rows, &key);
        sums->pending -= mesh_min(sums->pending, 1);
        return MESH_OK;
    }
    store_rows_put(fsm->rows, &key, (mesh_slice){ key.data, 0 }, STORE_ROW_ONLY);
    sums->pending++;
    struct store_pending_chat *added = mesh_arena_alloc(fsm->arena, sizeof *added);
    *added = (struct store_pending_chat){ fsm->entry.pending_chats, user, mesh_arena_strdup(fsm->arena, chat) };
    fsm->entry.pending_chats = added;
    return MESH_OK;
}
