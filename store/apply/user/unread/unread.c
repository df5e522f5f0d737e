/* Tracks a user's read position in a chat, and the messages after it that were deleted. */
#include "store/apply/user/unread/unread.h"

#include <string.h>

#include "mesh/base/num.h"
#include "mesh/version.h"
#include "store/apply/common/entry.h"
#include "store/apply/notice/notice.h"
#include "store/apply/user/state/state_feed.h"

/* The read position is stored both in the user's row for the chat and in the state feed. Use the highest, because
 * marking a chat as read normally updates only the feed. But if unread messages were deleted, the feed's read_count
 * includes them and is too high, so use only the row. */
uint64_t store_unread_position(const Store__UserChatRow *row, const Mesh__ChatState *state)
{
    uint64_t in_feed = state != NULL && row->deleted_unread == 0 ? state->read_count : 0;
    return mesh_max(mesh_max(row->own_count, row->read_count), in_feed);
}

uint64_t store_unread_seen(const Store__UserChatRow *row, const Mesh__ChatState *state)
{
    return store_unread_position(row, state) + row->deleted_unread;
}

/* ---- kinds of entries ---- */

static bool names(const Mesh__Entry *entry, const char *user)
{
    size_t i = 0;
    while (i < entry->n_users && strcmp(entry->users[i], user) != 0) {
        i++;
    }
    return i < entry->n_users;
}

static bool ends_membership(const Mesh__Entry *entry, const char *user)
{
    return (entry->kind == MESH__ENTRY_KIND__ENTRY_LEFT && strcmp(entry->sender, user) == 0) ||
           (entry->kind == MESH__ENTRY_KIND__ENTRY_REMOVED && names(entry, user));
}

bool store_unread_is_cleared_by(const Mesh__Entry *entry, const char *user)
{
    return (mesh_content_reads_chat(entry) && strcmp(entry->sender, user) == 0) ||
           (entry->kind == MESH__ENTRY_KIND__ENTRY_ADDED && names(entry, user)) || ends_membership(entry, user) ||
           mesh_content_recreates(entry);
}

bool store_unread_is_deletion(const Mesh__Entry *entry, const char *user)
{
    return entry->kind == MESH__ENTRY_KIND__ENTRY_DELETED && (entry->n_users == 0 || names(entry, user));
}

/* ---- the row ---- */

/* Returns how many elements of row->deleted_counts are at most `count`. */
static size_t deleted_up_to(const Store__UserChatRow *row, uint64_t count)
{
    size_t n = 0;
    while (n < row->n_deleted_counts && row->deleted_counts[n] <= count) {
        n++;
    }
    return n;
}

bool store_unread_is_deleted(const Store__UserChatRow *row, uint64_t count)
{
    const size_t n = deleted_up_to(row, count);
    return n > 0 && row->deleted_counts[n - 1] == count;
}

static bool is_unread(const Store__UserChatRow *row, const Mesh__ChatState *state, uint64_t count)
{
    return count > store_unread_position(row, state) && !store_unread_is_deleted(row, count);
}

bool store_unread_contains(const Store__UserChatRow *row, const Mesh__ChatState *state, const Mesh__Entry *entry)
{
    if (entry->kind == MESH__ENTRY_KIND__ENTRY_TEXT) {
        return mesh_content_is_counted(entry) && is_unread(row, state, entry->count);
    }
    /* The entry comes from a shard at an older feature level, which omits ref_count. Compare seqs instead. */
    if (entry->ref_count == 0 && !entry->ref_imported) {
        return entry->ref_seq > (state != NULL ? state->read_seq : 0);
    }
    return is_unread(row, state, entry->ref_count);
}

bool store_unread_advance(Store__UserChatRow *row, uint64_t count)
{
    if (count <= store_unread_position(row, NULL)) {
        return false;
    }
    uint64_t seen = store_unread_seen(row, NULL);
    size_t passed = deleted_up_to(row, count);
    if (passed > 0) {
        row->deleted_counts += passed;
        row->n_deleted_counts -= passed;
    }
    row->read_count = count;
    /* Recompute the number of deleted messages after the new position. deleted_counts lists only the newest deleted
     * messages, so there may be more. The position plus this number must never decrease, which gives a second lower
     * bound. */
    row->deleted_unread = mesh_max(row->n_deleted_counts, seen - mesh_min(seen, count));
    return true;
}

static void list_deleted(mesh_arena *arena, Store__UserChatRow *row, const Mesh__ChatState *state, uint64_t count)
{
    size_t n = row->n_deleted_counts + 1, at = deleted_up_to(row, count);
    uint64_t *counts = mesh_arena_alloc(arena, n * sizeof *counts);
    for (size_t i = 0; i < n; i++) {
        counts[i] = i == at ? count : row->deleted_counts[i < at ? i : i - 1];
    }
    row->read_count = store_unread_position(row, state);
    row->n_deleted_counts = mesh_min(n, STORE_UNREAD_DELETED_MAX);
    row->deleted_counts = counts + (n - row->n_deleted_counts);
}

void store_unread_delete(mesh_arena *arena, Store__UserChatRow *row, const Mesh__ChatState *state, uint64_t count)
{
    if (!is_unread(row, state, count)) {
        return;
    }
    list_deleted(arena, row, state, count);
    /* A message can be deleted twice: for this user, and then for everyone. deleted_counts detects the repeat, but it
     * lists only the newest deleted messages, so an older one can be counted twice. Never count more deletions than
     * there are messages after the read position, or a future message would not show as unread. */
    row->deleted_unread += row->read_count + row->deleted_unread < row->count ? 1 : 0;
}

