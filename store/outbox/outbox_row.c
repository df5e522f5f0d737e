/* Counts the pending items of each outbox row, and reads rows and entries from the database. Fully delivered rows are
 * reported to store/core/jobs.c, which deletes them through the log. */
#include <stdlib.h>
#include <string.h>

#include "mesh/base/alloc.h"
#include "mesh/base/array.h"
#include "mesh/base/num.h"
#include "mesh/msg/content_check.h"
#include "store/apply/common/entry.h"
#include "store/apply/common/entry_resolve.h"
#include "store/apply/user/inbox/copy_merge.h"
#include "store/outbox/outbox_state.h"

#define POSITION(id) ((id) & ((1u << STORE_OUTBOX_ROW_SHIFT) - 1))

/* Limits of a part. The rest of MESH_WIRE_ELEMENTS and MESH_MSG_MAX is for the recipients and the entry's content. */
#define PART_ELEMENTS 4000
#define PART_BYTES (128u * 1024)

/* ---- reference counts ---- */

store_outbox_row *store_outbox_row_new(store_outbox *ob, uint64_t index, size_t n)
{
    store_outbox_row *row = mesh_alloc(sizeof *row + n * sizeof *row->routes);
    row->index = index;
    row->left = 1;
    mesh_table_put(ob->rows, mesh_table_u64(&row->index), row);
    return row;
}

store_outbox_row *store_outbox_row_of(store_outbox *ob, uint64_t id)
{
    uint64_t index = id >> STORE_OUTBOX_ROW_SHIFT;
    return mesh_table_get(ob->rows, mesh_table_u64(&index));
}

static void settle(store_outbox *ob, store_outbox_row *row)
{
    if (--row->left > 0) {
        return;
    }
    MESH_ARRAY_GROW(ob->done, ob->n_done, ob->cap_done, 256);
    ob->done[ob->n_done++] = row->index;
    mesh_table_remove(ob->rows, mesh_table_u64(&row->index));
    free(row);
}

void store_outbox_row_read(store_outbox *ob, store_outbox_row *row)
{
    settle(ob, row);
}

void store_outbox_hold(store_outbox_row *row, uint64_t id)
{
    row->left += row->routes[POSITION(id)]++ == 0 ? 1 : 0;
}

void store_outbox_release(store_outbox *ob, store_outbox_row *row, uint64_t id)
{
    if (--row->routes[POSITION(id)] == 0) {
        ob->backlog--;
        settle(ob, row);
    }
}

void store_outbox_keep_if_bad(store_outbox *ob, store_outbox_row *row, uint64_t id)
{
    if (ob->fsm->error != MESH_OK && store_fsm_recover(ob->fsm)) {
        store_outbox_hold(row, id);
    }
}

/* ---- database reads ---- */

mesh_err store_outbox_unpack(store_outbox *ob, uint64_t index, mesh_slice value, const Store__OutboxRow **row_p)
{
    mesh_arena_reset(ob->row_arena);
    ob->read_row = store_row_unpack(value, &store__outbox_row__descriptor, ob->row_arena);
    if (ob->read_row == NULL) {
        store_row_note_undecodable(store_kv_work(ob->fsm->kv));
        return MESH_CORRUPT;
    }
    ob->read_index = index;
    *row_p = ob->read_row;
    return MESH_OK;
}

/* The most recently read row is cached, because consecutive queued items are usually in the same row. */
const Store__OutboxItem *store_outbox_item(store_outbox *ob, uint64_t id)
{
    const Store__OutboxRow *row = ob->read_row;
    uint64_t index = id >> STORE_OUTBOX_ROW_SHIFT;
    if (row == NULL || ob->read_index != index) {
        store_key key;
        store_key_outbox(&key, index);
        if (store_row_get_bytes(ob->fsm->kv, &key, &ob->value) != MESH_OK ||
            store_outbox_unpack(ob, index, mesh_buf_slice(&ob->value), &row) != MESH_OK) {
            ob->fsm->error = MESH_CORRUPT;
            return NULL;
        }
    }
    if (POSITION(id) >= row->n_items) {
        ob->fsm->error = MESH_CORRUPT;
        return NULL;
    }
    return row->items[POSITION(id)];
}

