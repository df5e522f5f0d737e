/* Reconciles shards that were backed up at different times, before a restore writes them.
 *
 * It makes two passes over each shard. The first compares its users' inbox positions with the chats on other shards.
 * The second compares its chats' members with the inboxes, read positions and guest marks on other shards. */
#include "store/recovery/restore_repair.h"

#include <stdlib.h>
#include <string.h>

#include "mesh/base/alloc.h"
#include "mesh/base/array.h"
#include "mesh/base/num.h"
#include "mesh/version.h"
#include "mesh/wire/wire.h"
#include "store.pb-c.h"
#include "store/apply/cold/cold_index.h"
#include "store/apply/common/deleted_index.h"
#include "store/apply/common/entry.h"
#include "store/apply/reconcile/chat_end.h"
#include "store/apply/reconcile/rewind.h"
#include "store/apply/user/blocks.h"
#include "store/apply/user/unread/unread.h"
#include "store/kv/key.h"
#include "store/kv/scan.h"
#include "store/recovery/restore_channels.h"
#include "store/recovery/restore_copies.h"
#include "store/recovery/restore_threads.h"

#define REDELIVERIES_PER_ROW 1024 /* items in one outbox row */
#define KEY_HEAD STORE_KEY_SLOT   /* bytes of a key before its first id */

typedef struct repairer {
    const mesh_ring *ring;
    restore_shard *shards;
    size_t n, at; /* n: number of shards. at: index of the shard being scanned. */
    store_restore_counts *counts;
    mesh_arena *arena; /* scratch memory for checking one row */
    mesh_buf value, key;
    /* The ID of the user whose rows the first pass is scanning. */
    mesh_buf user;
    uint64_t left; /* number of chats removed from this user's chat list */
    /* How many of the removed chats the user had created, written in or accepted (`answered`), and how many were still
     * unanswered after another user had added this user (`asked`). The user's row has the same two counters
     * (store/apply/user/blocks.h), and end_user() subtracts these numbers from them. */
    uint32_t answered, asked;
    /* The ID of the chat whose members are being compared with their inboxes (the second pass). */
    mesh_buf chat;
    uint64_t head_count;
    /* `head` is the last seq of the current chat. `ends` lists the seqs to deliver again, sorted and without
     * duplicates. Each member whose inbox is behind contributes one seq: the last one that this member may read. */
    uint64_t head, *ends;
    size_t n_ends, cap_ends;
    /* entries to redeliver that are not in an outbox row yet */
    mesh_arena *redelivery_arena;
    Store__OutboxItem *owed[REDELIVERIES_PER_ROW];
    size_t n_owed;
} repairer;

/* ---- rows ---- */

static mesh_err get_row(repairer *m, const restore_shard *shard, const store_key *key,
                        const ProtobufCMessageDescriptor *desc, void *row_p)
{
    return store_row_get(shard->kv, key, desc, m->arena, &m->value, row_p);
}

void restore_put_row(restore_shard *shard, const store_key *key, const void *row)
{
    mesh_buf value = { 0 };
    mesh_wire_pack(row, &value);
    store_kv_batch_put(shard->extra, store_key_slice(key), mesh_buf_slice(&value));
    mesh_buf_fini(&value);
}

mesh_err restore_pass_bad_row(restore_shard *shard, mesh_err err)
{
    shard->unreconciled += err == MESH_CORRUPT ? 1 : 0;
    return err == MESH_CORRUPT ? MESH_OK : err;
}

static store_chat_source source_of(repairer *m, const char *chat)
{
    const mesh_slot slot = mesh_ring_slot(m->ring, chat);
    return (store_chat_source){ m->shards[mesh_ring_shard(m->ring, slot)].kv, m->arena, slot, chat };
}

