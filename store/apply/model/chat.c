/* Loads chats from their rows, caches them, and writes them back. */
#include "store/apply/model/chat.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/base/alloc.h"
#include "mesh/base/table.h"
#include "store.pb-c.h"

struct store_chats {
    store_kv *kv;
    const mesh_hash_key *hash_key;
    mesh_table *table; /* least recently used first */
    mesh_arena *arena; /* scratch space for loading one chat */
    mesh_buf value;
    size_t capacity;
    size_t bytes_max;                                   /* 0 if weights count members instead of bytes */
    size_t weight;                                      /* sum of cache_weight over all cached chats */
    LIST_HEAD(chat_list, store_chat) slots[MESH_SLOTS]; /* so that a slot move need not walk a large cache */
};

store_chats *store_chats_new(store_kv *kv, const mesh_hash_key *hash_key, size_t capacity)
{
    store_chats *chats = mesh_alloc(sizeof *chats);
    chats->capacity = capacity;
    chats->kv = kv;
    chats->hash_key = hash_key;
    chats->table = mesh_table_new(hash_key);
    chats->arena = mesh_arena_new();
    return chats;
}

void store_chats_set_limits(store_chats *chats, size_t capacity, size_t bytes)
{
    chats->capacity = capacity;
    chats->bytes_max = bytes;
}

static void chat_free(store_chat *chat)
{
    for (size_t i = 0; i < chat->n_members; i++) {
        free(chat->members[i]->spans);
        free(chat->members[i]->name);
        free(chat->members[i]->alias);
        free(chat->members[i]);
    }
    free(chat->members);
    mesh_buf_fini(&chat->cleanup_at);
    free(chat->pinned);
    free(chat->metadata);
    for (size_t i = 0; i < STORE_CHAT_DETAILS; i++) {
        free(chat->authors[i]);
    }
    free(chat->picture);
    free(chat->name);
    free(chat->creator);
    free(chat->id);
    free(chat);
}

/* Call for a chat that has been removed from the table. */
static void release(store_chats *chats, store_chat *chat)
{
    LIST_REMOVE(chat, of_slot);
    chats->weight -= chat->cache_weight;
    chat_free(chat);
}

void store_chats_destroy(store_chats **chats_p)
{
    store_chats *chats = *chats_p;
    if (chats == NULL) {
        return;
    }
    while (mesh_table_size(chats->table) > 0) {
        release(chats, mesh_table_take(chats->table));
    }
    mesh_table_destroy(&chats->table);
    mesh_arena_destroy(&chats->arena);
    mesh_buf_fini(&chats->value);
    free(chats);
    *chats_p = NULL;
}

static size_t estimate_bytes(const store_chat *chat)
{
    const size_t metadata = chat->metadata != NULL ? strlen(chat->metadata) : 0;
    return STORE_CHATS_CHAT_BYTES + chat->n_members * STORE_CHATS_MEMBER_BYTES + metadata;
}

/* Updates the total weight of the cached chats, which limits the cache's size. Runs on every lookup of the chat,
 * because a cached chat can gain members. */
static void weigh(store_chats *chats, store_chat *chat)
{
    chats->weight -= chat->cache_weight;
    chat->cache_weight = chats->bytes_max != 0 ? estimate_bytes(chat) : chat->n_members + 2;
    chats->weight += chat->cache_weight;
}

const mesh_table *store_chats_table(const store_chats *chats)
{
    return chats->table;
}

void store_chats_evict(store_chats *chats)
{
    const size_t weight_max = chats->bytes_max != 0 ? chats->bytes_max : chats->capacity * STORE_CHATS_MEMBERS_EACH;
    while (mesh_table_size(chats->table) > chats->capacity ||
           (chats->weight > weight_max && mesh_table_size(chats->table) > 1)) {
        release(chats, mesh_table_take(chats->table));
    }
}

void store_chats_evict_slot(store_chats *chats, mesh_slot slot)
{
    for (store_chat *chat = LIST_FIRST(&chats->slots[slot]), *next; chat != NULL; chat = next) {
        next = LIST_NEXT(chat, of_slot);
        release(chats, mesh_table_remove(chats->table, mesh_table_str(chat->id)));
    }
}

/* ---- pinned messages ---- */