mesh_err store_outbox_withhold(store_outbox *ob, mesh_arena *arena, Mesh__Entry *entry)
{
    store_chat *chat;
    if (entry->edited_seq == 0 && entry->quote == NULL) {
        return MESH_OK;
    }
    mesh_err err = store_chats_get(ob->fsm->chats, entry->chat, &chat);
    if (err == MESH_OK) {
        store_entry_resolve_send(arena, chat, entry);
    }
    return err;
}

Mesh__Entry *store_outbox_entry(store_outbox *ob, const char *chat, uint64_t seq)
{
    Mesh__Entry *entry;
    mesh_err err = store_entry_read(ob->fsm, ob->arena, mesh_ring_slot(ob->fsm->ring, chat), chat, seq,
                                    STORE_ON_COLD_SKIP, &entry);
    err = err == MESH_OK ? store_outbox_withhold(ob, ob->arena, entry) : err;
    if (err == MESH_NOT_FOUND) {
        store_entry_log_missing(ob->fsm, chat, seq);
    } else if (err != MESH_OK) {
        ob->fsm->error = MESH_CORRUPT;
    } else {
        mesh_content_repair(entry, ob->arena);
    }
    return err == MESH_OK ? entry : NULL;
}

/* Returns the end of the part that starts at `first`, in the entry's list of n notices or erased users. */
static size_t end_of_part(const Mesh__Entry *entry, size_t first, size_t n)
{
    size_t elements = 0, bytes = 0;
    for (size_t i = first; i < n; i++) {
        if (entry->n_marks > 0) {
            elements += 2 + mesh_wire_elements(entry->marks[i]); /* with the notice itself and its recipient */
            bytes += mesh_wire_size(entry->marks[i]);
        } else {
            elements++;
            bytes += strlen(entry->erased_users[i]);
        }
        if (i > first && (elements > PART_ELEMENTS || bytes > PART_BYTES)) {
            return i;
        }
    }
    return n;
}

void store_outbox_narrow(Mesh__Entry *entry, store_outbox_part *part)
{
    const size_t n = entry->n_marks > 0 ? entry->n_marks : entry->n_erased_users;
    const size_t first = mesh_min(part->first, n), end = end_of_part(entry, first, n);
    part->next = end < n ? end : 0;
    if (entry->n_marks > 0) {
        entry->marks += first;
        entry->n_marks = end - first;
    } else if (entry->n_erased_users > 0) {
        entry->erased_users += first;
        entry->n_erased_users = end - first;
    }
}

bool store_outbox_has_parts(const Mesh__Entry *entry)
{
    const size_t n = entry->n_marks > 0 ? entry->n_marks : entry->n_erased_users;
    return end_of_part(entry, 0, n) < n;
}

/* ---- recipients ---- */

/* Decides which former members must receive chat entry `seq`, because it modifies an entry that they already have.
 * Returns the seq of the oldest modified entry, such as the target of an edit, or one of two special values:
 *   - 1 if any entry may be affected, because a user was erased, the chat was deleted or messages expired.
 *   - UINT64_MAX if no former member needs the entry. */
static uint64_t first_affected(store_outbox *ob, const char *chat, uint64_t seq)
{
    Mesh__Entry *entry;
    if (!ob->fsm->sharded) {
        return UINT64_MAX;
    }
    mesh_arena_reset(ob->fsm->row_arena);
    mesh_err err = store_entry_read_row(ob->fsm, ob->fsm->row_arena, chat, seq, STORE_ON_COLD_SKIP, &entry);
    if (err != MESH_OK) {
        ob->fsm->error = err == MESH_NOT_FOUND ? ob->fsm->error : MESH_CORRUPT;
        return UINT64_MAX;
    }
    if (entry->erased || entry->n_erased_users > 0 || entry->chat_deleted || entry->expired_seq > 0) {
        return 1;
    }
    return store_copy_merge_is_change(entry) ? entry->ref_seq : UINT64_MAX;
}

