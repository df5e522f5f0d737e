/* Writes and reads the journal and the checkpoint. */
#include "store/apply/search/search_journal.h"

#include <string.h>

#include "mesh/base/num.h"
#include "mesh/version.h"

void store_search_journal_settle(store_fsm *fsm)
{
    size_t n = 0;
    for (const store_search_block *block = fsm->entry.search_blocks; block != NULL; block = block->next) {
        n++;
    }
    if (n == 0 || fsm->level < STORE_GROUP_LEVEL_V1_4) {
        return;
    }
    Store__SearchJournalRow row = STORE__SEARCH_JOURNAL_ROW__INIT;
    if (fsm->level >= STORE_GROUP_LEVEL_V1_5 && n > STORE_SEARCH_JOURNAL_BLOCKS_MAX) {
        n = STORE_SEARCH_JOURNAL_BLOCKS_MAX;
        row.is_partial = true;
    }
    row.chats = mesh_arena_alloc(fsm->arena, n * sizeof *row.chats);
    row.first_seqs = mesh_arena_alloc(fsm->arena, n * sizeof *row.first_seqs);
    for (const store_search_block *block = fsm->entry.search_blocks; row.n_chats < n; block = block->next) {
        row.chats[row.n_chats++] = (char *)(uintptr_t)block->chat;
        row.first_seqs[row.n_first_seqs++] = block->first_seq;
    }
    store_key key;
    store_key_search_journal(&key, fsm->applied);
    store_rows_pack(fsm->rows, &key, &row, STORE_ROW_ONLY);
}

static const store_search_block *blocks_of(const Store__SearchJournalRow *row, mesh_arena *arena)
{
    store_search_block *first = NULL;
    for (size_t i = mesh_min(row->n_chats, row->n_first_seqs); i-- > 0;) {
        if (mesh_qid_chat_valid(row->chats[i])) {
            store_search_block *block = mesh_arena_alloc(arena, sizeof *block);
            *block = (store_search_block){ first, row->chats[i], row->first_seqs[i] };
            first = block;
        }
    }
    return first;
}

void store_search_journal_read(store_fsm *fsm, uint64_t first_index, store_search_journal_visitor *visit, void *arg)
{
    store_key key;
    store_key_search_journal(&key, first_index);
    store_scan scan = store_scan_numbered(fsm->kv, &key);
    while (store_scan_next(&scan)) {
        mesh_arena_reset(fsm->row_arena);
        const Store__SearchJournalRow *row =
            store_scan_unpack(&scan, &store__search_journal_row__descriptor, fsm->row_arena);
        if (row != NULL) {
            visit(arg, store_key_number(scan.key), blocks_of(row, fsm->row_arena), row->is_partial);
        }
    }
    store_fsm_close_scan(fsm, &scan);
}

static bool is_valid(const Mesh__SearchCheckpoint *checkpoint)
{
    return checkpoint->n_finished <= STORE_SEARCH_JOURNAL_FINISHED_MAX && strlen(checkpoint->pass_chat) <= MESH_QID_MAX;
}

const Mesh__SearchCheckpoint *store_search_journal_checkpoint(store_fsm *fsm)
{
    store_key key;
    store_key_search_checkpoint(&key);
    mesh_arena_reset(fsm->row_arena);
    const Mesh__SearchCheckpoint *row = store_row_load(fsm, &key, &mesh__search_checkpoint__descriptor, fsm->row_arena);
    return row != NULL && is_valid(row) ? row : NULL;
}

bool store_search_journal_validate(const Mesh__Msg *msg)
{
    return is_valid(msg->search_checkpoint);
}

void store_search_journal_apply(store_fsm *fsm, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    (void)answer;
    store_key key;
    Mesh__SearchCheckpoint row = *msg->search_checkpoint;
    for (size_t i = 0; i < row.n_finished; i++) {
        store_key_search_journal(&key, row.finished[i]);
        store_rows_delete(fsm->rows, &key);
    }
    row.n_finished = 0;
    store_key_search_checkpoint(&key);
    store_rows_pack(fsm->rows, &key, &row, STORE_ROW_ONLY);
}