/* Reads the chat's item in the user's state feed. A missing item is returned as an empty one. */
static mesh_err get_state(repairer *m, const char *user, const char *chat, const Mesh__ChatState **state_p)
{
    static const Mesh__ChatState none = MESH__CHAT_STATE__INIT;
    const Mesh__StateItem *item;
    store_key key;
    store_key_state(&key, mesh_ring_slot(m->ring, user), user, chat);
    mesh_err err =
        get_row(m, &m->shards[mesh_ring_shard_of(m->ring, user)], &key, &mesh__state_item__descriptor, &item);
    *state_p = err == MESH_OK && item->chat != NULL ? item->chat : &none;
    return err == MESH_NOT_FOUND ? MESH_OK : err;
}

typedef mesh_err row_fn(repairer *m, const char *id, const char *second, const ProtobufCMessage *row);

/* Calls fn, in key order, for each row of a table whose keys contain two IDs. */
static mesh_err each_row(repairer *m, char table, const ProtobufCMessageDescriptor *desc, row_fn *fn)
{
    mesh_err err = MESH_OK;
    store_scan scan = store_scan_table(m->shards[m->at].kv, table);
    while (store_scan_next(&scan) && err == MESH_OK) {
        mesh_slice key = scan.key;
        mesh_buf_clear(&m->key);
        mesh_buf_put(&m->key, key.data, key.size);
        mesh_buf_put(&m->key, "", 1);
        const char *id = (const char *)m->key.data + KEY_HEAD;
        size_t size = key.size > KEY_HEAD ? strlen(id) : 0;
        mesh_arena_reset(m->arena);
        ProtobufCMessage *row = store_row_unpack(scan.value, desc, m->arena);
        if (size == 0 || KEY_HEAD + size + 1 >= key.size || row == NULL) {
            err = MESH_CORRUPT;
        } else if (mesh_ring_shard_of(m->ring, id) == m->at) { /* skip leftover rows of a slot that has moved away */
            err = fn(m, id, id + size + 1, row);
        }
        err = restore_pass_bad_row(&m->shards[m->at], err);
    }
    return store_scan_close(&scan, err);
}

static bool is_current(const mesh_buf *current, const char *id)
{
    return current->size > 0 && strcmp((const char *)current->data, id) == 0;
}

static void set_current(mesh_buf *current, const char *id)
{
    mesh_buf_clear(current);
    mesh_buf_put(current, id, strlen(id) + 1);
}

/* ---- first pass: inbox positions that are ahead of their chats ---- */

/* Call after the last chat of a user has been checked. If the repair removed chats from the user's chat list, subtracts
 * them from the chat counts in the user's row. */
static mesh_err end_user(repairer *m)
{
    restore_shard *shard = &m->shards[m->at];
    Store__UserRow *row;
    store_key key;
    if (m->left == 0) {
        return MESH_OK;
    }
    store_key_user(&key, mesh_ring_slot(m->ring, (const char *)m->user.data), (const char *)m->user.data);
    mesh_err err = get_row(m, shard, &key, &store__user_row__descriptor, &row);
    if (err == MESH_OK) {
        row->chats -= mesh_min(m->left, row->chats);
        row->answered -= (uint32_t)mesh_min(m->answered, row->answered);
        row->asked -= (uint32_t)mesh_min(m->asked, row->asked);
        restore_put_row(shard, &key, row);
    }
    m->counts->chats_removed += m->left;
    m->left = 0;
    m->answered = m->asked = 0;
    return err == MESH_NOT_FOUND ? MESH_OK : restore_pass_bad_row(shard, err);
}

/* Counts the unread messages in one tree of the chat's index of deletions: the user's own, or the shared one (""). */
static mesh_err recount_indexed(repairer *m, const char *tree, const char *chat, Store__UserChatRow *row)
{
    store_key key;
    store_key_deleted(&key, mesh_ring_slot(m->ring, chat), chat, tree, 0);
    store_scan scan = store_scan_numbered(m->shards[mesh_ring_shard_of(m->ring, chat)].kv, &key);
    while (store_scan_next(&scan)) {
        uint64_t first;
        if (!store_deleted_index_is_leaf(store_key_number(scan.key), &first)) {
            continue;
        }
        const Store__DeletedRow *leaf = store_scan_unpack(&scan, &store__deleted_row__descriptor, m->arena);
        for (size_t i = 0; leaf != NULL && i < leaf->n_sums; i++) {
            if (leaf->sums[i] > 0) {
                store_unread_delete(m->arena, row, NULL, first + i);
            }
        }
    }
    return store_scan_close(&scan, MESH_OK);
}