/* Returns true if the chat entry announces that messages have expired. Such an entry must be delivered even to inboxes
 * on this shard that already have it. An inbox that moved here from another shard may have brought a copy of an expired
 * message, and the delivery removes that copy. */
static bool announces_expiry(store_outbox *ob, const char *chat, uint64_t seq)
{
    Mesh__Entry *entry;
    store_chat *state;
    if (!ob->fsm->sharded || store_chats_get(ob->fsm->chats, chat, &state) != MESH_OK || state->expired_seq == 0) {
        return false;
    }
    mesh_arena_reset(ob->fsm->row_arena);
    mesh_err err = store_entry_read_row(ob->fsm, ob->fsm->row_arena, chat, seq, STORE_ON_COLD_SKIP, &entry);
    ob->fsm->error = err == MESH_OK || err == MESH_NOT_FOUND ? ob->fsm->error : MESH_CORRUPT;
    return err == MESH_OK && entry->expired_seq > 0;
}

/* Call if a recipient's position cannot be read. The recipient then gets the delivery, and is skipped if it needs a bad
 * row (store/integrity/screen.h). */
static void leave_to_inbox(store_outbox *ob)
{
    if (ob->fsm->error == MESH_OK) {
        ob->fsm->error = MESH_CORRUPT;
        (void)store_fsm_recover(ob->fsm);
    }
}

/* Adds a former member of the chat as an update-only recipient. The delivery then updates the copies of chat entries on
 * that user's shard, but adds nothing to the inbox.
 *
 * An inbox on this shard reads the chat's own rows, which are already up to date, so it needs the delivery in only two
 * cases:
 *   - The inbox lacks entries up to `span_end`, where the membership ended. A late delivery could still add old text.
 *   - Entry `seq` announces that messages have expired. An inbox that moved here may have brought copies of them. */
static void add_former(store_outbox *ob, const char *chat, const char *user, uint64_t seq, uint64_t span_end)
{
    uint64_t last = 0, ignored;
    mesh_slot slot = mesh_ring_slot(ob->fsm->ring, user);
    mesh_arena_reset(ob->fsm->row_arena);
    if (store_fsm_owns(ob->fsm, slot) &&
        store_entry_position(ob->fsm, ob->fsm->row_arena, slot, user, chat, &last, &ignored) != MESH_OK) {
        last = 0;
        leave_to_inbox(ob);
    }
    bool needed = last < span_end || announces_expiry(ob, chat, seq);
    Mesh__Recipient *to = needed ? store_split_add(ob->split, user, seq, 0) : NULL;
    if (to != NULL) {
        to->update_only = true;
        to->span_end = span_end;
    }
}

store_share *store_outbox_share(store_outbox *ob, const char *chat_id, uint64_t seq, size_t only,
                                const uint64_t *inbox_seqs, size_t *n_p)
{
    store_chat *chat;
    store_split_begin(ob->split, only);
    if (store_chats_get(ob->fsm->chats, chat_id, &chat) != MESH_OK) {
        ob->fsm->error = MESH_CORRUPT;
        return store_split_end(ob->split, n_p);
    }
    /* The seq of the oldest chat entry that entry `seq` modifies, or 0 if not looked up yet. The lookup reads the
     * database, so it is delayed until the loop finds a former member. */
    uint64_t affected = 0;
    for (size_t i = 0; i < chat->n_members; i++) {
        const store_member *member = chat->members[i];
        if (store_member_entitled(member, seq)) {
            store_split_add(ob->split, member->user, store_member_prev(member, seq),
                            inbox_seqs != NULL ? inbox_seqs[i] : 0);
            continue;
        }
        uint64_t end = store_member_end(member, seq);
        affected = affected == 0 && end > 0 ? first_affected(ob, chat_id, seq) : affected;
        if (end > 0 && end >= affected) {
            add_former(ob, chat_id, member->user, seq, end);
        }
    }
    store_share *shares = store_split_end(ob->split, n_p);
    for (size_t i = 0; i < *n_p; i++) {
        /* Create the queue for this router and destination shard. It may be missing if the ring has just changed. */
        store_outbox_route_make(ob, shares[i].route);
    }
    return shares;
}

