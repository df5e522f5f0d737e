/* Reconciles shards that were backed up at different times, before a restore writes them.
 *
 * It makes two passes over each shard. The first compares its users' inbox positions with the chats on other shards.
 * The second compares its chats' members with the inboxes on other shards. */
#include "store/recovery/restore_repair.h"

#include <stdlib.h>
#include <string.h>

#include "mesh/alloc.h"
#include "mesh/array.h"
#include "mesh/num.h"
#include "mesh/wire.h"
#include "store.pb-c.h"
#include "store/apply/user/blocks.h"
#include "store/kv/key.h"

#define REDELIVERIES_PER_ROW 1024 /* items in one outbox row */
#define TABLE_POSITIONS 'u'
#define TABLE_MEMBERS 'p'
#define KEY_HEAD STORE_KEY_SLOT /* bytes of a key before its first id */

typedef struct repairer {
    const mesh_ring *ring;
    restore_shard *shards;
    size_t n, at; /* at is the shard being scanned */
    store_restore_counts *counts;
    mesh_arena *arena; /* for one row */
    mesh_buf value, key;
    /* first pass: the current user */
    mesh_buf user;
    uint64_t left;            /* chats removed from this user's list */
    uint32_t answered, asked; /* counts of the removed chats, by conversation state (store/apply/user/blocks.h) */
    /* second pass: the current chat */
    mesh_buf chat;
    uint64_t head, *ends; /* ends: the last missing seq of each lagging member, sorted and unique */
    size_t n_ends, cap_ends;
    /* entries to redeliver that are not in an outbox row yet */
    mesh_arena *redelivery_arena;
    Store__OutboxItem *owed[REDELIVERIES_PER_ROW];
    size_t n_owed;
} repairer;

/* ---- rows ---- */

static mesh_err get_row(repairer *m, const restore_shard *shard, const store_key *key,
                        const ProtobufCMessageDescriptor *desc, ProtobufCMessage **row_p)
{
    mesh_err err = store_kv_get(shard->kv, store_key_slice(key), &m->value);
    if (err != MESH_OK) {
        return err;
    }
    return mesh_wire_unpack(desc, mesh_buf_slice(&m->value), m->arena, row_p) == MESH_OK ? MESH_OK : MESH_CORRUPT;
}

void restore_put_row(restore_shard *shard, const store_key *key, const void *row)
{
    mesh_buf value = { 0 };
    mesh_wire_pack(row, &value);
    store_kv_batch_put(shard->extra, store_key_slice(key), mesh_buf_slice(&value));
    mesh_buf_fini(&value);
}

/* Reads the seq and count of the chat's last entry. Errors: MESH_NOT_FOUND if it has none. */
static mesh_err last_entry(repairer *m, const restore_shard *shard, const char *chat, uint64_t *seq_p,
                           uint64_t *count_p)
{
    store_key prefix;
    store_key_entries(&prefix, mesh_ring_slot(m->ring, chat), chat);
    store_kv_iter *it = store_kv_iter_new(shard->kv, store_key_slice(&prefix));
    store_kv_iter_last(it);
    mesh_err err = store_kv_iter_valid(it) ? MESH_OK : store_kv_iter_status(it);
    if (err == MESH_OK && !store_kv_iter_valid(it)) {
        err = MESH_NOT_FOUND;
    }
    ProtobufCMessage *entry;
    if (err == MESH_OK &&
        mesh_wire_unpack(&mesh__entry__descriptor, store_kv_iter_value(it), m->arena, &entry) != MESH_OK) {
        err = MESH_CORRUPT;
    }
    if (err == MESH_OK) {
        *seq_p = store_key_number(store_kv_iter_key(it));
        *count_p = ((const Mesh__Entry *)entry)->count;
    }
    store_kv_iter_destroy(&it);
    return err;
}

/* Returns the last seq, up to head, that the member may read, or 0 if there is none. */
static uint64_t end_of(const Store__MemberRow *member, uint64_t head)
{
    for (size_t i = member->n_spans; i-- > 0;) {
        const Store__Span *span = member->spans[i];
        uint64_t end = span->to != 0 ? mesh_min(span->to, head) : head;
        if (end >= span->from) {
            return end;
        }
    }
    return 0;
}

typedef mesh_err row_fn(repairer *m, const char *id, const char *second, const ProtobufCMessage *row);

