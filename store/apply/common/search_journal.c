/* Writes and reads the journal and the checkpoint. */
#include "store/apply/common/search_journal.h"

#include <string.h>

#include "mesh/base/num.h"
#include "mesh/version.h"
#include "store/apply/cold/cold_block.h"

#define FILLED 1u /* a request appends fewer entries than a block has, all to one chat */
/* A changed block counts itself. If its filter is in a pack, so does every block of that pack. */
#define CHANGED (1u + STORE_COLD_BLOCK_ENTRIES)

bool store_search_journal_is_kept(const store_fsm *fsm)
{
    return fsm->level >= STORE_GROUP_LEVEL_V1_4;
}

/* Returns true if the message carries a step that deletes a user's messages in a chat. */
static bool erases(const Mesh__Append *append)
{
    for (size_t i = 0; append->entry != NULL && i < append->entry->n_marks; i++) {
        if (append->entry->marks[i]->erasing != NULL && append->entry->marks[i]->user[0] != '\0') {
            return true;
        }
    }
    return false;
}

size_t store_search_journal_bound(const Mesh__Msg *msg)
{
    switch (msg->body_case) {
    case MESH__MSG__BODY_SEND_MANY:
        return FILLED + msg->send_many->n_sends / STORE_SEARCH_INDEX_ENTRIES;
    case MESH__MSG__BODY_CHANGE:
    case MESH__MSG__BODY_CHANGE_JUDGED:
        return msg->change->op == MESH__CHANGE_OP__CHANGE_EDIT || msg->change->op == MESH__CHANGE_OP__CHANGE_DELETE
                   ? FILLED + CHANGED
                   : FILLED;
    case MESH__MSG__BODY_STREAM_WRITE: /* a stream ends long before its block is old enough for a pack */
        return FILLED + 1;
    case MESH__MSG__BODY_DUE:
    case MESH__MSG__BODY_SEARCH_FILTER:
    case MESH__MSG__BODY_ROW_REPAIR:
        return FILLED + CHANGED;
    case MESH__MSG__BODY_COLD_RECALL: /* a lost block changes the blocks of its first and last entry */
        return 2 * CHANGED;
    case MESH__MSG__BODY_EXPIRE: /* a few consecutive blocks, and the packs at both ends */
        return 3 * CHANGED;
    case MESH__MSG__BODY_APPEND: /* a step can change dozens of blocks in different packs, so it gets its own entry */
        return erases(msg->append) ? STORE_SEARCH_JOURNAL_BLOCKS_V1_4 : FILLED;
    default:
        return FILLED;
    }
}

void store_search_journal_settle(store_fsm *fsm)
{
    size_t n = 0;
    for (const store_search_block *block = fsm->entry.search_blocks; block != NULL; block = block->next) {
        n++;
    }
    if (n == 0 || !store_search_journal_is_kept(fsm)) {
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
