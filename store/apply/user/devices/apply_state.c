/* Handles state_set, which changes per-chat state, settings, blocks, contacts and status. The user's devices receive
 * the changes through the state feed (store/apply/user/state/state_feed.h). */
#include "store/apply/user/devices/apply_state.h"

#include <string.h>

#include "store/apply/common/entry.h"
#include "store/apply/notice/notice.h"
#include "store/apply/user/blocks.h"
#include "store/apply/user/followed.h"
#include "store/apply/user/presence/presence.h"
#include "store/apply/user/push.h"
#include "store/apply/user/receipts_user.h"
#include "store/apply/user/state/early_state.h"
#include "store/apply/user/state/ended_chats.h"
#include "store/apply/user/state/merge.h"
#include "store/apply/user/state/state_feed.h"

/* Loads the user's row for the chat. Errors: MESH_NOT_FOUND if the chat is not in the user's list; MESH_CORRUPT. */
static mesh_err find_chat(store_fsm *fsm, const store_user *user, const char *chat, store_key *key,
                          Store__UserChatRow *row)
{
    store_key_user_chat(key, user->slot, user->id, chat);
    mesh_err err = store_entry_user_chat(fsm, fsm->arena, key, true, row);
    return err == MESH_OK && !store_entry_user_has_chat(row) ? MESH_NOT_FOUND : err;
}

static void set_flag(int *flag, bool on, bool *changed)
{
    *changed = *changed || *flag != on;
    *flag = on;
}

static void set_archived(store_fsm *fsm, const store_key *key, Store__UserChatRow *row, bool on)
{
    if (row->archived != on) {
        row->archived = on;
        store_rows_pack(fsm->rows, key, row, STORE_ROW_HOT);
    }
}

static void set_unread(const store_fsm *fsm, const Mesh__StateSet *set, store_state_item *item)
{
    Mesh__ChatState *chat = item->row.chat;
    bool on = set->number != 0;
    uint64_t seq = on ? set->unread_seq : 0;
    set_flag(&chat->marked_unread, on, &item->changed);
    item->changed = item->changed || chat->unread_seq != seq;
    chat->unread_seq = seq;
    chat->marked_ms = on ? fsm->stamp : 0;
}

static void set_draft(const Mesh__StateSet *set, store_state_item *item)
{
    Mesh__ChatState *chat = item->row.chat;
    uint64_t reply_to = set->text.len > 0 ? set->number : 0;
    bool same = chat->draft.len == set->text.len && chat->draft_reply_to == reply_to &&
                (set->text.len == 0 || memcmp(chat->draft.data, set->text.data, set->text.len) == 0);
    item->changed = item->changed || !same;
    chat->draft = set->text;
    chat->draft_reply_to = reply_to;
}

static void set_tags(const Mesh__StateSet *set, store_state_item *item)
{
    Mesh__ChatState *chat = item->row.chat;
    bool same = chat->n_tags == set->n_tags;
    for (size_t i = 0; i < set->n_tags && same; i++) {
        same = strcmp(chat->tags[i], set->tags[i]) == 0;
    }
    item->changed = item->changed || !same;
    chat->tags = set->tags;
    chat->n_tags = set->n_tags;
}

static mesh_fault set_chat(store_fsm *fsm, store_user *user, const Mesh__StateSet *set)
{
    store_key key;
    Store__UserChatRow row;
    mesh_err err = find_chat(fsm, user, set->chat, &key, &row);
    store_state_item *item = err == MESH_OK ? store_state_feed_chat(fsm, user, set->chat) : NULL;
    if (item == NULL) {
        fsm->error = err == MESH_NOT_FOUND ? fsm->error : MESH_CORRUPT;
        return err == MESH_NOT_FOUND ? FAULT_NOT_FOUND : FAULT_UNAVAILABLE;
    }
    Mesh__ChatState *chat = item->row.chat;
    bool on = set->number != 0;
    switch (set->op) {
    case MESH__STATE_OP__STATE_MUTE:
        item->changed = item->changed || chat->muted_until_ms != set->number;
        chat->muted_until_ms = set->number;
        break;
    case MESH__STATE_OP__STATE_PIN:
        set_flag(&chat->pinned, on, &item->changed);
        break;
    case MESH__STATE_OP__STATE_ARCHIVE:
        set_flag(&chat->archived, on, &item->changed);
        set_archived(fsm, &key, &row, on);
        break;
    case MESH__STATE_OP__STATE_UNREAD:
        set_unread(fsm, set, item);
        break;
    case MESH__STATE_OP__STATE_TAGS:
        set_tags(set, item);
        break;
    default:
        set_draft(set, item);
    }
    return FAULT_NONE;
}

