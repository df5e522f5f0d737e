/* Implements the index of offloaded requests. An item is a seq and a tag: the hash, followed by the attachment bit. */
#include "store/apply/cold/cold_ids.h"

#include <inttypes.h>
#include <stdio.h>

#include "mesh/base/num.h"
#include "mesh/version.h"
#include "store/apply/cold/cold_index.h"
#include "store/apply/retention/retention_rules.h"
#include "store/kv/id_time.h"

/* Danger: these values affect how log entries are applied. To change one, follow rule 6 in proto/README.md. */
#define TAG_SIZE 6
#define HASH_BITS (8 * TAG_SIZE - 1)
#define BUCKET_ITEMS 32  /* average number of items at which the index gains a bucket */
#define PERIOD_SCALES 25 /* a period of scale n lasts 4^n ms, and the last one covers the 48 bits of an ID's time */

static uint64_t hash_of(const store_fsm *fsm, const char *sender, const char *client_msg_id)
{
    char both[MESH_QID_MAX + 1 + MESH_ID_MAX + 1];
    (void)snprintf(both, sizeof both, "%s\n%s", sender, client_msg_id);
    return mesh_id_hash(fsm->hash_key, both) >> (64 - HASH_BITS);
}

static uint64_t period_of(uint64_t ms, unsigned scale)
{
    return ms >> 2 * scale;
}

/* No sender is empty, so the text differs from that of every ID. */
static uint64_t hash_of_period(const store_fsm *fsm, uint64_t ms, unsigned scale)
{
    char period[32];
    (void)snprintf(period, sizeof period, "%u.%" PRIu64, scale, period_of(ms, scale));
    return hash_of(fsm, "", period);
}

static uint64_t bucket_of(uint64_t hash, uint64_t n_buckets)
{
    uint64_t mask = 0;
    while (mask < n_buckets - 1) {
        mask = mask << 1 | 1;
    }
    return (hash & mask) < n_buckets ? hash & mask : hash & mask >> 1;
}

/* ---- buckets ---- */

static uint64_t tag_at(const Store__ColdIdsRow *row, size_t i)
{
    uint8_t bytes[8] = { 0 };
    memcpy(bytes + sizeof bytes - TAG_SIZE, row->tags.data + i * TAG_SIZE, TAG_SIZE);
    return mesh_get_u64be(bytes);
}

static Store__ColdIdsRow with_capacity(store_fsm *fsm, size_t n)
{
    Store__ColdIdsRow row = STORE__COLD_IDS_ROW__INIT;
    row.tags.data = mesh_arena_alloc(fsm->row_arena, n * TAG_SIZE);
    row.seqs = mesh_arena_alloc(fsm->row_arena, n * sizeof *row.seqs);
    return row;
}

static void append(Store__ColdIdsRow *row, uint64_t tag, uint64_t seq)
{
    uint8_t bytes[8];
    mesh_put_u64be(bytes, tag);
    memcpy(row->tags.data + row->tags.len, bytes + sizeof bytes - TAG_SIZE, TAG_SIZE);
    row->tags.len += TAG_SIZE;
    row->seqs[row->n_seqs++] = seq;
}

static Store__ColdIdsRow load(store_fsm *fsm, const store_chat *chat, uint64_t bucket)
{
    store_key key;
    Store__ColdIdsRow row = STORE__COLD_IDS_ROW__INIT;
    store_key_cold_ids(&key, chat->slot, chat->id, bucket);
    mesh_arena_reset(fsm->row_arena);
    mesh_err err = store_rows_fill(fsm->rows, &key, false, fsm->row_arena, &row.base);
    if (err != MESH_OK || row.tags.len != row.n_seqs * TAG_SIZE) {
        fsm->error = MESH_CORRUPT;
        row.n_seqs = 0;
    }
    return row;
}

