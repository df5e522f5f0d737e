/* Stores the filters that the leader has built, and removes those whose text has changed. */
#include "store/apply/common/search_index.h"

#include "mesh/version.h"

uint64_t store_search_index_block_of(uint64_t seq)
{
    return seq - (seq - 1) % STORE_SEARCH_INDEX_ENTRIES;
}

bool store_search_index_covers(const store_chat *chat, uint64_t first_seq)
{
    return first_seq > chat->expired_seq && first_seq < store_search_index_block_of(chat->head_seq + 1);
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
    return row != NULL ? *row : (Store__SearchFilterRow)STORE__SEARCH_FILTER_ROW__INIT;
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

void store_search_index_appended(store_fsm *fsm, const store_chat *chat)
{
    const uint64_t first_seq = store_search_index_block_of(chat->head_seq);
    if (chat->head_seq % STORE_SEARCH_INDEX_ENTRIES != 0) {
        return;
    }
    if (find(fsm, chat, first_seq, fsm->arena) == NULL) {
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
    const Store__SearchFilterRow *old = find(fsm, chat, first_seq, fsm->arena);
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
        if (find(fsm, chat, first_seq, fsm->arena) != NULL) {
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
    Store__SearchFilterRow row = STORE__SEARCH_FILTER_ROW__INIT;
    row.changes = m->changes;
    row.format = m->format;
    row.bits = m->bits;
    row.users = m->users;
    row.targets = m->targets;
    row.n_targets = m->n_targets;
    save(fsm, chat, m->first_seq, &row);
}
