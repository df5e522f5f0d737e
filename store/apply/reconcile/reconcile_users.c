/* Selects and corrects the rows of users that refer to a recovered shard. */
#include "store/apply/reconcile/reconcile_users.h"

#include "mesh/base/num.h"
#include "mesh/version.h"
#include "store/apply/chat/members/group_presence.h"
#include "store/apply/common/entry.h"
#include "store/apply/model/placeholder_user.h"
#include "store/apply/notice/notice.h"
#include "store/apply/reconcile/chat_end.h"
#include "store/apply/reconcile/lost_marks.h"
#include "store/apply/reconcile/rewind.h"
#include "store/apply/user/blocks.h"
#include "store/apply/user/inbox/copy.h"
#include "store/apply/user/state/ended_chats.h"
#include "store/apply/user/state/state_feed.h"
#include "store/apply/user/unread/totals.h"
#include "store/apply/user/unread/unread.h"

static const Mesh__ChatState no_state = MESH__CHAT_STATE__INIT;

/* ---- selecting ---- */

Mesh__InboxEnd *store_reconcile_users_describe(store_fsm *fsm, mesh_arena *arena, const Mesh__ReconcileItem *item)
{
    const mesh_slot slot = mesh_id_slot(fsm->hash_key, item->user);
    Store__UserChatRow row;
    Mesh__StateItem state;
    store_key key;
    store_key_user_chat(&key, slot, item->user, item->chat);
    mesh_err err = store_entry_user_chat(fsm, arena, &key, false, &row);
    if (err == MESH_OK) {
        store_key_state(&key, slot, item->user, item->chat);
        err = store_state_feed_read(fsm, arena, &key, &state);
    }
    if (err != MESH_OK) {
        fsm->error = MESH_CORRUPT;
        return NULL;
    }
    Mesh__InboxEnd *inbox = mesh_arena_alloc(arena, sizeof *inbox);
    *inbox = store_rewind_describe(&row, state.chat != NULL ? state.chat : &no_state);
    return inbox;
}

void store_reconcile_users_select_position(store_selection *s, const store_selected_row *row)
{
    if (mesh_qid_chat_valid(row->second) && store_selection_concerns(s, row->second)) {
        Mesh__ReconcileItem *item = store_selection_add(s, row->owner, row->second);
        item->inbox_end = store_reconcile_users_describe(s->fsm, s->arena, item);
    }
}

/* A recovered shard selects all of its users' blocks, because it may have lost the lifting of any. */
static void select_block(store_selection *s, const char *user, const char *person)
{
    mesh_qid direct;
    if (mesh_qid_valid(person) && store_blocks_direct_chat(user, person, &direct)[0] != '\0' &&
        (store_selection_concerns(s, direct.s) || store_selection_concerns(s, person) ||
         s->of[s->fsm->shard] != NULL)) {
        store_selection_add(s, user, direct.s)->person = mesh_arena_strdup(s->arena, person);
    }
}

void store_reconcile_users_select_state(store_selection *s, const store_selected_row *row)
{
    if (row->second[0] == STORE_STATE_PERSON) {
        select_block(s, row->owner, row->second + 1);
    } else if (mesh_qid_chat_valid(row->second) && store_selection_concerns(s, row->second)) {
        store_key key;
        mesh_slice value;
        store_key_user_chat(&key, row->slot, row->owner, row->second);
        if (store_rows_get(s->fsm->rows, &key, false, &value) == MESH_NOT_FOUND) {
            store_reconcile_users_select_position(s, row);
        }
    }
}

void store_reconcile_users_select_follow(store_selection *s, const store_selected_row *row)
{
    if (mesh_qid_chat_valid(row->second) && store_selection_concerns(s, row->second)) {
        store_selection_add(s, row->owner, row->second)->seq = store_key_number(row->scan->key);
    }
}

/* The recovered shard empties all of its copies, because it may have lost the edits and deletions of any. */
void store_reconcile_users_select_copy(store_selection *s, const store_selected_row *row)
{
    const bool is_recovered = s->of[s->fsm->shard] != NULL;
    if (!mesh_qid_chat_valid(row->owner) || !(is_recovered || store_selection_concerns(s, row->owner))) {
        return;
    }
    const Store__CopyRow *copy = store_scan_try_unpack(row->scan, &store__copy_row__descriptor, s->arena);
    if (copy != NULL && (copy->is_long || copy->entry.len > 0)) {
        store_selection_add(s, "", row->owner)->seq = store_key_number(row->scan->key);
    }
}