static void save(store_fsm *fsm, const store_chat *chat, uint64_t bucket, const Store__ColdIdsRow *row)
{
    store_key key;
    store_key_cold_ids(&key, chat->slot, chat->id, bucket);
    if (row->n_seqs == 0) {
        store_rows_remove(fsm->rows, &key);
        return;
    }
    mesh_buf_clear(&fsm->scratch);
    mesh_wire_pack(row, &fsm->scratch);
    store_rows_defer(fsm->rows, &key, mesh_buf_slice(&fsm->scratch), false);
}

/* Adds a bucket, which takes about half of the items of one existing bucket. */
static void split(store_fsm *fsm, store_chat *chat)
{
    uint64_t added = chat->cold_buckets++, source = bucket_of(added, added);
    const Store__ColdIdsRow old = load(fsm, chat, source);
    Store__ColdIdsRow kept = with_capacity(fsm, old.n_seqs), moved = with_capacity(fsm, old.n_seqs);
    for (size_t i = 0; i < old.n_seqs; i++) {
        uint64_t tag = tag_at(&old, i);
        append(bucket_of(tag >> 1, chat->cold_buckets) == added ? &moved : &kept, tag, old.seqs[i]);
    }
    save(fsm, chat, source, &kept);
    save(fsm, chat, added, &moved);
}

static void set_item(store_fsm *fsm, store_chat *chat, uint64_t hash, const Mesh__Entry *entry, bool present)
{
    chat->cold_buckets = chat->cold_ids == 0 ? 1 : chat->cold_buckets;
    uint64_t bucket = bucket_of(hash, chat->cold_buckets);
    const Store__ColdIdsRow old = load(fsm, chat, bucket);
    Store__ColdIdsRow row = with_capacity(fsm, old.n_seqs + 1);
    for (size_t i = 0; i < old.n_seqs; i++) {
        if (old.seqs[i] != entry->seq) {
            append(&row, tag_at(&old, i), old.seqs[i]);
        }
    }
    if (present) {
        append(&row, hash << 1 | (entry->n_attachments > 0 ? 1 : 0), entry->seq);
    }
    chat->cold_ids = chat->cold_ids + row.n_seqs - old.n_seqs;
    save(fsm, chat, bucket, &row);
    if (present && chat->cold_ids > chat->cold_buckets * BUCKET_ITEMS) {
        split(fsm, chat);
    }
}

/* ---- blocks ---- */

static bool is_close(uint64_t a_ms, uint64_t b_ms)
{
    return mesh_max(a_ms, b_ms) - mesh_min(a_ms, b_ms) <= STORE_COLD_IDS_PUNCTUAL_MS;
}

/* Returns the time in the entry's ID if the entry is punctual, and otherwise 0. Danger: a recall must get the same
 * result as the offload, so this may depend only on the entry. */
static uint64_t punctual_ms(const Mesh__Entry *entry)
{
    const uint64_t ms = store_id_time_ms(entry->client_msg_id);
    const bool is_on_time =
        is_close(ms, store_retention_rules_id_ms(entry)) || (entry->stored_ms != 0 && is_close(ms, entry->stored_ms));
    return entry->n_attachments == 0 && is_on_time ? ms : 0;
}

/* Like punctual_ms, but also returns 0 in a block whose entries all have their own items. */
static uint64_t shared_ms(const Store__ColdBlockRow *row, const Mesh__Entry *entry)
{
    return row->timed_from_ms != 0 ? punctual_ms(entry) : 0;
}

static unsigned scale_of(uint64_t from, uint64_t to)
{
    unsigned scale = 0;
    while (scale + 1 < PERIOD_SCALES && period_of(to, scale) - period_of(from, scale) > 1) {
        scale++;
    }
    return scale;
}