/* The user's row for a chat lists the unread messages that were deleted. Rebuilds that list from the restored chat,
 * because the chat's backup may predate some of the deletions. */
static mesh_err recount_deleted(repairer *m, const char *user, const char *chat, Store__UserChatRow *row)
{
    const Store__ColdBlockRow *block = store_chat_end_block(source_of(m, chat), row->last_seq);
    if (block != NULL && store_cold_index_count(block, block->last_seq) > store_unread_position(row, NULL)) {
        /* The scan below would miss the deletions that are cold. */
        mesh_err err = recount_indexed(m, "", chat, row);
        return err == MESH_OK ? recount_indexed(m, user, chat, row) : err;
    }
    store_key key;
    store_key_entry(&key, mesh_ring_slot(m->ring, chat), chat, row->last_seq);
    store_scan scan = store_scan_numbered(m->shards[mesh_ring_shard_of(m->ring, chat)].kv, &key);
    mesh_arena *arena = mesh_arena_new();
    for (store_scan_next(&scan); scan.valid; store_scan_prev(&scan)) {
        mesh_arena_reset(arena);
        const Mesh__Entry *entry = store_scan_unpack(&scan, &mesh__entry__descriptor, arena);
        if (entry == NULL || entry->count <= store_unread_position(row, NULL)) {
            break;
        }
        if (store_unread_is_deletion(entry, user)) {
            store_unread_delete(m->arena, row, NULL, entry->ref_count);
        }
    }
    mesh_arena_destroy(&arena);
    return store_scan_close(&scan, MESH_OK);
}

/* Rewinds the user's row and state feed item for a chat on another shard, and saves the item. */
static mesh_err rewind_position(repairer *m, const char *user, const char *chat, Store__UserChatRow *row,
                                Mesh__ChatEnd *end, store_rewind *rewound)
{
    Mesh__ChatState none = MESH__CHAT_STATE__INIT;
    Mesh__StateItem *item;
    store_key key;
    store_key_state(&key, mesh_ring_slot(m->ring, user), user, chat);
    mesh_err err = get_row(m, &m->shards[m->at], &key, &mesh__state_item__descriptor, &item);
    Mesh__ChatState *state = err == MESH_OK && item->chat != NULL ? item->chat : &none;
    const Mesh__InboxEnd inbox = store_rewind_describe(row, state);
    if (err == MESH_OK || err == MESH_NOT_FOUND) {
        err = store_chat_end_read(source_of(m, chat), user, &inbox, end);
    }
    if (err != MESH_OK) {
        return err;
    }
    *rewound = store_rewind_position(row, state, end);
    if (rewound->needs_recount) {
        err = recount_deleted(m, user, chat, row);
    }
    bool has_changed = store_rewind_state(state, row, *rewound, end);
    if (rewound->is_ahead && end->readable_seq == 0) {
        has_changed |= store_rewind_clear_flags(state);
    }
    if (has_changed && state != &none) {
        restore_put_row(&m->shards[m->at], &key, item);
    }
    return err;
}

/* Returns true if the notice of a post is still due, or was sent but has not given the inbox its unread badge. */
static bool lacks_news(const restore_subscription *found, const Store__UserChatRow *row)
{
    const Store__SubscriberRow *s = found->subscriber;
    const uint64_t seen = mesh_max(row->news_seq, s->read_seq);
    return seen < found->post_seq &&
           (s->queue_number != 0 ? s->known < found->post_seq : s->known > seen && row->count <= s->read_count);
}

/* Each restored channel sends a notice to all of its subscribers (restore_channels_rescan), and a new notice moves the
 * channel to the top of the chat list. If both shards agree on the subscription, this function saves `row` with what
 * that notice will report, so that the inbox treats it as a duplicate. The notice must take effect if either
 * shard has unread announcements, because it brings the current list. */