/* ---- on the recovered shard ---- */

void store_reconcile_users_answer(store_fsm *fsm, mesh_arena *arena, Mesh__ReconcileItem *item)
{
    const store_chat_source from = { fsm->kv, arena, mesh_id_slot(fsm->hash_key, item->chat), item->chat };
    if (item->inbox_end == NULL || !store_fsm_owns(fsm, from.slot)) {
        return;
    }
    Mesh__ChatEnd *end = mesh_arena_alloc(arena, sizeof *end);
    if (store_chat_end_read(from, item->user, item->inbox_end, end) == MESH_OK) {
        item->chat_end = end;
    } else {
        fsm->error = MESH_CORRUPT;
    }
}

/* ---- applying ---- */

/* `chats` in the user's row stays as it is. Unread totals would go stale if it fell below their threshold. */
static void remove_position(store_fsm *fsm, store_user *user, const char *chat, const store_key *key,
                            Store__UserChatRow *row)
{
    store_placeholder_user_wake(user, fsm->rows); /* a placeholder's head is derived from its positions */
    row->request = 0;
    store_blocks_set_standing(fsm, user, chat, row, STORE_STANDING_LEFT);
    store_totals_before_write(fsm, key);
    store_rows_remove(fsm->rows, key);
    store_recent_drop(&user->recent);
    store_state_item *item = store_state_feed_chat(fsm, user, chat);
    if (item != NULL) {
        (void)store_rewind_clear_flags(item->row.chat);
        item->changed = true;
    }
}

/* Undoes a lost join or departure, and returns true if there was one. An entry that is still on its way does that
 * itself. A member of a direct chat is also absent during a block, which is no departure. */
static bool match_standing(store_fsm *fsm, store_user *user, const Mesh__ReconcileItem *item, Store__UserChatRow *row)
{
    const bool is_present = item->chat_end->is_present;
    if (row->last_seq < item->chat_end->last_seq || is_present != (row->standing == STORE_STANDING_LEFT) ||
        (!is_present && mesh_id_is_direct(item->chat) && !item->chat_end->left)) {
        return false;
    }
    store_blocks_set_standing(fsm, user, item->chat, row, is_present ? STORE_STANDING_ASKED : STORE_STANDING_LEFT);
    return true;
}

/* If the user's shard has lost a change that shows read receipts, the chat would ignore the lower counter. All
 * chats get the new one, because their shards correct only a counter that is ahead. */
static void raise_hide(store_fsm *fsm, store_user *user, store_state_item *settings, const Mesh__ChatEnd *end)
{
    const uint64_t hide = settings->row.settings->hide;
    if (fsm->level >= STORE_GROUP_LEVEL_V2_1 && hide % 2 == 1 && end->hide % 2 == 0 && end->hide > hide) {
        store_lost_marks_hide(fsm, user, settings, end->hide);
    }
}

static void send_what_was_lost(store_fsm *fsm, store_user *user, const Mesh__ReconcileItem *item,
                               const Store__UserChatRow *row, const Mesh__ChatState *state)
{
    const Mesh__ChatEnd *end = item->chat_end;
    store_state_item *settings = user->is_placeholder ? NULL : store_state_feed_settings(fsm, user);
    if (settings != NULL) {
        raise_hide(fsm, user, settings, end);
    }
    Mesh__Marks marks = MESH__MARKS__INIT;
    const size_t empty_size = mesh_wire_size(&marks);
    if (settings != NULL && settings->row.settings->hide > end->hide) {
        marks.hide = settings->row.settings->hide;
    }
    if (row->request > end->request && row->standing != STORE_STANDING_LEFT) {
        marks.request = row->request;
    }
    if (user->guest_version > end->guest_version) {
        marks.guest_version = user->guest_version;
    }
    if (user->deleted_version > end->deleted_version) {
        marks.deleted_version = user->deleted_version;
    }
    if (state->read_seq > end->read_seq) {
        marks.read_seq = state->read_seq;
    }
    if (state->cleared_seq > end->cleared_seq) {
        marks.cleared_seq = state->cleared_seq;
        marks.clears_history = true;
    }
    marks.keys_changed = row->encrypted; /* the chat may have missed the removal of a device */
    if (mesh_wire_size(&marks) > empty_size) {
        marks.to = item->chat;
        marks.user = user->id;
        store_notice_enqueue(fsm, &marks);
    }
}