/* The item of a period has the seq of its first punctual entry, so no two items have the same seq. */
static void set_items(store_fsm *fsm, store_chat *chat, const Store__ColdBlockRow *row, const Store__ColdBlock *block,
                      Mesh__Entry *const *entries, bool present)
{
    const unsigned scale = scale_of(row->timed_from_ms, row->timed_from_ms + row->timed_span_ms);
    bool has_item[2] = { false, false }; /* the two periods are adjacent, so one of them is even */
    for (size_t i = 0; i < block->n_entries; i++) {
        if (block->hashes[i] == 0) {
            continue;
        }
        const Mesh__Entry *entry = entries[i];
        const uint64_t ms = shared_ms(row, entry);
        if (ms == 0) {
            set_item(fsm, chat, hash_of(fsm, entry->sender, entry->client_msg_id), entry, present);
        } else if (!has_item[period_of(ms, scale) % 2]) {
            has_item[period_of(ms, scale) % 2] = true;
            set_item(fsm, chat, hash_of_period(fsm, ms, scale), entry, present);
        }
    }
}

static bool is_crowded(store_fsm *fsm, const store_chat *chat, uint64_t ms, unsigned scale)
{
    if (chat->cold_ids == 0) {
        return false;
    }
    const uint64_t hash = hash_of_period(fsm, ms, scale);
    const Store__ColdIdsRow row = load(fsm, chat, bucket_of(hash, chat->cold_buckets));
    size_t items = 0;
    for (size_t i = 0; i < row.n_seqs; i++) {
        items += tag_at(&row, i) >> 1 == hash ? 1 : 0;
    }
    return items >= STORE_COLD_IDS_PERIOD_BLOCKS;
}

/* Sets the row's range to that of the punctual entries, unless there are none or one of their periods is crowded. */
static void record_range(store_fsm *fsm, store_chat *chat, Store__ColdBlockRow *row, const Store__ColdBlock *block,
                         Mesh__Entry *const *entries)
{
    uint64_t from = UINT64_MAX, to = 0;
    for (size_t i = 0; i < block->n_entries; i++) {
        const uint64_t ms = block->hashes[i] != 0 ? punctual_ms(entries[i]) : 0;
        if (ms != 0) {
            from = mesh_min(from, ms);
            to = mesh_max(to, ms);
        }
    }
    const unsigned scale = scale_of(from, to);
    if (to != 0 && !is_crowded(fsm, chat, from, scale) && !is_crowded(fsm, chat, to, scale)) {
        row->timed_from_ms = from;
        row->timed_span_ms = to - from;
        chat->cold_timed_ms = mesh_max(chat->cold_timed_ms, to);
        chat->cold_periods |= 1u << scale;
    }
}

static void record_hashed(store_chat *chat, const Store__ColdBlockRow *row, const Store__ColdBlock *block,
                          Mesh__Entry *const *entries)
{
    if (chat->cold_ids == 0) {
        chat->cold_hashed_ms = 1;
    } else if (chat->cold_hashed_ms == 0) {
        chat->cold_hashed_ms = UINT64_MAX; /* the items from before feature level 13 may have any time */
    }
    for (size_t i = 0; i < block->n_entries; i++) {
        if (block->hashes[i] != 0 && shared_ms(row, entries[i]) == 0) {
            chat->cold_hashed_ms = mesh_max(chat->cold_hashed_ms, store_id_time_ms(entries[i]->client_msg_id));
        }
    }
}

void store_cold_ids_add(store_fsm *fsm, store_chat *chat, Store__ColdBlockRow *row, const Store__ColdBlock *block,
                        Mesh__Entry *const *entries)
{
    /* A shard below the level can have a chat with times, of a slot that came from a shard that was finalized earlier.
     */
    if (fsm->level >= STORE_GROUP_LEVEL_V1_3 || chat->cold_hashed_ms != 0) {
        record_range(fsm, chat, row, block, entries);
        record_hashed(chat, row, block, entries);
    }
    set_items(fsm, chat, row, block, entries, true);
}

void store_cold_ids_remove(store_fsm *fsm, store_chat *chat, const Store__ColdBlockRow *row,
                           const Store__ColdBlock *block, Mesh__Entry *const *entries)
{
    set_items(fsm, chat, row, block, entries, false);
}

