/* Runs the handover of an erased user's ID on the user's shard. */
#include "store/apply/user/erasure/handover.h"

#include <stdio.h>

#include "mesh/base/num.h"
#include "store/apply/common/entry.h"
#include "store/apply/notice/notice.h"
#include "store/apply/user/blocks.h"
#include "store/apply/user/erasure/erase.h"
#include "store/apply/user/next_owner.h"
#include "store/apply/user/state/ended_chats.h"
#include "store/apply/user/state/state_feed.h"

static void copy_id(char to[static MESH_QID_MAX + 1], mesh_slice id)
{
    (void)snprintf(to, MESH_QID_MAX + 1, "%.*s", (int)id.size, (const char *)id.data);
}

/* Loads the user's row for the chat, and returns true if it awaits the chat's report. */
static bool is_pending(store_fsm *fsm, const store_user *user, const char *chat, store_key *key,
                       Store__UserChatRow *row)
{
    store_key_user_chat(key, user->slot, user->id, chat);
    if (store_entry_user_chat(fsm, fsm->arena, key, true, row) != MESH_OK) {
        fsm->error = MESH_CORRUPT;
        return false;
    }
    return row->erase == user->erasing->number && row->handed_over != row->erase;
}

/* ---- steps ---- */

static void ask_chat(store_fsm *fsm, store_user *user, char *chat)
{
    Mesh__Handover handover = MESH__HANDOVER__INIT;
    handover.erasure = user->erasing->number;
    Mesh__Marks marks = MESH__MARKS__INIT;
    marks.to = chat;
    marks.user = user->id;
    marks.handover = &handover;
    store_notice_enqueue(fsm, &marks);
    user->erasing->unfinished_chats++;
}

/* The cursor passes a chat only when it has reported, so a wrong count of reports cannot skip one. */
bool store_handover_step(store_fsm *fsm, store_user *user)
{
    store_erasing *erasing = user->erasing;
    store_key prefix, key;
    store_key_user_chats(&prefix, user->slot, user->id);
    store_key_user_chat(&key, user->slot, user->id, erasing->after);
    store_scan scan = store_scan_prefix(fsm->kv, &prefix);
    store_scan_after(&scan, store_key_slice(&key));
    erasing->unfinished_chats = 0;
    erasing->batch_ms = fsm->stamp;
    const size_t rows_max = 2 * (size_t)STORE_ERASE_CHATS; /* the previous batch, and this one */
    size_t rows = 0;
    for (; store_scan_next(&scan) && rows < rows_max && erasing->unfinished_chats < STORE_ERASE_CHATS; rows++) {
        char chat[MESH_QID_MAX + 1];
        Store__UserChatRow row;
        const mesh_slice id = store_key_rest(scan.key, &prefix);
        copy_id(chat, id);
        if (is_pending(fsm, user, chat, &key, &row)) {
            ask_chat(fsm, user, chat);
        } else if (erasing->unfinished_chats == 0) {
            copy_id(erasing->after, id);
        }
    }
    store_fsm_close_scan(fsm, &scan);
    if (erasing->unfinished_chats == 0 && rows == rows_max) {
        store_next_owner_queue_step(fsm, user);
    }
    return erasing->unfinished_chats == 0 && rows < rows_max;
}

static void conceal_contact(store_fsm *fsm, store_user *user, const char *person)
{
    store_state_item *item = store_state_feed_contact(fsm, user, person);
    if (item != NULL && item->row.contact->off) {
        store_state_feed_conceal(fsm, user, item);
    }
}

bool store_handover_conceal_step(store_fsm *fsm, store_user *user, char table)
{
    char *person = user->erasing->after;
    store_key prefix;
    size_t n = 0;
    fsm->slot = user->slot;
    store_state_feed_user_key(&prefix, user->slot, user->id, table, "");
    store_scan scan = store_state_feed_scan_users(fsm, user->id, table, person);
    for (; store_scan_next(&scan) && n < STORE_HANDOVER_ITEMS && fsm->error == MESH_OK; n++) {
        copy_id(person, store_key_rest(scan.key, &prefix));
        if (table == STORE_STATE_PERSON) {
            store_blocks_erase(fsm, user, person);
        } else {
            conceal_contact(fsm, user, person);
        }
    }
    store_fsm_close_scan(fsm, &scan);
    if (n == STORE_HANDOVER_ITEMS) {
        store_next_owner_queue_step(fsm, user);
    }
    return n < STORE_HANDOVER_ITEMS;
}