/* Returns true if the user may still need entry `seq` of the chat. Only inboxes on this shard can be checked, so the
 * result is always true for users of other shards. */
static bool needs_delivery(store_outbox *ob, const char *chat, uint64_t seq, Mesh__Recipient *user)
{
    Store__UserChatRow position;
    store_key key;
    mesh_slot slot = mesh_ring_slot(ob->fsm->ring, user->user);
    if (user->update_only || !store_fsm_owns(ob->fsm, slot)) {
        return true;
    }
    store_key_user_chat(&key, slot, user->user, chat);
    if (store_entry_user_chat(ob->fsm, ob->arena, &key, false, &position) != MESH_OK) {
        leave_to_inbox(ob);
        return true;
    }
    /* position.inbox_seq is the chat's last inbox row, which may be a channel notice that followed the entry. Without
     * an inbox_seq, the router appends the entry again, and the sessions then read the inbox. */
    bool is_last_row = position.last_seq == seq && position.news_seq < seq;
    user->inbox_seq = is_last_row ? position.inbox_seq : 0;
    user->era = is_last_row ? ob->fsm->eras[slot] : 0;
    return position.last_seq <= seq;
}

store_share *store_outbox_share_again(store_outbox *ob, const char *chat, uint64_t seq, size_t route)
{
    size_t n;
    store_share *share = store_outbox_share(ob, chat, seq, route, NULL, &n);
    if (n == 0) {
        return NULL;
    }
    if (store_split_shard(ob->split, route) == ob->fsm->shard && !announces_expiry(ob, chat, seq)) {
        size_t kept = 0;
        for (size_t i = 0; i < share->n_users && ob->fsm->error == MESH_OK; i++) {
            if (needs_delivery(ob, chat, seq, share->users[i])) {
                share->users[kept++] = share->users[i];
            }
        }
        share->n_users = kept;
    }
    return share->n_users > 0 && ob->fsm->error == MESH_OK ? share : NULL;
}

static bool is_due_later_entry(const store_chat *chat, const char *user, uint64_t seq)
{
    const store_member *member = store_chat_member(chat, user);
    const uint64_t next = member != NULL && store_member_entitled(member, seq) ? store_member_next(member, seq) : 0;
    return next != 0 && next <= chat->head_seq;
}

bool store_outbox_is_superseded(store_outbox *ob, const store_delivery *d, const Mesh__Delivered *delivered)
{
    store_chat *chat;
    /* An entry is sent again to announce an erasure. An inbox that already has it reports no gap. */
    bool is_superseded = d->seq != 0 && first_affected(ob, d->chat, d->seq) != 1 && ob->fsm->error == MESH_OK &&
                         store_chats_get(ob->fsm->chats, d->chat, &chat) == MESH_OK;
    for (size_t i = 0; i < delivered->n_skipped && is_superseded; i++) {
        is_superseded = is_due_later_entry(chat, delivered->skipped[i], d->seq);
    }
    for (size_t i = 0; i < delivered->n_gaps && is_superseded; i++) {
        is_superseded = is_due_later_entry(chat, delivered->gaps[i]->user, d->seq);
    }
    return is_superseded;
}