static size_t pin_place(const store_chat *chat, uint64_t seq)
{
    size_t i = 0;
    while (i < chat->n_pinned && chat->pinned[i] != seq) {
        i++;
    }
    return i;
}

bool store_chat_has_pin(const store_chat *chat, uint64_t seq)
{
    return pin_place(chat, seq) < chat->n_pinned;
}

void store_chat_pin(store_chat *chat, uint64_t seq)
{
    assert(chat->n_pinned < STORE_PINNED_MAX);
    if (chat->pinned == NULL) {
        chat->pinned = mesh_alloc(STORE_PINNED_MAX * sizeof *chat->pinned);
    }
    chat->pinned[chat->n_pinned++] = seq;
}

void store_chat_unpin(store_chat *chat, uint64_t seq)
{
    size_t i = pin_place(chat, seq);
    if (i < chat->n_pinned) {
        chat->n_pinned--;
        memmove(chat->pinned + i, chat->pinned + i + 1, (chat->n_pinned - i) * sizeof *chat->pinned);
    }
}

/* ---- rows ---- */

void store_chat_reset(store_chat *chat, Mesh__HistoryRule history, const char *name, const char *creator,
                      uint64_t created_ms)
{
    store_chat_rename(chat, name);
    free(chat->creator);
    chat->creator = mesh_strdup(creator);
    chat->created_ms = created_ms;
    chat->history = history;
    chat->deleted = chat->purged = chat->was_channel = false;
    memset(chat->required_role, 0, sizeof chat->required_role);
    chat->keep_days = chat->previous_keep_days = chat->slow_s = chat->disappear_s = chat->locks = 0;
    chat->keep_from_ms = chat->bans_current_until_ms = 0;
    chat->grow = chat->list_subscribers = MESH__SWITCH__SWITCH_NONE;
    chat->notify = MESH__NOTIFY__NOTIFY_NONE;
}

bool store_chat_is_live(const store_chat *chat)
{
    return chat->head_count > (chat->expired_seq <= chat->deleted_seq ? chat->expired_count : 0);
}

bool store_chat_previews(const Mesh__Entry *entry)
{
    return entry->kind < MESH__ENTRY_KIND__ENTRY_EDITED && !entry->metadata_only;
}

uint64_t store_chat_timeline_seq(const Mesh__Entry *entry, uint64_t seq)
{
    return entry->timeline_seq != 0 ? entry->timeline_seq : store_chat_previews(entry) ? seq : entry->plain;
}

void store_chat_rename(store_chat *chat, const char *name)
{
    free(chat->name);
    chat->name = mesh_strdup(name);
}

void store_chat_set_metadata(store_chat *chat, const char *text)
{
    free(chat->metadata);
    chat->metadata = text[0] != '\0' ? mesh_strdup(text) : NULL;
}

char *store_chat_metadata(const store_chat *chat, mesh_arena *arena)
{
    return mesh_arena_strdup(arena, chat->metadata != NULL ? chat->metadata : "");
}

void store_chat_set_avatar(store_chat *chat, uint64_t seq, const char *ref)
{
    free(chat->picture);
    chat->picture_seq = seq;
    chat->picture = seq > 0 ? mesh_strdup(ref) : NULL;
}

void store_chat_set_author(store_chat *chat, store_chat_detail detail, const char *user)
{
    free(chat->authors[detail]);
    chat->authors[detail] = user[0] != '\0' ? mesh_strdup(user) : NULL;
}

static char *saved_author(const store_chat *chat, store_chat_detail detail)
{
    static char none[] = "";
    return chat->authors[detail] != NULL ? chat->authors[detail] : none;
}

static void save_channel(const store_chat *chat, Store__ChatRow *row, Store__ChatRulesRow *rules)
{
    row->channel = chat->channel;
    row->subscribers = chat->subscribers;
    row->removals = chat->removals;
    row->was_channel = chat->was_channel;
    row->last_link = chat->last_link;
    row->bans_version = chat->bans_version;
    row->cleanup_ms = chat->cleanup_ms;
    row->cleanup_at = (ProtobufCBinaryData){ chat->cleanup_at.size, chat->cleanup_at.data };
    row->cleanup_steps = chat->cleanup_steps;
    rules->join = (uint32_t)chat->join_access;
    rules->read = (uint32_t)chat->read_access;
    rules->grow = (uint32_t)chat->grow;
    rules->list_subscribers = (uint32_t)chat->list_subscribers;
    rules->listed = chat->listed;
    rules->mention_all = (uint32_t)chat->required_role[STORE_MENTION_ALL];
    rules->locks = chat->locks;
    rules->slow_s = chat->slow_s;
    rules->disappear_s = chat->disappear_s;
    rules->notify = (uint32_t)chat->notify;
    row->rules = mesh_wire_size(rules) > 0 ? rules : NULL;
}