void store_handover_reset_settings(store_fsm *fsm, store_user *user)
{
    store_state_item *item = store_state_feed_settings(fsm, user);
    if (item == NULL) {
        return;
    }
    Mesh__Settings *settings = item->row.settings;
    item->changed = item->changed || settings->requests || settings->hide_read;
    if (settings->hide_read) {
        settings->hide = store_fsm_next_toggle(fsm, settings->hide);
    }
    settings->requests = settings->hide_read = false;
}

/* ---- reports ---- */

/* The positions stay. A notice may already have raised them for a new membership. */
static void reset_choices(Store__UserChatRow *row, store_state_item *item)
{
    Mesh__ChatState *state = item->row.chat;
    row->archived = state->archived = state->pinned = state->marked_unread = false;
    state->muted_until_ms = state->marked_ms = state->unread_seq = 0;
    item->changed = true;
}

static void forget_chat(Store__UserChatRow *row, Mesh__ChatState *state, uint64_t end_seq)
{
    row->cleared_seq = mesh_max(row->cleared_seq, end_seq);
    row->wrote = row->encrypted = false;
    row->n_mentions = row->n_all_mentions = row->n_reply_mentions = row->n_announcements = 0;
    state->mentions = 0;
    state->subscriber_mentions = false;
    state->cleared_seq = 0;
}

/* The entry or notice of a new membership can overtake the report. */
static bool is_outside(const Store__UserChatRow *row, const Mesh__Handover *report)
{
    if (report->has_joined) {
        return false;
    }
    return store_entry_user_is_subscriber(row) ? row->standing == STORE_STANDING_LEFT
                                               : row->last_seq <= report->end_seq;
}

static void hand_over(store_fsm *fsm, store_user *user, const Mesh__Marks *marks, Store__UserChatRow *row)
{
    const Mesh__Handover *report = marks->handover;
    const bool was_reused = user->erasing->was_reused;
    store_state_item *item = store_state_feed_chat(fsm, user, marks->chat);
    if (item == NULL) {
        return;
    }
    if (!report->has_joined) {
        row->last_seq = mesh_max(row->last_seq, report->end_seq); /* a late entry then counts as a duplicate */
    }
    const bool ends = is_outside(row, report);
    if (ends || !was_reused) {
        reset_choices(row, item);
    }
    if (ends) {
        store_blocks_set_standing(fsm, user, marks->chat, row, STORE_STANDING_LEFT);
        forget_chat(row, item->row.chat, report->end_seq);
        store_ended_chats_update(fsm, user, marks->chat, row);
    }
    if (was_reused && report->end_seq > item->row.chat->cleared_seq) {
        item->row.chat->cleared_seq = report->end_seq; /* the next owner's devices delete their copies */
        item->changed = true;
    } else if (ends && !was_reused) {
        store_state_feed_conceal(fsm, user, item);
    }
}

void store_handover_apply_report(store_fsm *fsm, const Mesh__Marks *marks)
{
    store_user *user;
    if (store_users_get(fsm->users, marks->to, &user) != MESH_OK) {
        fsm->error = MESH_CORRUPT;
        return;
    }
    store_erasing *erasing = user->erasing;
    Store__UserChatRow row;
    store_key key;
    if (erasing == NULL || erasing->number != marks->handover->erasure || erasing->phase != STORE_ERASE_IN_HANDOVER ||
        !is_pending(fsm, user, marks->chat, &key, &row)) {
        return;
    }
    row.handed_over = erasing->number;
    if (store_entry_user_has_chat(&row)) {
        hand_over(fsm, user, marks, &row);
    }
    store_rows_pack(fsm->rows, &key, &row, STORE_ROW_HOT);
    if (erasing->unfinished_chats > 0 && --erasing->unfinished_chats == 0) {
        store_next_owner_queue_step(fsm, user);
    }
    store_user_save(user, fsm->rows);
}