static mesh_err anticipate_notice(repairer *m, const char *user, const char *chat, Store__UserChatRow *row)
{
    if (!store_entry_user_is_subscriber(row) || row->standing == STORE_STANDING_LEFT || row->n_announcements > 0) {
        return MESH_OK;
    }
    const restore_shard *shard = &m->shards[mesh_ring_shard_of(m->ring, chat)];
    const Store__ChatRow *channel;
    restore_subscription found;
    store_key key;
    store_key_chat(&key, mesh_ring_slot(m->ring, chat), chat);
    mesh_err err = restore_channels_lookup(shard->kv, m->arena, mesh_ring_slot(m->ring, chat), chat, user, &found);
    err = err == MESH_OK ? get_row(m, shard, &key, &store__chat_row__descriptor, &channel) : err;
    if (err == MESH_OK && found.subscriber != NULL && !channel->deleted && !lacks_news(&found, row) &&
        !found.has_announcements) {
        err = store_chat_end_head(source_of(m, chat), &row->news_seq, &row->count);
        row->roster_version = found.roster_version + 1;
        store_key_user_chat(&key, mesh_ring_slot(m->ring, user), user, chat);
        restore_put_row(&m->shards[m->at], &key, row);
    }
    return err == MESH_NOT_FOUND ? MESH_OK : err;
}

static mesh_err on_position(repairer *m, const char *user, const char *chat, const ProtobufCMessage *stored)
{
    Store__UserChatRow row = *(const Store__UserChatRow *)stored;
    mesh_err err = MESH_OK;
    if (!is_current(&m->user, user)) {
        err = end_user(m);
        set_current(&m->user, user);
    }
    if (err != MESH_OK || mesh_ring_shard_of(m->ring, chat) == m->at) {
        return err == MESH_OK ? anticipate_notice(m, user, chat, &row) : err;
    }
    Mesh__ChatEnd end;
    store_rewind rewound;
    err = rewind_position(m, user, chat, &row, &end, &rewound);
    if (err != MESH_OK || !rewound.is_ahead) {
        return err == MESH_OK ? anticipate_notice(m, user, chat, &row) : err;
    }
    store_key key;
    store_key_user_chat(&key, mesh_ring_slot(m->ring, user), user, chat);
    m->counts->rewound++;
    if (end.readable_seq == 0) {
        store_kv_batch_delete(m->shards[m->at].extra, store_key_slice(&key));
        m->left++;
        m->answered += row.standing == STORE_STANDING_ANSWERED ? 1 : 0;
        m->asked += row.standing == STORE_STANDING_ASKED ? 1 : 0;
        return MESH_OK;
    }
    if (end.is_present && row.standing == STORE_STANDING_LEFT && !mesh_id_is_direct(chat)) {
        /* The chat has lost the departure. This standing leaves the user's counts of chats as they are. */
        row.standing = STORE_STANDING_ASSIGNED;
    }
    restore_put_row(&m->shards[m->at], &key, &row);
    return anticipate_notice(m, user, chat, &row);
}

/* ---- second pass: chats that are ahead of their members' inboxes ---- */

static void flush_redeliveries(repairer *m)
{
    restore_shard *shard = &m->shards[m->at];
    Store__OutboxRow row = STORE__OUTBOX_ROW__INIT;
    store_key key;
    if (m->n_owed > 0) {
        row.n_items = m->n_owed;
        row.items = m->owed;
        store_key_outbox(&key, ++shard->index);
        restore_put_row(shard, &key, &row);
    }
    m->n_owed = 0;
    mesh_arena_reset(m->redelivery_arena);
}

/* Adds an empty item to the outbox row that is being built. Allocate the item's fields in redelivery_arena. */
static Store__OutboxItem *add_item(repairer *m)
{
    if (m->n_owed == REDELIVERIES_PER_ROW) {
        flush_redeliveries(m);
    }
    Store__OutboxItem *item = mesh_arena_alloc(m->redelivery_arena, sizeof *item);
    store__outbox_item__init(item);
    return m->owed[m->n_owed++] = item;
}