static void load_channel(store_chat *chat, const Store__ChatRow *row)
{
    chat->channel = row->channel;
    chat->subscribers = row->subscribers;
    chat->removals = row->removals;
    chat->was_channel = row->was_channel;
    chat->last_link = row->last_link;
    chat->bans_version = row->bans_version;
    chat->cleanup_ms = row->cleanup_ms;
    chat->cleanup_steps = row->cleanup_steps;
    if (row->cleanup_at.len > 0) {
        mesh_buf_put(&chat->cleanup_at, row->cleanup_at.data, row->cleanup_at.len);
    }
    if (row->rules != NULL) {
        chat->join_access = (Mesh__Access)row->rules->join;
        chat->read_access = (Mesh__Access)row->rules->read;
        chat->grow = (Mesh__Switch)row->rules->grow;
        chat->list_subscribers = (Mesh__Switch)row->rules->list_subscribers;
        chat->listed = row->rules->listed;
        chat->required_role[STORE_MENTION_ALL] = (Mesh__Role)row->rules->mention_all;
        chat->locks = row->rules->locks;
        chat->slow_s = row->rules->slow_s;
        chat->disappear_s = row->rules->disappear_s;
        chat->notify = (Mesh__Notify)row->rules->notify;
    }
}

static void save_cold(const store_chat *chat, Store__ChatRow *row)
{
    row->cold_seq = chat->cold_seq;
    row->cold_ids = chat->cold_ids;
    row->cold_buckets = chat->cold_buckets;
    row->cold_hashed_ms = chat->cold_hashed_ms;
    row->cold_timed_ms = chat->cold_timed_ms;
    row->deleted_timed_ms = chat->deleted_timed_ms;
    row->cold_periods = chat->cold_periods;
    row->packed_seq = chat->packed_seq;
    row->filled_ms = chat->filled_ms;
}

static void load_cold(store_chat *chat, const Store__ChatRow *row)
{
    chat->cold_seq = row->cold_seq;
    chat->cold_ids = row->cold_ids;
    chat->cold_buckets = row->cold_buckets;
    chat->cold_hashed_ms = row->cold_hashed_ms;
    chat->cold_timed_ms = row->cold_timed_ms;
    chat->deleted_timed_ms = row->deleted_timed_ms;
    chat->cold_periods = row->cold_periods;
    chat->packed_seq = row->packed_seq;
    chat->filled_ms = row->filled_ms;
}

void store_chat_save(const store_chat *chat, store_rows *rows)
{
    Store__ChatRow row = STORE__CHAT_ROW__INIT;
    Store__ChatRulesRow rules = STORE__CHAT_RULES_ROW__INIT;
    save_channel(chat, &row, &rules);
    row.kind = (uint32_t)chat->kind;
    row.history = (uint32_t)chat->history;
    row.name = chat->name;
    row.metadata = chat->metadata != NULL ? chat->metadata : row.metadata;
    row.metadata_seq = chat->metadata_seq;
    row.creator = chat->creator;
    row.name_author = saved_author(chat, STORE_CHAT_NAME);
    row.picture_author = saved_author(chat, STORE_CHAT_PICTURE);
    row.metadata_author = saved_author(chat, STORE_CHAT_METADATA);
    row.member_count = chat->member_count;
    row.created_ms = chat->created_ms;
    row.may_add = (uint32_t)chat->required_role[STORE_ADD];
    row.may_rename = (uint32_t)chat->required_role[STORE_RENAME];
    row.may_pin = (uint32_t)chat->required_role[STORE_PIN];
    row.may_post = (uint32_t)chat->required_role[STORE_POST];
    row.n_pinned = chat->n_pinned;
    row.pinned = chat->pinned;
    row.keep_days = chat->keep_days;
    row.previous_keep_days = chat->previous_keep_days;
    row.keep_from_ms = chat->keep_from_ms;
    row.bans = chat->n_bans;
    row.deleted = chat->deleted;
    row.purged = chat->purged;
    row.deleted_seq = chat->deleted_seq;
    row.purge_steps = chat->purge_steps;
    row.epoch = chat->epoch;
    row.redelivered = chat->redelivered;
    row.redelivery_seq = chat->redelivery_seq;
    save_cold(chat, &row);
    row.expired_seq = chat->expired_seq;
    row.expired_count = chat->expired_count;
    row.picture_seq = chat->picture_seq;
    row.picture = chat->picture != NULL ? chat->picture : row.picture;
    store_key key;
    store_key_chat(&key, chat->slot, chat->id);
    store_rows_pack(rows, &key, &row, STORE_ROW_ONLY);
}

