/* Stores the filters that the leader has built, and removes those whose text has changed. */
#include "store/apply/search/search_index.h"

#include "mesh/base/num.h"
#include "mesh/version.h"
#include "store/apply/cold/cold_index.h"
#include "store/apply/cold/cold_pack.h"

_Static_assert(STORE_SEARCH_INDEX_ENTRIES == STORE_COLD_BLOCK_ENTRIES, "a cold block lies within one filter's block");

uint64_t store_search_index_block_of(uint64_t seq)
{
    return seq - (seq - 1) % STORE_SEARCH_INDEX_ENTRIES;
}

bool store_search_index_covers(const store_chat *chat, uint64_t first_seq)
{
    return first_seq > chat->expired_seq && first_seq < store_search_index_block_of(chat->head_seq + 1);
}

bool store_search_index_has_times(const Store__SearchFilterRow *row)
{
    return row->last_ms != 0;
}

/* Returns NULL if the block has no row. */
static const Store__SearchFilterRow *find(store_fsm *fsm, const store_chat *chat, uint64_t first_seq, mesh_arena *arena)
{
    store_key key;
    store_key_search_filter(&key, chat->slot, chat->id, first_seq);
    return store_row_load(fsm, &key, &store__search_filter_row__descriptor, arena);
}

Store__SearchFilterRow store_search_index_load(store_fsm *fsm, const store_chat *chat, uint64_t first_seq)
{
    mesh_arena_reset(fsm->row_arena);
    const Store__SearchFilterRow *row = find(fsm, chat, first_seq, fsm->row_arena);
    if (row != NULL) {
        return *row;
    }
    Store__SearchFilterRow stub = STORE__SEARCH_FILTER_ROW__INIT;
    const Store__ColdBlockRow *pack = store_cold_pack_find(fsm, chat, first_seq);
    if (pack != NULL) {
        stub.changes = pack->changes;
        stub.format = pack->format;
        stub.last_ms = UINT64_MAX;
        stub.has_files = true;
    }
    return stub;
}

static void save(store_fsm *fsm, const store_chat *chat, uint64_t first_seq, const Store__SearchFilterRow *row)
{
    store_key key;
    store_key_search_filter(&key, chat->slot, chat->id, first_seq);
    store_rows_pack(fsm->rows, &key, row, STORE_ROW_ENTRY);
}

static void request_filter(store_fsm *fsm, const store_chat *chat, uint64_t first_seq)
{
    store_search_block *block = mesh_arena_alloc(fsm->arena, sizeof *block);
    *block = (store_search_block){ fsm->entry.search_blocks, mesh_arena_strdup(fsm->arena, chat->id), first_seq };
    fsm->entry.search_blocks = block;
}

/* ---- packs ---- */

bool store_search_index_pack(store_fsm *fsm, const store_chat *chat, uint64_t first, uint64_t last, mesh_buf *plain)
{
    ProtobufCBinaryData filters[STORE_COLD_BLOCK_ENTRIES];
    uint64_t no_hashes[STORE_COLD_BLOCK_ENTRIES] = { 0 };
    Store__ColdBlock pack = STORE__COLD_BLOCK__INIT;
    pack.entries = filters;
    pack.hashes = no_hashes;
    if (!store_cold_block_range_is_valid(first, last) || last > store_cold_pack_number(chat->head_seq)) {
        return false;
    }
    const store_span seqs = store_cold_pack_seqs(first, last);
    uint32_t format = 0;
    mesh_arena_reset(fsm->row_arena);
    for (uint64_t seq = seqs.from; seq < seqs.to; seq += STORE_SEARCH_INDEX_ENTRIES) {
        const Store__SearchFilterRow *row = find(fsm, chat, seq, fsm->row_arena);
        if (row == NULL || row->format == 0 || (format != 0 && row->format != format) ||
            !store_search_index_has_times(row) || !store_search_index_covers(chat, seq)) {
            return false;
        }
        format = row->format;
        const size_t size = mesh_wire_size(row);
        filters[pack.n_entries] = (ProtobufCBinaryData){ size, mesh_arena_alloc_uninit(fsm->row_arena, size) };
        mesh_wire_pack_to(row, filters[pack.n_entries++].data, size);
    }
    pack.n_hashes = pack.n_entries;
    store_cold_block_pack(&pack, plain);
    return fsm->error == MESH_OK;
}

void store_search_index_offload(store_fsm *fsm, store_chat *chat, Store__ColdBlockRow *row)
{
    const store_span seqs = store_cold_pack_seqs(row->first_seq, row->last_seq);
    for (uint64_t seq = seqs.from; seq < seqs.to; seq += STORE_SEARCH_INDEX_ENTRIES) {
        const Store__SearchFilterRow filter = store_search_index_load(fsm, chat, seq);
        row->changes = mesh_max(row->changes, filter.changes);
        row->format = filter.format;
        store_key key;
        store_key_search_filter(&key, chat->slot, chat->id, seq);
        store_rows_remove(fsm->rows, &key);
        store_kv_deleted(fsm->kv, store_key_slice(&key), key.size + filter.bits.len);
    }
    chat->packed_seq = mesh_max(chat->packed_seq, seqs.to);
}