/* Call after the last member of a chat has been checked. Queues the chat entries in m->ends for redelivery, in the
 * ascending order that the outbox requires. */
static void end_chat(repairer *m)
{
    for (size_t i = 0; i < m->n_ends; i++) {
        Store__OutboxItem *item = add_item(m);
        item->chat = mesh_arena_strdup(m->redelivery_arena, (const char *)m->chat.data);
        item->seq = m->ends[i];
    }
    m->counts->redelivered += m->n_ends;
    m->n_ends = 0;
}

static void add_end(repairer *m, uint64_t end)
{
    size_t at = m->n_ends;
    while (at > 0 && m->ends[at - 1] > end) {
        at--;
    }
    if (at > 0 && m->ends[at - 1] == end) {
        return;
    }
    MESH_ARRAY_GROW(m->ends, m->n_ends, m->cap_ends, 16);
    memmove(m->ends + at + 1, m->ends + at, (m->n_ends - at) * sizeof *m->ends);
    m->ends[at] = end;
    m->n_ends++;
}

static void queue_marks(repairer *m, Mesh__Marks marks)
{
    Mesh__Marks *list[1] = { &marks };
    Mesh__Entry envelope = MESH__ENTRY__INIT;
    envelope.chat = marks.to;
    envelope.n_marks = 1;
    envelope.marks = list;
    mesh_buf_clear(&m->value);
    mesh_wire_pack(&envelope, &m->value);
    Store__OutboxItem *item = add_item(m);
    item->marks.len = m->value.size;
    item->marks.data = memcpy(mesh_arena_alloc(m->redelivery_arena, m->value.size), m->value.data, m->value.size);
}

/* Queues an outbox item that reports the member's read position from the chat's shard to the user's shard, as a `read`
 * request does. */
static void queue_notice(repairer *m, const char *chat, const char *user, const Store__MemberRow *member, bool authored)
{
    Mesh__Marks marks = MESH__MARKS__INIT;
    marks.to = (char *)(uintptr_t)user;
    marks.chat = (char *)(uintptr_t)chat;
    marks.read_seq = member->read_seq;
    marks.read_count = member->read_count;
    marks.authored = authored; /* restores the row of an imported author instead of the read position */
    queue_marks(m, marks);
}

/* Advances the read position in the chat's member row to `seq`, the position in the user's state feed. Does nothing if
 * the message at `seq` has expired. Expiry moves the feed's position past expired messages even if they are unread, so
 * copying that position could create a false read receipt. */
static mesh_err raise_member(repairer *m, const char *chat, const char *user, Store__MemberRow member, uint64_t seq,
                             uint64_t count)
{
    const Store__ChatRow *message;
    store_key key;
    store_key_chat(&key, mesh_ring_slot(m->ring, chat), chat);
    mesh_err err = get_row(m, &m->shards[m->at], &key, &store__chat_row__descriptor, &message);
    const Store__ChatRow *row = err == MESH_OK ? message : NULL;
    if (row == NULL || row->expired_seq == 0 || count > row->expired_count) {
        member.read_seq = mesh_max(member.read_seq, seq);
        member.read_count = mesh_max(member.read_count, count);
        store_key_member(&key, mesh_ring_slot(m->ring, chat), chat, user);
        restore_put_row(&m->shards[m->at], &key, &member);
    }
    return err == MESH_NOT_FOUND ? MESH_OK : err;
}

/* A user's read position is stored twice: in the member row on the chat's shard, and in the state feed on the user's
 * shard. The shards were backed up at different times, so the positions may differ. Sets both to the later position.
 * `end` is the last seq that the member may read. */