/* Calls fn, in key order, for each row of a table whose keys contain two IDs. */
static mesh_err each_row(repairer *m, char table, const ProtobufCMessageDescriptor *desc, row_fn *fn)
{
    mesh_err err = MESH_OK;
    store_kv_iter *it = store_kv_iter_new(m->shards[m->at].kv, (mesh_slice){ (const uint8_t *)&table, 1 });
    for (store_kv_iter_first(it); err == MESH_OK && store_kv_iter_valid(it); store_kv_iter_next(it)) {
        mesh_slice key = store_kv_iter_key(it);
        ProtobufCMessage *row;
        mesh_buf_clear(&m->key);
        mesh_buf_put(&m->key, key.data, key.size);
        mesh_buf_put(&m->key, "", 1);
        const char *id = (const char *)m->key.data + KEY_HEAD;
        size_t size = key.size > KEY_HEAD ? strlen(id) : 0;
        mesh_arena_reset(m->arena);
        if (size == 0 || KEY_HEAD + size + 1 >= key.size ||
            mesh_wire_unpack(desc, store_kv_iter_value(it), m->arena, &row) != MESH_OK) {
            err = MESH_CORRUPT;
        } else if (mesh_ring_shard_of(m->ring, id) == m->at) { /* skip leftover rows of a slot that has moved away */
            err = fn(m, id, id + size + 1, row);
        }
    }
    err = err == MESH_OK ? store_kv_iter_status(it) : err;
    store_kv_iter_destroy(&it);
    return err;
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

/* Finishes the current user by subtracting the removed chats from the counts in the user's row. */
static mesh_err end_user(repairer *m)
{
    restore_shard *shard = &m->shards[m->at];
    ProtobufCMessage *message;
    store_key key;
    if (m->left == 0) {
        return MESH_OK;
    }
    store_key_user(&key, mesh_ring_slot(m->ring, (const char *)m->user.data), (const char *)m->user.data);
    mesh_err err = get_row(m, shard, &key, &store__user_row__descriptor, &message);
    if (err == MESH_OK) {
        Store__UserRow *row = (Store__UserRow *)message;
        row->chats -= mesh_min(m->left, row->chats);
        row->answered -= (uint32_t)mesh_min(m->answered, row->answered);
        row->asked -= (uint32_t)mesh_min(m->asked, row->asked);
        restore_put_row(shard, &key, row);
    }
    m->counts->chats_removed += m->left;
    m->left = 0;
    m->answered = m->asked = 0;
    return err == MESH_NOT_FOUND ? MESH_OK : err;
}

/* Sets *end_p to the last seq of the chat that this user may read, or to 0 if there is none. */
static mesh_err end_for(repairer *m, const char *chat, const char *user, uint64_t *end_p, uint64_t *count_p)
{
    const restore_shard *shard = &m->shards[mesh_ring_shard_of(m->ring, chat)];
    ProtobufCMessage *member;
    store_key key;
    uint64_t head = 0;
    *end_p = 0;
    *count_p = 0;
    store_key_member(&key, mesh_ring_slot(m->ring, chat), chat, user);
    mesh_err err = get_row(m, shard, &key, &store__member_row__descriptor, &member);
    err = err == MESH_OK ? last_entry(m, shard, chat, &head, count_p) : err;
    if (err == MESH_OK) {
        *end_p = end_of((const Store__MemberRow *)member, head);
    }
    return err == MESH_NOT_FOUND ? MESH_OK : err;
}

static uint32_t mentions_up_to(const Store__UserChatRow *row, uint64_t end)
{
    size_t n = row->n_mentions;
    while (n > 0 && row->mentions[n - 1] > end) {
        n--;
    }
    return (uint32_t)n;
}

/* Lowers the user's read position, receipts and mentions for a chat on another shard, so that they do not exceed the
 * last entry in the restored chat. Higher values would wrongly apply to future messages. */
static mesh_err repair_state(repairer *m, const char *user, const char *chat, uint64_t end, uint64_t count,
                             uint32_t mentions)
{
    ProtobufCMessage *message;
    store_key key;
    store_key_state(&key, mesh_ring_slot(m->ring, user), user, chat);
    mesh_err err = get_row(m, &m->shards[m->at], &key, &mesh__state_item__descriptor, &message);
    Mesh__ChatState *state = err == MESH_OK ? ((Mesh__StateItem *)message)->chat : NULL;
    if (state != NULL) {
        state->read_seq = mesh_min(state->read_seq, end);
        state->read_count = mesh_min(state->read_count, count);
        state->others_delivered_seq = mesh_min(state->others_delivered_seq, end);
        state->others_read_seq = mesh_min(state->others_read_seq, end);
        state->mentions = mentions;
        restore_put_row(&m->shards[m->at], &key, message);
    }
    return err == MESH_NOT_FOUND ? MESH_OK : err;
}

static mesh_err on_position(repairer *m, const char *user, const char *chat, const ProtobufCMessage *stored)
{
    Store__UserChatRow row = *(const Store__UserChatRow *)stored;
    uint64_t end, count;
    mesh_err err = MESH_OK;
    if (!is_current(&m->user, user)) {
        err = end_user(m);
        set_current(&m->user, user);
    }
    if (err != MESH_OK || mesh_ring_shard_of(m->ring, chat) == m->at) {
        return err;
    }
    err = end_for(m, chat, user, &end, &count);
    row.n_mentions = err == MESH_OK ? mentions_up_to(&row, end) : 0;
    err = err == MESH_OK ? repair_state(m, user, chat, end, count, (uint32_t)row.n_mentions) : err;
    if (err != MESH_OK || row.last_seq <= end) {
        return err;
    }
    store_key key;
    store_key_user_chat(&key, mesh_ring_slot(m->ring, user), user, chat);
    m->counts->rewound++;
    if (end == 0) {
        store_kv_batch_delete(m->shards[m->at].extra, store_key_slice(&key));
        m->left++;
        m->answered += row.standing == STORE_STANDING_ANSWERED ? 1 : 0;
        m->asked += row.standing == STORE_STANDING_ASKED ? 1 : 0;
        return MESH_OK;
    }
    row.last_seq = end;
    row.own_count = mesh_min(row.own_count, count);
    restore_put_row(&m->shards[m->at], &key, &row);
    return MESH_OK;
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
        m->counts->redelivered += m->n_owed;
    }
    m->n_owed = 0;
    mesh_arena_reset(m->redelivery_arena);
}