static mesh_err load_meta(store_chats *chats, const char *id, store_chat *chat)
{
    store_key key;
    chat->slot = mesh_id_slot(chats->hash_key, id);
    store_key_chat(&key, chat->slot, id);
    const Store__ChatRow *row;
    mesh_err err = store_row_get(chats->kv, &key, &store__chat_row__descriptor, chats->arena, &chats->value, &row);
    if (err != MESH_OK) {
        return err;
    }
    if (row->n_pinned > STORE_PINNED_MAX) {
        return MESH_CORRUPT;
    }
    chat->id = mesh_strdup(id);
    chat->kind = (Mesh__ChatKind)row->kind;
    chat->history = (Mesh__HistoryRule)row->history;
    chat->name = mesh_strdup(row->name);
    chat->creator = mesh_strdup(row->creator);
    chat->metadata_seq = row->metadata_seq;
    chat->member_count = row->member_count;
    chat->created_ms = row->created_ms;
    chat->required_role[STORE_ADD] = (Mesh__Role)row->may_add;
    chat->required_role[STORE_RENAME] = (Mesh__Role)row->may_rename;
    chat->required_role[STORE_PIN] = (Mesh__Role)row->may_pin;
    chat->required_role[STORE_POST] = (Mesh__Role)row->may_post;
    chat->keep_days = row->keep_days;
    chat->previous_keep_days = row->previous_keep_days;
    chat->keep_from_ms = row->keep_from_ms;
    chat->n_bans = row->bans;
    chat->deleted = row->deleted;
    chat->purged = row->purged;
    chat->deleted_seq = row->deleted_seq;
    chat->purge_steps = row->purge_steps;
    chat->epoch = row->epoch;
    chat->redelivered = row->redelivered;
    chat->redelivery_seq = row->redelivery_seq;
    load_cold(chat, row);
    chat->expired_seq = row->expired_seq;
    chat->expired_count = row->expired_count;
    load_channel(chat, row);
    store_chat_set_metadata(chat, row->metadata);
    store_chat_set_avatar(chat, row->picture_seq, row->picture);
    store_chat_set_author(chat, STORE_CHAT_NAME, row->name_author);
    store_chat_set_author(chat, STORE_CHAT_PICTURE, row->picture_author);
    store_chat_set_author(chat, STORE_CHAT_METADATA, row->metadata_author);
    for (size_t i = 0; i < row->n_pinned; i++) {
        store_chat_pin(chat, row->pinned[i]);
    }
    return MESH_OK;
}

/* Sets the chat's head_* fields from its last entry. *sender_p is that entry's sender, allocated in chats->arena. */
static mesh_err load_head(store_chats *chats, store_chat *chat, const char **sender_p)
{
    store_key prefix;
    store_key_entries(&prefix, chat->slot, chat->id);
    store_scan scan = store_scan_prefix(chats->kv, &prefix);
    const Mesh__Entry *entry =
        store_scan_prev(&scan) ? store_scan_unpack(&scan, &mesh__entry__descriptor, chats->arena) : NULL;
    if (entry != NULL) {
        chat->head_seq = chat->last_seq = store_key_number(scan.key);
        chat->head_count = entry->count;
        chat->head_id = entry->id;
        chat->head_ts = entry->ts_ms;
        chat->preview_seq = store_chat_previews(entry) ? chat->head_seq : entry->plain;
        chat->timeline_seq = store_chat_timeline_seq(entry, chat->head_seq);
        *sender_p = entry->sender;
    }
    return store_scan_close(&scan, MESH_OK);
}