static mesh_err match_read_position(repairer *m, const char *chat, const char *user, const Store__MemberRow *member,
                                    const Store__UserChatRow *position, uint64_t end)
{
    const Mesh__ChatState *state;
    mesh_err err = get_state(m, user, chat, &state);
    uint64_t seq = mesh_min(state->read_seq, end);
    uint64_t count = mesh_min(mesh_min(state->read_count, store_unread_position(position, state)), m->head_count);
    if (err == MESH_OK && position->last_seq > end) {
        err = store_chat_end_limit_read(source_of(m, chat), user, state->read_seq, end, &count);
    }
    if (err != MESH_OK) {
        return err;
    }
    if ((member->read_seq > seq || member->read_count > count) &&
        m->shards[m->at].level >= STORE_GROUP_LEVEL_CONVERSATION) {
        queue_notice(m, chat, user, member, false);
    }
    bool behind = member->read_seq < seq || member->read_count < count;
    return behind ? raise_member(m, chat, user, *member, seq, count) : MESH_OK;
}

/* Like match_read_position, for the seq up to which the user has cleared the chat. */
static mesh_err match_cleared(repairer *m, const char *chat, const char *user, Store__MemberRow *member, uint64_t end)
{
    const Mesh__ChatState *state;
    mesh_err err = get_state(m, user, chat, &state);
    if (err != MESH_OK) {
        return err;
    }
    const uint64_t seq = mesh_min(state->cleared_seq, end);
    if (member->cleared_seq < seq) {
        store_key key;
        member->cleared_seq = seq;
        store_key_member(&key, mesh_ring_slot(m->ring, chat), chat, user);
        restore_put_row(&m->shards[m->at], &key, member);
    } else if (member->cleared_seq > seq) {
        Mesh__Marks marks = MESH__MARKS__INIT;
        marks.to = (char *)(uintptr_t)user;
        marks.chat = (char *)(uintptr_t)chat;
        marks.cleared_seq = member->cleared_seq;
        marks.clears_history = true;
        queue_marks(m, marks);
    }
    return MESH_OK;
}

/* Copies the user's guest mark to the member row. A notice could not lower the version of a copy that is ahead. */
static mesh_err match_guest_mark(repairer *m, const char *chat, const char *user, Store__MemberRow *member)
{
    const Store__UserRow *row;
    store_key key;
    store_key_user(&key, mesh_ring_slot(m->ring, user), user);
    mesh_err err = get_row(m, &m->shards[mesh_ring_shard_of(m->ring, user)], &key, &store__user_row__descriptor, &row);
    if (err != MESH_OK && err != MESH_NOT_FOUND) {
        return err;
    }
    const uint32_t version = err == MESH_OK ? row->guest_version : 0;
    if (member->guest_version != version) {
        member->guest_version = version;
        store_key_member(&key, mesh_ring_slot(m->ring, chat), chat, user);
        restore_put_row(&m->shards[m->at], &key, member);
    }
    return MESH_OK;
}

/* Repairs the member's copy of the mark of a deleted account. A newer mark is sent as a notice, which also makes the
 * chat replace its owner. */
static mesh_err match_deleted_mark(repairer *m, const char *chat, const char *user, Store__MemberRow *member)
{
    const Store__UserRow *row;
    store_key key;
    store_key_user(&key, mesh_ring_slot(m->ring, user), user);
    mesh_err err = get_row(m, &m->shards[mesh_ring_shard_of(m->ring, user)], &key, &store__user_row__descriptor, &row);
    if (err != MESH_OK && err != MESH_NOT_FOUND) {
        return err;
    }
    const uint32_t version = err == MESH_OK ? row->deleted_version : 0;
    if (member->deleted_version > version) {
        member->deleted_version = version;
        store_key_member(&key, mesh_ring_slot(m->ring, chat), chat, user);
        restore_put_row(&m->shards[m->at], &key, member);
    } else if (member->deleted_version < version) {
        Mesh__Marks marks = MESH__MARKS__INIT;
        marks.to = (char *)(uintptr_t)chat;
        marks.user = (char *)(uintptr_t)user;
        marks.deleted_version = version;
        queue_marks(m, marks);
    }
    return MESH_OK;
}

