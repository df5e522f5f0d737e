/* Maps seqs to the numbers of packs, and takes filters from the block cache. */
#include "store/apply/cold/cold_pack.h"

#include "store/apply/cold/cold_cache.h"
#include "store/apply/cold/cold_index.h"

uint64_t store_cold_pack_number(uint64_t seq)
{
    return STORE_COLD_PACK_BASE + (seq - 1) / STORE_COLD_BLOCK_ENTRIES;
}

store_span store_cold_pack_seqs(uint64_t first, uint64_t last)
{
    return (store_span){ (first - STORE_COLD_PACK_BASE) * STORE_COLD_BLOCK_ENTRIES + 1,
                         (last - STORE_COLD_PACK_BASE + 1) * STORE_COLD_BLOCK_ENTRIES };
}

const Store__ColdBlockRow *store_cold_pack_find(store_fsm *fsm, const store_chat *chat, uint64_t seq)
{
    Store__ColdBlockRow *row;
    if (seq > chat->packed_seq) {
        return NULL;
    }
    mesh_arena_reset(fsm->cold_arena);
    mesh_err err =
        store_cold_index_get(fsm->kv, fsm->cold_arena, chat->slot, chat->id, store_cold_pack_number(seq), &row);
    if (err != MESH_OK && err != MESH_NOT_FOUND) {
        fsm->error = MESH_CORRUPT;
    }
    return row;
}

bool store_cold_pack_enter(store_cold_pack_reader *reader, store_fsm *fsm, const store_chat *chat, uint64_t seq)
{
    if (reader->seqs.from <= seq && seq <= reader->seqs.to) {
        return true;
    }
    const Store__ColdBlockRow *row = store_cold_pack_find(fsm, chat, seq);
    if (row != NULL) {
        reader->first = row->first_seq;
        reader->seqs = store_cold_pack_seqs(row->first_seq, row->last_seq);
        reader->cached = store_cold_cache_get(fsm->cold_cache, row);
    }
    return row != NULL;
}

const Store__SearchFilterRow *store_cold_pack_filter(const store_cold_pack_reader *reader, store_fsm *fsm, uint64_t seq)
{
    if (reader->cached == NULL) {
        return NULL;
    }
    mesh_arena_reset(fsm->row_arena);
    store_kv_work(fsm->kv)->done += STORE_WORK_LOOKUP;
    return store_row_unpack(store_cold_block_entry(reader->cached, store_cold_pack_number(seq) - reader->first),
                            &store__search_filter_row__descriptor, fsm->row_arena);
}