/* ---- recounts ---- */

bool store_unread_is_incomplete(const Store__UserChatRow *row)
{
    return row->recounting || row->deleted_unread > row->n_deleted_counts;
}

void store_unread_ask_recount(store_fsm *fsm, const store_user *user, const char *chat, const Mesh__ChatState *state,
                              Store__UserChatRow *row)
{
    Mesh__Marks marks = MESH__MARKS__INIT;
    marks.to = (char *)(uintptr_t)chat;
    marks.user = (char *)(uintptr_t)user->id;
    marks.recount_seq = mesh_max(row->deleted_seq, 1);
    marks.recount_from = store_unread_position(row, state);
    row->recounting = true;
    /* Queue the request instead of applying it now, because the caller has not saved `row` yet. */
    store_notice_enqueue(fsm, &marks);
}

bool store_unread_read(store_fsm *fsm, const store_user *user, const char *chat, Store__UserChatRow *row,
                       uint64_t count)
{
    bool incomplete = store_unread_is_incomplete(row), moved = store_unread_advance(row, count);
    if (moved && incomplete && fsm->level >= STORE_GROUP_LEVEL_OPERATIONS) {
        store_unread_ask_recount(fsm, user, chat, NULL, row);
    }
    return moved;
}

void store_unread_on_recount(store_fsm *fsm, const store_user *user, const Mesh__Marks *marks,
                             const Mesh__ChatState *state, Store__UserChatRow *row)
{
    uint64_t position = store_unread_position(row, state);
    if (marks->recount_from == position && marks->recount_seq >= row->deleted_seq) {
        row->read_count = position;
        row->deleted_unread = mesh_max(row->deleted_unread, marks->recount_deleted);
        row->deleted_seq = marks->recount_seq;
        row->recounting = false;
    } else if (row->recounting || marks->recount_deleted > 0) {
        store_unread_ask_recount(fsm, user, marks->chat, state, row);
    }
}

void store_unread_on_arrival(store_fsm *fsm, store_user *user, const char *chat, Store__UserChatRow *row)
{
    if (store_entry_user_has_chat(row) || user->is_placeholder || fsm->level < STORE_GROUP_LEVEL_OPERATIONS) {
        return;
    }
    store_state_item *item = store_state_feed_chat(fsm, user, chat);
    if (item != NULL && item->row.chat->early_recount) {
        item->row.chat->early_recount = false;
        item->changed = true;
        store_unread_ask_recount(fsm, user, chat, item->row.chat, row);
    }
}

/* ---- new entries ---- */

static void apply_deletion(store_fsm *fsm, const store_user *user, const Mesh__Entry *entry,
                           const Mesh__ChatState *state, Store__UserChatRow *row)
{
    if (fsm->level < STORE_GROUP_LEVEL_OPERATIONS || !is_unread(row, state, entry->ref_count)) {
        store_unread_delete(fsm->arena, row, state, entry->ref_count);
        return;
    }
    /* The chat's shard sometimes reports the total number of deleted unread messages. `counted` is true if its last
     * report already includes this deletion. */
    bool counted = entry->seq <= row->deleted_seq;
    bool may_be_counted = entry->ref_hidden && store_unread_is_incomplete(row);
    row->deleted_seq = mesh_max(row->deleted_seq, entry->seq);
    if (!counted && !may_be_counted) {
        store_unread_delete(fsm->arena, row, state, entry->ref_count);
        return;
    }
    list_deleted(fsm->arena, row, state, entry->ref_count);
    row->deleted_unread = mesh_max(row->deleted_unread, row->n_deleted_counts);
    if (!counted && !row->recounting) {
        store_unread_ask_recount(fsm, user, entry->chat, state, row);
    }
}

void store_unread_on_entry(store_fsm *fsm, store_user *user, const Mesh__Entry *entry, Store__UserChatRow *row)
{
    bool deletes = store_unread_is_deletion(entry, user->id);
    if (entry->kind == MESH__ENTRY_KIND__ENTRY_ROLE || entry->kind == MESH__ENTRY_KIND__ENTRY_RULES) {
        /* A subscriber's inbox does not receive the channel's posts. Its first entry from the channel can be a change
         * of role or of the chat's rules, and the user's row for the chat is then created now. */
        store_unread_on_arrival(fsm, user, entry->chat, row);
    }
    if (!row->has_position && fsm->level >= STORE_GROUP_LEVEL_CHANNELS) {
        row->has_position = row->last_seq == 0 || store_unread_is_cleared_by(entry, user->id);
    }
    /* Some entries mark the whole chat as read. If the entry is the user's own message, the caller records its position
     * in own_count, which also counts as a read position. The call below is then needed only to drop the record of
     * deleted unread messages. */
    if (store_unread_is_cleared_by(entry, user->id) &&
        (entry->kind != MESH__ENTRY_KIND__ENTRY_TEXT || row->deleted_unread > 0)) {
        (void)store_unread_read(fsm, user, entry->chat, row, entry->count);
    }
    if (!deletes && !ends_membership(entry, user->id)) {
        return;
    }
    store_state_item *item = user->is_placeholder ? NULL : store_state_feed_chat(fsm, user, entry->chat);
    Mesh__ChatState *state = item != NULL ? item->row.chat : NULL;
    uint64_t before = deletes ? store_unread_seen(row, state) : 0;
    if (deletes) {
        row->count = entry->count;
        apply_deletion(fsm, user, entry, state, row);
    }
    uint64_t seen = store_unread_seen(row, state);
    if (state != NULL && seen > before && seen > state->read_count) {
        state->read_count = seen;
        item->changed = true;
    }
}