/* The head is never offloaded, but a salvage can lose it. New entries must then not reuse the seqs of a cold block. */
static mesh_err load_cold_head(store_chats *chats, store_chat *chat)
{
    store_key key;
    store_key_cold_blocks(&key, chat->slot, chat->id);
    store_scan scan = store_scan_prefix(chats->kv, &key);
    store_key_cold_block(&key, chat->slot, chat->id, chat->cold_seq); /* filter packs follow the last block */
    const Store__ColdBlockRow *block = store_scan_seek_back(&scan, store_key_slice(&key))
                                           ? store_scan_unpack(&scan, &store__cold_block_row__descriptor, chats->arena)
                                           : NULL;
    if (block != NULL && block->last_seq > chat->head_seq) {
        chat->head_seq = block->last_seq;
        chat->head_count = block->count;
        for (size_t i = 0; i < 8 * block->counted.len; i++) {
            chat->head_count += (uint64_t)block->counted.data[i / 8] >> i % 8 & 1;
        }
    }
    return store_scan_close(&scan, MESH_OK);
}

static mesh_err load_members(store_chats *chats, store_chat *chat)
{
    store_key prefix;
    store_key_members(&prefix, chat->slot, chat->id);
    store_scan scan = store_scan_prefix(chats->kv, &prefix);
    mesh_err err = MESH_OK;
    while (store_scan_next(&scan) && err == MESH_OK) {
        err = store_chat_load_member(chat, chats->arena, store_key_rest(scan.key, &prefix), scan.value);
    }
    return store_scan_close(&scan, err);
}

static void chat_put(store_chats *chats, store_chat *chat)
{
    mesh_table_put(chats->table, mesh_table_str(chat->id), chat);
    LIST_INSERT_HEAD(&chats->slots[chat->slot], chat, of_slot);
    weigh(chats, chat);
}

store_chat *store_chats_cached(const store_chats *chats, const char *id)
{
    return mesh_table_get(chats->table, mesh_table_str(id));
}

mesh_err store_chats_get(store_chats *chats, const char *id, store_chat **chat_p)
{
    store_chat *chat = mesh_table_touch(chats->table, mesh_table_str(id));
    if (chat != NULL) {
        weigh(chats, chat);
        *chat_p = chat;
        return MESH_OK;
    }
    mesh_arena_reset(chats->arena);
    chat = mesh_alloc(sizeof *chat);
    const char *sender = "";
    mesh_err err = load_meta(chats, id, chat);
    if (err == MESH_OK) {
        err = load_head(chats, chat, &sender);
    }
    if (err == MESH_OK && chat->head_seq < chat->cold_seq) {
        err = load_cold_head(chats, chat);
    }
    if (err == MESH_OK) {
        err = load_members(chats, chat);
    }
    if (err != MESH_OK) {
        chat_free(chat);
        return err;
    }
    chat->last_by = store_chat_member(chat, sender);
    chat_put(chats, chat);
    *chat_p = chat;
    return MESH_OK;
}

static char *copy_name(const store_chat *chat, mesh_arena *arena, char **author_p)
{
    *author_p = mesh_arena_strdup(arena, saved_author(chat, STORE_CHAT_NAME));
    return mesh_arena_strdup(arena, chat->name);
}

char *store_chats_name(store_chats *chats, const char *id, mesh_arena *arena, char **author_p)
{
    const store_chat *known = mesh_table_get(chats->table, mesh_table_str(id));
    if (known != NULL) {
        return copy_name(known, arena, author_p);
    }
    store_chat *chat = mesh_alloc(sizeof *chat);
    mesh_arena_reset(chats->arena);
    char *name = load_meta(chats, id, chat) == MESH_OK ? copy_name(chat, arena, author_p) : NULL;
    chat_free(chat);
    return name;
}

store_chat *store_chats_add(store_chats *chats, const char *id, Mesh__ChatKind kind, Mesh__HistoryRule history,
                            const char *name, const char *creator, uint64_t created_ms)
{
    store_chat *chat = mesh_alloc(sizeof *chat);
    chat->id = mesh_strdup(id);
    chat->slot = mesh_id_slot(chats->hash_key, id);
    chat->kind = kind;
    chat->history = history;
    chat->name = mesh_strdup(name);
    chat->creator = mesh_strdup(creator);
    chat->created_ms = created_ms;
    chat_put(chats, chat);
    return chat;
}