static mesh_err on_member(repairer *m, const char *chat, const char *user, const ProtobufCMessage *stored)
{
    Store__MemberRow member = *(const Store__MemberRow *)stored;
    uint32_t shard = mesh_ring_shard_of(m->ring, user);
    static const Store__UserChatRow none = STORE__USER_CHAT_ROW__INIT;
    mesh_err err = MESH_OK;
    if (!is_current(&m->chat, chat)) {
        end_chat(m);
        err = store_chat_end_head(source_of(m, chat), &m->head, &m->head_count);
        set_current(&m->chat, err == MESH_OK ? chat : "");
    }
    if (err == MESH_OK && shard != m->at) {
        err = match_guest_mark(m, chat, user, &member);
    }
    if (err == MESH_OK && shard != m->at) {
        err = match_deleted_mark(m, chat, user, &member);
    }
    uint64_t end = err == MESH_OK ? store_chat_end_of_member(&member, m->head) : 0;
    if (err != MESH_OK || shard == m->at || (end == 0 && !member.imported)) {
        return err;
    }
    const Store__UserChatRow *row;
    store_key key;
    store_key_user_chat(&key, mesh_ring_slot(m->ring, user), user, chat);
    err = get_row(m, &m->shards[shard], &key, &store__user_chat_row__descriptor, &row);
    if (err != MESH_OK && err != MESH_NOT_FOUND) {
        return err;
    }
    const Store__UserChatRow *position = err == MESH_OK ? row : &none;
    if (member.imported && !position->authored) {
        queue_notice(m, chat, user, &member, true);
    }
    if (position->last_seq < end) {
        add_end(m, end);
    }
    err = match_cleared(m, chat, user, &member, end);
    return err == MESH_OK && end > 0 ? match_read_position(m, chat, user, &member, position, end) : err;
}

/* ---- both passes ---- */

/* Queues a step of a chain again (store/apply/common/chain.h). If its slot has just moved, the step is in the outbox of
 * the previous shard, whose backup may lack it. */
static mesh_err on_step(repairer *m, const char *owner, const char *step_id, const ProtobufCMessage *stored)
{
    (void)owner;
    (void)step_id;
    queue_marks(m, *(const Mesh__Marks *)stored);
    return MESH_OK;
}

static mesh_err repair_shard(repairer *m)
{
    mesh_buf_clear(&m->user);
    mesh_buf_clear(&m->chat);
    mesh_err err = each_row(m, STORE_TABLE_USER_CHAT, &store__user_chat_row__descriptor, on_position);
    err = err == MESH_OK ? end_user(m) : err;
    err = err == MESH_OK ? each_row(m, STORE_TABLE_MEMBER, &store__member_row__descriptor, on_member) : err;
    if (err == MESH_OK) {
        err = each_row(m, STORE_TABLE_CHAIN_STEP, &mesh__marks__descriptor, on_step);
    }
    if (err == MESH_OK) {
        end_chat(m);
        flush_redeliveries(m);
    }
    return err;
}

mesh_err restore_repair_shards(const mesh_ring *ring, restore_shard *shards, size_t n, store_restore_counts *counts)
{
    mesh_err err = MESH_OK;
    repairer *m = mesh_alloc(sizeof *m);
    m->ring = ring;
    m->shards = shards;
    m->n = n;
    m->counts = counts;
    m->arena = mesh_arena_new();
    m->redelivery_arena = mesh_arena_new();
    for (m->at = 0; m->at < n && n > 1 && err == MESH_OK; m->at++) {
        err = repair_shard(m);
        err = err == MESH_OK ? restore_channels_rescan(shards[m->at].kv, shards[m->at].extra) : err;
        err = err == MESH_OK ? restore_threads_repair(ring, shards, m->at) : err;
        err = err == MESH_OK ? restore_copies_repair(ring, shards, m->at) : err;
        counts->unreconciled += shards[m->at].unreconciled;
    }
    mesh_arena_destroy(&m->arena);
    mesh_arena_destroy(&m->redelivery_arena);
    mesh_buf_fini(&m->value);
    mesh_buf_fini(&m->key);
    mesh_buf_fini(&m->user);
    mesh_buf_fini(&m->chat);
    free(m->ends);
    free(m);
    return err;
}