/* Finishes the current chat by queuing the entries that its members are missing, in the ascending order that the outbox
 * requires. */
static void end_chat(repairer *m)
{
    for (size_t i = 0; i < m->n_ends; i++) {
        Store__OutboxItem *item = mesh_arena_alloc(m->redelivery_arena, sizeof *item);
        store__outbox_item__init(item);
        item->chat = mesh_arena_strdup(m->redelivery_arena, (const char *)m->chat.data);
        item->seq = m->ends[i];
        m->owed[m->n_owed++] = item;
        if (m->n_owed == REDELIVERIES_PER_ROW) {
            flush_redeliveries(m);
        }
    }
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

static mesh_err on_member(repairer *m, const char *chat, const char *user, const ProtobufCMessage *stored)
{
    const Store__MemberRow *member = (const Store__MemberRow *)stored;
    uint32_t shard = mesh_ring_shard_of(m->ring, user);
    uint64_t count, has = 0;
    mesh_err err = MESH_OK;
    if (!is_current(&m->chat, chat)) {
        end_chat(m);
        set_current(&m->chat, chat);
        err = last_entry(m, &m->shards[m->at], chat, &m->head, &count);
        m->head = err == MESH_OK ? m->head : 0;
        err = err == MESH_NOT_FOUND ? MESH_OK : err;
    }
    uint64_t end = err == MESH_OK ? end_of(member, m->head) : 0;
    if (err != MESH_OK || shard == m->at || end == 0) {
        return err;
    }
    ProtobufCMessage *row;
    store_key key;
    store_key_user_chat(&key, mesh_ring_slot(m->ring, user), user, chat);
    err = get_row(m, &m->shards[shard], &key, &store__user_chat_row__descriptor, &row);
    if (err == MESH_OK) {
        has = ((const Store__UserChatRow *)row)->last_seq;
    }
    if ((err == MESH_OK || err == MESH_NOT_FOUND) && has < end) {
        add_end(m, end);
    }
    return err == MESH_NOT_FOUND ? MESH_OK : err;
}

/* ---- both passes ---- */

static mesh_err repair_shard(repairer *m)
{
    mesh_buf_clear(&m->user);
    mesh_buf_clear(&m->chat);
    mesh_err err = each_row(m, TABLE_POSITIONS, &store__user_chat_row__descriptor, on_position);
    err = err == MESH_OK ? end_user(m) : err;
    err = err == MESH_OK ? each_row(m, TABLE_MEMBERS, &store__member_row__descriptor, on_member) : err;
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
