/* Tracks a user's read position in a chat, and the messages after it that were deleted. */
#include "store/apply/user/unread.h"

#include <string.h>

#include "mesh/num.h"
#include "store/apply/common/state_feed.h"

/* While no unread message is deleted, the state feed's read_count is a position, and a read updates only the feed.
 * Otherwise that value includes the deleted messages, and the row holds the position. */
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
    return (entry->kind == MESH__ENTRY_KIND__ENTRY_TEXT && strcmp(entry->sender, user) == 0) ||
           (entry->kind == MESH__ENTRY_KIND__ENTRY_ADDED && names(entry, user)) || ends_membership(entry, user);
}

bool store_unread_is_deletion(const Mesh__Entry *entry, const char *user)
{
    return entry->kind == MESH__ENTRY_KIND__ENTRY_DELETED && (entry->n_users == 0 || names(entry, user));
}

/* ---- the row ---- */

/* Returns the number of remembered deletions up to `count`. */
static size_t deleted_up_to(const Store__UserChatRow *row, uint64_t count)
{
    size_t n = 0;
    while (n < row->n_deleted_counts && row->deleted_counts[n] <= count) {
        n++;
    }
    return n;
}

static bool is_unread(const Store__UserChatRow *row, const Mesh__ChatState *state, uint64_t count)
{
    size_t n = deleted_up_to(row, count);
    return count > store_unread_position(row, state) && (n == 0 || row->deleted_counts[n - 1] != count);
}

bool store_unread_contains(const Store__UserChatRow *row, const Mesh__ChatState *state, const Mesh__Entry *entry)
{
    if (entry->kind == MESH__ENTRY_KIND__ENTRY_TEXT) {
        return is_unread(row, state, entry->count);
    }
    if (entry->ref_count == 0 && !entry->ref_imported) { /* the chat's shard was at a lower level */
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
    /* The second value is higher only if the list has overflowed. It keeps `seen` from decreasing. */
    row->deleted_unread = mesh_max(row->n_deleted_counts, seen - mesh_min(seen, count));
    return true;
}

void store_unread_delete(mesh_arena *arena, Store__UserChatRow *row, const Mesh__ChatState *state, uint64_t count)
{
    if (!is_unread(row, state, count)) {
        return;
    }
    size_t n = row->n_deleted_counts + 1, at = deleted_up_to(row, count);
    uint64_t *counts = mesh_arena_alloc(arena, n * sizeof *counts);
    for (size_t i = 0; i < n; i++) {
        counts[i] = i == at ? count : row->deleted_counts[i < at ? i : i - 1];
    }
    row->read_count = store_unread_position(row, state);
    row->n_deleted_counts = mesh_min(n, STORE_UNREAD_DELETED_MAX);
    row->deleted_counts = counts + (n - row->n_deleted_counts);
    /* A message that has dropped out of the list can be deleted twice: for this user, and then for everyone. The limit
     * keeps that from hiding a future message. */
    row->deleted_unread += row->read_count + row->deleted_unread < row->count ? 1 : 0;
}

/* ---- new entries ---- */

void store_unread_on_entry(store_fsm *fsm, store_user *user, const Mesh__Entry *entry, Store__UserChatRow *row)
{
    bool deletes = store_unread_is_deletion(entry, user->id);
    /* For the user's own message, the caller sets own_count. That is enough unless there are deletions to forget. */
    if (store_unread_is_cleared_by(entry, user->id) &&
        (entry->kind != MESH__ENTRY_KIND__ENTRY_TEXT || row->deleted_unread > 0)) {
        (void)store_unread_advance(row, entry->count);
    }
    if (!deletes && !ends_membership(entry, user->id)) {
        return;
    }
    store_state_item *item = user->is_placeholder ? NULL : store_state_feed_chat(fsm, user, entry->chat);
    Mesh__ChatState *state = item != NULL ? item->row.chat : NULL;
    uint64_t before = deletes ? store_unread_seen(row, state) : 0;
    if (deletes) {
        row->count = entry->count;
        store_unread_delete(fsm->arena, row, state, entry->ref_count);
    }
    uint64_t seen = store_unread_seen(row, state);
    if (state != NULL && seen > before && seen > state->read_count) {
        state->read_count = seen;
        item->changed = true;
    }
}