/* ---- lookups ---- */

static bool may_be_hashed(const store_chat *chat, uint64_t id_ms)
{
    return chat->cold_hashed_ms == 0 || id_ms <= chat->cold_hashed_ms;
}

bool store_cold_ids_key(store_key *key, const store_fsm *fsm, const store_chat *chat, const char *sender,
                        const char *client_msg_id)
{
    if (chat->cold_ids == 0 || !may_be_hashed(chat, store_id_time_ms(client_msg_id))) {
        return false;
    }
    store_key_cold_ids(key, chat->slot, chat->id, bucket_of(hash_of(fsm, sender, client_msg_id), chat->cold_buckets));
    return true;
}

static store_cold_id find_by_hash(store_fsm *fsm, const store_chat *chat, uint64_t hash)
{
    store_cold_id found = { 0 };
    const Store__ColdIdsRow row = load(fsm, chat, bucket_of(hash, chat->cold_buckets));
    for (size_t i = 0; i < row.n_seqs && !found.has_attachments; i++) {
        uint64_t tag = tag_at(&row, i);
        /* The items of a lost block stay behind, because their hashes were lost with it. */
        if (tag >> 1 == hash && row.seqs[i] <= chat->deleted_seq) {
            found.deleted_seq = row.seqs[i];
        } else if (tag >> 1 == hash && store_cold_index_find(fsm, chat->id, row.seqs[i]) != NULL) {
            found = (store_cold_id){ .seq = row.seqs[i], .has_attachments = (tag & 1) != 0 };
        }
    }
    return found;
}

static bool may_hold(store_fsm *fsm, const store_chat *chat, uint64_t seq, const char *sender, uint64_t ms)
{
    const Store__ColdBlockRow *block = store_cold_index_find(fsm, chat->id, seq);
    return block != NULL && block->timed_from_ms <= ms && ms - block->timed_from_ms <= block->timed_span_ms &&
           store_cold_index_may_name(fsm, block, sender);
}

static void find_by_period(store_fsm *fsm, const store_chat *chat, const char *sender, uint64_t ms, unsigned scale,
                           store_cold_id *found)
{
    const uint64_t hash = hash_of_period(fsm, ms, scale);
    const Store__ColdIdsRow row = load(fsm, chat, bucket_of(hash, chat->cold_buckets));
    for (size_t i = 0; i < row.n_seqs && found->possible_seq == 0; i++) {
        if (tag_at(&row, i) >> 1 != hash) {
            continue;
        }
        if (row.seqs[i] > chat->deleted_seq && may_hold(fsm, chat, row.seqs[i], sender, ms)) {
            found->possible_seq = row.seqs[i];
        } else if (row.seqs[i] <= chat->deleted_seq && ms <= chat->deleted_timed_ms) {
            found->deleted_seq = row.seqs[i];
        }
    }
}

store_cold_id store_cold_ids_find(store_fsm *fsm, const char *chat_id, const char *sender, const char *client_msg_id)
{
    store_chat *chat;
    store_cold_id found = { 0 };
    mesh_err err = store_chats_get(fsm->chats, chat_id, &chat);
    fsm->error = err == MESH_OK || err == MESH_NOT_FOUND ? fsm->error : MESH_CORRUPT;
    if (err != MESH_OK || chat->cold_ids == 0) {
        return found;
    }
    const uint64_t ms = store_id_time_ms(client_msg_id);
    if (may_be_hashed(chat, ms)) {
        found = find_by_hash(fsm, chat, hash_of(fsm, sender, client_msg_id));
    }
    if (found.seq != 0 || ms == 0 || ms > chat->cold_timed_ms) {
        return found; /* every new message ends here */
    }
    for (unsigned scale = 0; scale < PERIOD_SCALES && found.possible_seq == 0; scale++) {
        if ((chat->cold_periods >> scale & 1) != 0) {
            find_by_period(fsm, chat, sender, ms, scale, &found);
        }
    }
    return found;
}
