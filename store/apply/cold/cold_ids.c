/* Implements the index of offloaded requests. An item is a seq and a tag: the hash, followed by the attachment bit. */
#include "store/apply/cold/cold_ids.h"

#include <stdio.h>

#include "store/apply/cold/cold_index.h"

/* Danger: these values affect how log entries are applied. To change one, follow rule 6 in proto/README.md. */
#define TAG_SIZE 6
#define HASH_BITS (8 * TAG_SIZE - 1)
#define BUCKET_ITEMS 32 /* average number of items at which the index gains a bucket */

static uint64_t hash_of(const store_fsm *fsm, const char *sender, const char *client_msg_id)
{
    char both[MESH_QID_MAX + 1 + MESH_ID_MAX + 1];
    (void)snprintf(both, sizeof both, "%s\n%s", sender, client_msg_id);
    return mesh_id_hash(fsm->hash_key, both) >> (64 - HASH_BITS);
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

static void set_item(store_fsm *fsm, store_chat *chat, const Mesh__Entry *entry, bool present)
{
    chat->cold_buckets = chat->cold_ids == 0 ? 1 : chat->cold_buckets;
    uint64_t hash = hash_of(fsm, entry->sender, entry->client_msg_id), bucket = bucket_of(hash, chat->cold_buckets);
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
}

/* ---- the index ---- */

void store_cold_ids_add(store_fsm *fsm, store_chat *chat, const Mesh__Entry *entry)
{
    set_item(fsm, chat, entry, true);
    if (chat->cold_ids > chat->cold_buckets * BUCKET_ITEMS) {
        split(fsm, chat);
    }
}

void store_cold_ids_remove(store_fsm *fsm, store_chat *chat, const Mesh__Entry *entry)
{
    set_item(fsm, chat, entry, false);
}

void store_cold_ids_key(store_key *key, const store_fsm *fsm, const store_chat *chat, const char *sender,
                        const char *client_msg_id)
{
    store_key_cold_ids(key, chat->slot, chat->id, bucket_of(hash_of(fsm, sender, client_msg_id), chat->cold_buckets));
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
    uint64_t hash = hash_of(fsm, sender, client_msg_id);
    const Store__ColdIdsRow row = load(fsm, chat, bucket_of(hash, chat->cold_buckets));
    for (size_t i = 0; i < row.n_seqs && !found.has_attachments; i++) {
        uint64_t tag = tag_at(&row, i);
        /* The items of a lost block stay behind, because their hashes were lost with it. */
        if (tag >> 1 == hash && row.seqs[i] <= chat->deleted_seq) {
            found.deleted_seq = row.seqs[i];
        } else if (tag >> 1 == hash && store_cold_index_find(fsm, chat_id, row.seqs[i]) != NULL) {
            found = (store_cold_id){ .seq = row.seqs[i], .has_attachments = (tag & 1) != 0 };
        }
    }
    return found;
}
