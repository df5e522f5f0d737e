/* Finds cold blocks, and builds and reads the summaries in their rows. */
#include "store/apply/cold/cold_index.h"

#include "mesh/base/num.h"
#include "store/apply/cold/cold_cache.h"

#define USER_HASH_SIZE 2

Store__ColdBlockRow *store_cold_index_unpack(mesh_slice value, mesh_arena *arena)
{
    Store__ColdBlockRow *row = store_row_unpack(value, &store__cold_block_row__descriptor, arena);
    bool valid = row != NULL && store_cold_block_range_is_valid(row->first_seq, row->last_seq) &&
                 row->key.len == STORE_COLD_KEY_SIZE &&
                 8 * row->counted.len >= store_cold_block_entries(row->first_seq, row->last_seq);
    return valid ? row : NULL;
}

/* Like store_cold_index_seek, but also finds filter packs. */
static mesh_err seek_row(store_kv *kv, mesh_arena *arena, mesh_slot slot, const char *chat, uint64_t seq, bool up,
                         Store__ColdBlockRow **row_p)
{
    store_key key;
    store_key_cold_blocks(&key, slot, chat);
    store_scan scan = store_scan_prefix(kv, &key);
    store_key_cold_block(&key, slot, chat, seq);
    const mesh_slice at = store_key_slice(&key);
    Store__ColdBlockRow *row = store_scan_seek_back(&scan, at) ? store_cold_index_unpack(scan.value, arena) : NULL;
    if (up && (!scan.valid || (row != NULL && row->last_seq < seq))) {
        row = store_scan_seek(&scan, at) ? store_cold_index_unpack(scan.value, arena) : NULL;
    }
    mesh_err err = store_scan_close(&scan, scan.valid && row == NULL ? MESH_CORRUPT : MESH_OK);
    *row_p = err == MESH_OK ? row : NULL;
    return err == MESH_OK && row == NULL ? MESH_NOT_FOUND : err;
}

mesh_err store_cold_index_seek(store_kv *kv, mesh_arena *arena, mesh_slot slot, const char *chat, uint64_t seq, bool up,
                               Store__ColdBlockRow **row_p)
{
    mesh_err err = seek_row(kv, arena, slot, chat, mesh_min(seq, STORE_COLD_PACK_BASE - 1), up, row_p);
    if (err == MESH_OK && store_cold_block_is_pack((*row_p)->first_seq)) {
        *row_p = NULL;
        return MESH_NOT_FOUND;
    }
    return err;
}

mesh_err store_cold_index_get(store_kv *kv, mesh_arena *arena, mesh_slot slot, const char *chat, uint64_t seq,
                              Store__ColdBlockRow **row_p)
{
    mesh_err err = seek_row(kv, arena, slot, chat, seq, false, row_p);
    if (err == MESH_OK && (*row_p)->last_seq < seq) {
        *row_p = NULL;
        return MESH_NOT_FOUND;
    }
    return err;
}

static const Store__ColdBlockRow *seek(store_fsm *fsm, const char *chat, uint64_t seq, bool up)
{
    Store__ColdBlockRow *row;
    mesh_slot slot = mesh_id_slot(fsm->hash_key, chat);
    mesh_arena_reset(fsm->cold_arena);
    mesh_err err = store_cold_index_seek(fsm->kv, fsm->cold_arena, slot, chat, seq, up, &row);
    fsm->error = err == MESH_OK || err == MESH_NOT_FOUND ? fsm->error : MESH_CORRUPT;
    return row;
}

const Store__ColdBlockRow *store_cold_index_find(store_fsm *fsm, const char *chat, uint64_t seq)
{
    bool owned = store_fsm_owns_id(fsm, chat);
    const store_chat *cached = owned ? store_chats_cached(fsm->chats, chat) : NULL;
    if (cached != NULL && seq > cached->cold_seq) {
        return NULL;
    }
    const Store__ColdBlockRow *row = seek(fsm, chat, seq, false);
    if (row == NULL || row->last_seq < seq) {
        return NULL;
    }
    /* The entries of a deleted chat count as expired while its rows are being removed. */
    store_chat *state;
    return owned && store_chats_get(fsm->chats, chat, &state) == MESH_OK && state->deleted ? NULL : row;
}

const Store__ColdBlockRow *store_cold_index_nearest(store_fsm *fsm, const store_chat *chat, uint64_t seq, bool up)
{
    return chat->cold_seq <= chat->expired_seq || (up && seq > chat->cold_seq) ? NULL : seek(fsm, chat->id, seq, up);
}

void store_cold_index_remove(store_fsm *fsm, const store_chat *chat, const Store__ColdBlockRow *row)
{
    store_key key;
    store_key_cold_block(&key, chat->slot, chat->id, row->first_seq);
    store_rows_remove(fsm->rows, &key);
    store_cold_cache_remove(fsm->cold_cache, row);
    fsm->entry.needs_purge = true;
}

/* ---- summaries ---- */

static bool has_user(const Store__ColdBlockRow *row, uint16_t hash)
{
    for (size_t i = 0; i + USER_HASH_SIZE <= row->users.len; i += USER_HASH_SIZE) {
        if ((row->users.data[i] << 8 | row->users.data[i + 1]) == hash) {
            return true;
        }
    }
    return false;
}

static void add_user(const store_fsm *fsm, Store__ColdBlockRow *row, const char *user)
{
    uint16_t hash = (uint16_t)mesh_id_hash(fsm->hash_key, user);
    if (!has_user(row, hash)) {
        row->users.data[row->users.len++] = (uint8_t)(hash >> 8);
        row->users.data[row->users.len++] = (uint8_t)hash;
    }
}

static void add_users(const store_fsm *fsm, Store__ColdBlockRow *row, const Mesh__Entry *entry)
{
    add_user(fsm, row, entry->sender);
    if (entry->forwarded != NULL) {
        add_user(fsm, row, entry->forwarded->sender);
    }
    for (size_t i = 0; i < entry->n_mentions; i++) {
        add_user(fsm, row, entry->mentions[i]);
    }
}

void store_cold_index_summarize(store_fsm *fsm, Store__ColdBlockRow *row, Mesh__Entry *const *entries, size_t n)
{
    size_t users = 0;
    for (size_t i = 0; i < n; i++) {
        users += 2 + entries[i]->n_mentions;
    }
    row->count = entries[0]->count;
    row->counted = (ProtobufCBinaryData){ (n + 7) / 8, mesh_arena_alloc(fsm->arena, (n + 7) / 8) };
    row->users = (ProtobufCBinaryData){ 0, mesh_arena_alloc(fsm->arena, users * USER_HASH_SIZE) };
    for (size_t i = 0; i < n; i++) {
        if (i > 0 && entries[i]->count > entries[i - 1]->count) {
            row->counted.data[i / 8] |= (uint8_t)(1u << i % 8);
        }
        add_users(fsm, row, entries[i]);
    }
}

uint64_t store_cold_index_count(const Store__ColdBlockRow *row, uint64_t seq)
{
    uint64_t count = row->count;
    for (size_t i = 1; i <= seq - row->first_seq; i++) {
        count += (uint64_t)row->counted.data[i / 8] >> i % 8 & 1;
    }
    return count;
}

bool store_cold_index_may_name(const store_fsm *fsm, const Store__ColdBlockRow *row, const char *user)
{
    return has_user(row, (uint16_t)mesh_id_hash(fsm->hash_key, user));
}