/* Repeats the notices of an erasure's handover, and of the ID's next owner. Both are idempotent. A recovered shard 0
 * may have lowered the ring's level. The chat's shard could then refuse them, which would prolong the pause. */
static void repeat_handover(store_fsm *fsm, store_user *user, char *chat, const Store__UserChatRow *row)
{
    const store_erasing *erasing = user->erasing;
    if (mesh_min(fsm->level, mesh_ring_level(fsm->ring)) < STORE_GROUP_LEVEL_V2_1 || erasing == NULL ||
        row->handed_over != erasing->number) {
        return;
    }
    Mesh__Handover handover = MESH__HANDOVER__INIT;
    Mesh__Marks marks = MESH__MARKS__INIT;
    handover.erasure = erasing->number;
    marks.to = chat;
    marks.user = user->id;
    marks.handover = &handover;
    store_notice_enqueue(fsm, &marks);
    if (erasing->has_owner && mesh_id_is_direct(chat)) {
        handover.has_owner = true;
        store_notice_enqueue(fsm, &marks);
    }
}

static void rewind_position(store_fsm *fsm, store_user *user, const Mesh__ReconcileItem *item)
{
    const Mesh__ChatEnd *end = item->chat_end;
    Store__UserChatRow row;
    store_key key;
    store_key_user_chat(&key, user->slot, user->id, item->chat);
    if (store_entry_user_chat(fsm, fsm->arena, &key, false, &row) != MESH_OK) {
        fsm->error = MESH_CORRUPT;
        return;
    }
    store_state_item *feed = user->is_placeholder ? NULL : store_state_feed_chat(fsm, user, item->chat);
    const Mesh__ChatState *state = feed != NULL ? feed->row.chat : &no_state;
    const store_rewind rewound = store_rewind_position(&row, state, end);
    if (feed != NULL && store_rewind_state(feed->row.chat, &row, rewound, end)) {
        feed->changed = true;
    }
    if (rewound.is_ahead) {
        store_group_presence_rewind(fsm, user->id, item->chat, end->readable_seq);
    }
    if (rewound.is_ahead && end->readable_seq == 0) {
        remove_position(fsm, user, item->chat, &key, &row);
        return;
    }
    if (rewound.needs_recount) {
        store_unread_ask_recount(fsm, user, item->chat, state, &row);
    }
    const bool may_differ = rewound.is_ahead || (row.last_seq > 0 && mesh_id_is_direct(item->chat));
    if ((may_differ && match_standing(fsm, user, item, &row)) || rewound.is_ahead) {
        store_recent_drop(&user->recent); /* it may lack the chat, if that had ended */
        store_ended_chats_update(fsm, user, item->chat, &row);
        store_rows_pack(fsm->rows, &key, &row, STORE_ROW_HOT);
    }
    if (end->readable_seq > 0) {
        send_what_was_lost(fsm, user, item, &row, state);
        repeat_handover(fsm, user, item->chat, &row);
    }
}

void store_reconcile_users_apply(store_fsm *fsm, const Mesh__ReconcileItem *item)
{
    store_user *user;
    if (store_users_get(fsm->users, item->user, &user) != MESH_OK) {
        fsm->error = MESH_CORRUPT;
    } else if (item->person[0] != '\0') {
        store_blocks_repeat(fsm, user, item->person);
    } else if (item->chat_end != NULL) {
        rewind_position(fsm, user, item);
    }
}

void store_reconcile_users_check_follow(store_fsm *fsm, const Mesh__ReconcileItem *item)
{
    Mesh__ThreadRequest check = MESH__THREAD_REQUEST__INIT;
    Mesh__Marks marks = MESH__MARKS__INIT;
    check.thread = item->seq;
    marks.to = item->chat;
    marks.user = item->user;
    marks.thread_request = &check;
    store_notice_enqueue(fsm, &marks);
}

void store_reconcile_users_empty_copy(store_fsm *fsm, const Mesh__ReconcileItem *item)
{
    store_copy_strip(fsm, item->chat, item->seq);
    store_copy_mark_cold(fsm, item->chat, item->seq); /* so that the absent content is not reported as a loss */
}