static mesh_fault set_settings(store_fsm *fsm, store_user *user, const Mesh__StateSet *request)
{
    store_state_item *item = store_state_feed_settings(fsm, user);
    if (item == NULL) {
        return FAULT_UNAVAILABLE;
    }
    Mesh__Settings *settings = item->row.settings;
    const Mesh__Settings set = store_merge_settings(fsm->arena, settings, request);
    bool other_hide = settings->hide_read != set.hide_read;
    set_flag(&settings->requests, set.requests, &item->changed);
    set_flag(&settings->hide_read, set.hide_read, &item->changed);
    if (set.wishes != NULL) {
        settings->wishes = set.wishes;
        item->changed = true;
        store_push_release(fsm, user);
    }
    if (other_hide) {
        Mesh__Sweep sweep = MESH__SWEEP__INIT;
        /* The `hide` counter grows with each toggle, so that a chat can ignore an outdated update. An odd value means
         * that read receipts are hidden. */
        sweep.hide = settings->hide = store_fsm_next_toggle(fsm, settings->hide);
        store_receipts_scan_changed(fsm, user, &sweep);
    }
    return FAULT_NONE;
}

static void read_all(store_fsm *fsm, store_user *user)
{
    Mesh__Sweep sweep = MESH__SWEEP__INIT;
    sweep.read = true;
    store_receipts_scan(fsm, user, &sweep);
}

/* Returns true if set->person is present and is not the requesting user. */
static bool names_another(const Mesh__StateSet *set)
{
    return set->person[0] != '\0' && strcmp(set->person, set->user) != 0;
}

static mesh_fault apply_set(store_fsm *fsm, store_user *user, const Mesh__StateSet *set)
{
    if (set->op == MESH__STATE_OP__STATE_END) {
        return store_ended_chats_confirm(fsm, user, set->chat); /* it saves no state for a placeholder */
    }
    store_early_state_begin(fsm, user);
    switch (set->op) {
    case MESH__STATE_OP__STATE_MUTE:
    case MESH__STATE_OP__STATE_PIN:
    case MESH__STATE_OP__STATE_ARCHIVE:
    case MESH__STATE_OP__STATE_UNREAD:
    case MESH__STATE_OP__STATE_DRAFT:
    case MESH__STATE_OP__STATE_TAGS:
        return set_chat(fsm, user, set);
    case MESH__STATE_OP__STATE_SETTINGS:
        return set->settings != NULL ? set_settings(fsm, user, set) : FAULT_INVALID;
    case MESH__STATE_OP__STATE_READ_ALL:
        store_followed_read_all(fsm, user);
        read_all(fsm, user);
        return FAULT_NONE;
    case MESH__STATE_OP__STATE_BLOCK:
        return names_another(set) ? store_blocks_set(fsm, user, set->person, set->number != 0) : FAULT_INVALID;
    case MESH__STATE_OP__STATE_ANSWER:
        return store_blocks_accept_request(fsm, user, set->chat);
    case MESH__STATE_OP__STATE_CONTACT:
        return names_another(set) ? store_presence_contact(fsm, user, set) : FAULT_INVALID;
    case MESH__STATE_OP__STATE_AUDIENCE:
        return set->audience != NULL ? store_presence_audience(fsm, user, set) : FAULT_INVALID;
    case MESH__STATE_OP__STATE_STATUS:
        return set->status != NULL ? store_presence_status(fsm, user, set) : FAULT_INVALID;
    default:
        return FAULT_INVALID;
    }
}

/* Returns a keyword for the limit that an invalid request has reached, or "" if none. The edge uses it to choose the
 * error message. */
static char *limit_of(const Mesh__StateSet *set)
{
    static char blocks[] = FAULT_DETAIL_BLOCKS, contacts[] = FAULT_DETAIL_CONTACTS, none[] = "";
    if (set->op == MESH__STATE_OP__STATE_BLOCK && names_another(set)) {
        return blocks;
    }
    return set->op == MESH__STATE_OP__STATE_CONTACT && names_another(set) ? contacts : none;
}

void store_apply_state_set(store_fsm *fsm, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    const Mesh__StateSet *set = msg->state_set;
    store_user *user;
    if (store_users_get(fsm->users, set->user, &user) != MESH_OK) {
        store_entry_respond_corrupt(fsm, fsm->arena, answer);
        return;
    }
    mesh_fault fault = store_notice_budget_spent(fsm) ? FAULT_BUSY : apply_set(fsm, user, set);
    if (fault == FAULT_NONE && fsm->error == MESH_OK) {
        store_entry_respond_done(fsm->arena, answer);
    } else {
        store_entry_respond_fault(fsm->arena, answer, fault == FAULT_NONE ? FAULT_UNAVAILABLE : fault);
        answer->fault->detail = fault == FAULT_INVALID ? limit_of(set) : answer->fault->detail;
    }
}