void store_search_index_restore(store_fsm *fsm, const store_chat *chat, const Store__ColdBlockRow *row,
                                const Store__ColdBlock *pack)
{
    uint64_t seq = store_cold_pack_seqs(row->first_seq, row->last_seq).from;
    for (size_t i = 0; i <= row->last_seq - row->first_seq; i++, seq += STORE_SEARCH_INDEX_ENTRIES) {
        Store__SearchFilterRow empty = STORE__SEARCH_FILTER_ROW__INIT, *filter = NULL;
        if (pack != NULL) {
            filter =
                store_row_unpack(store_cold_block_entry(pack, i), &store__search_filter_row__descriptor, fsm->arena);
        }
        if (filter == NULL) {
            filter = &empty;
            request_filter(fsm, chat, seq);
        }
        filter->changes = row->changes; /* what store_search_index_load has reported, so the count never repeats */
        save(fsm, chat, seq, filter);
    }
}

/* Like find, for a row that is about to change. If a pack holds it, drops the pack first. */
static const Store__SearchFilterRow *find_for_change(store_fsm *fsm, const store_chat *chat, uint64_t first_seq)
{
    const Store__SearchFilterRow *row = find(fsm, chat, first_seq, fsm->arena);
    const Store__ColdBlockRow *pack = row == NULL ? store_cold_pack_find(fsm, chat, first_seq) : NULL;
    if (pack == NULL) {
        return row;
    }
    store_search_index_restore(fsm, chat, pack, NULL);
    store_cold_index_remove(fsm, chat, pack);
    return find(fsm, chat, first_seq, fsm->arena);
}

/* ---- changes ---- */

void store_search_index_appended(store_fsm *fsm, const store_chat *chat)
{
    const uint64_t first_seq = store_search_index_block_of(chat->head_seq);
    if (chat->head_seq % STORE_SEARCH_INDEX_ENTRIES != 0) {
        return;
    }
    if (find_for_change(fsm, chat, first_seq) == NULL) {
        request_filter(fsm, chat, first_seq);
    } else { /* damaged data has lost the chat's last entries, and their seqs were reused */
        store_search_index_changed(fsm, chat, first_seq);
    }
}

void store_search_index_changed(store_fsm *fsm, const store_chat *chat, uint64_t seq)
{
    uint64_t first_seq = store_search_index_block_of(seq);
    if (!store_search_index_covers(chat, first_seq)) {
        return;
    }
    /* A shard below the level can have rows too, of a slot that came from a shard that was finalized earlier. */
    const Store__SearchFilterRow *old = find_for_change(fsm, chat, first_seq);
    if (old == NULL && fsm->level < STORE_GROUP_LEVEL_V1_2) {
        return;
    }
    Store__SearchFilterRow row = STORE__SEARCH_FILTER_ROW__INIT;
    row.changes = old != NULL ? old->changes + 1 : 1;
    save(fsm, chat, first_seq, &row);
    request_filter(fsm, chat, first_seq);
}

void store_search_index_expire(store_fsm *fsm, const store_chat *chat, uint64_t seq)
{
    uint64_t first_seq = store_search_index_block_of(chat->expired_seq + STORE_SEARCH_INDEX_ENTRIES);
    for (; first_seq <= seq; first_seq += STORE_SEARCH_INDEX_ENTRIES) {
        if (find_for_change(fsm, chat, first_seq) != NULL) {
            store_key key;
            store_key_search_filter(&key, chat->slot, chat->id, first_seq);
            store_rows_remove(fsm->rows, &key);
        }
    }
}

bool store_search_index_validate(const Mesh__Msg *msg)
{
    const Mesh__SearchFilter *m = msg->search_filter;
    return mesh_qid_chat_valid(msg->key) && m->first_seq % STORE_SEARCH_INDEX_ENTRIES == 1 &&
           m->bits.len <= STORE_SEARCH_INDEX_BYTES && (m->format == 0) == (m->bits.len == 0) &&
           (m->users.len == 0 || m->users.len == STORE_SEARCH_INDEX_USER_BYTES) &&
           m->n_targets <= STORE_SEARCH_INDEX_TARGETS;
}

void store_search_index_apply(store_fsm *fsm, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    (void)answer;
    const Mesh__SearchFilter *m = msg->search_filter;
    store_chat *chat;
    mesh_err err = store_fsm_owns(fsm, fsm->slot) ? store_chats_get(fsm->chats, msg->key, &chat) : MESH_NOT_FOUND;
    fsm->error = err == MESH_OK || err == MESH_NOT_FOUND ? fsm->error : MESH_CORRUPT;
    if (err != MESH_OK || !store_search_index_covers(chat, m->first_seq) ||
        store_search_index_load(fsm, chat, m->first_seq).changes != m->changes) {
        fsm->entry.needs_purge = true; /* the log now has a filter of text that may have been deleted */
        return;
    }
    (void)find_for_change(fsm, chat, m->first_seq);
    Store__SearchFilterRow row = STORE__SEARCH_FILTER_ROW__INIT;
    row.changes = m->changes;
    row.format = m->format;
    row.bits = m->bits;
    row.users = m->users;
    row.targets = m->targets;
    row.n_targets = m->n_targets;
    row.first_ms = m->first_ms;
    row.last_ms = m->last_ms;
    row.has_files = m->has_files;
    save(fsm, chat, m->first_seq, &row);
}
