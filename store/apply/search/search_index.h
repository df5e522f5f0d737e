/* The rows of the search index (docs/internals/search-index.md): one for each full block of a chat's entries.
 *
 * Applying a log entry never reads or computes a filter's bits, because they depend on the version of a library. The
 * leader builds each filter and logs it (store/leader/search_indexer.h). A change of text removes the filter of its
 * block and counts the change, so that a filter that was built before the change is rejected.
 *
 * The rows of cold history move into packs (store/apply/cold/cold_pack.h). Whatever would change or delete such a row
 * first *drops* its pack: that destroys the pack's key, and leaves rows without filters for the leader to rebuild. */
#ifndef STORE_SEARCH_INDEX_H
#define STORE_SEARCH_INDEX_H

#include "store/apply/model/fsm_state.h"

/* Danger: these values affect how log entries are applied. To change one, follow rule 6 in proto/README.md. */
#define STORE_SEARCH_INDEX_ENTRIES 128                             /* per block */
#define STORE_SEARCH_INDEX_BYTES (13 * STORE_SEARCH_INDEX_ENTRIES) /* maximum size of a filter */
/* The summary of a block's users (store/apply/search/block_users.h). */
#define STORE_SEARCH_INDEX_USER_BYTES 32 /* size of its Bloom filter */
#define STORE_SEARCH_INDEX_TARGETS 16    /* a block that refers to more earlier blocks gets no summary */

typedef struct store_search_block { /* a block that the current log entry has filled or changed */
    struct store_search_block *next;
    const char *chat;
    uint64_t first_seq;
} store_search_block;

/* Returns the first seq of the block that contains seq, which must not be 0. */
uint64_t store_search_index_block_of(uint64_t seq);
/* Returns true if the block may have a row: it is full, and none of its entries has expired. */
bool store_search_index_covers(const store_chat *chat, uint64_t first_seq);
/* Returns false for a filter from below feature level 13, which lacks first_ms, last_ms and has_files. */
bool store_search_index_has_times(const Store__SearchFilterRow *row);
/* Returns the block's row, or an empty one. Of a row in a pack, it has `changes` and `format`, and excludes nothing. It
 * borrows from fsm->row_arena. An unreadable row sets fsm->error. */
Store__SearchFilterRow store_search_index_load(store_fsm *fsm, const store_chat *chat, uint64_t first_seq);

void store_search_index_appended(store_fsm *fsm, const store_chat *chat); /* call after each new entry */
/* Call when the entry's text or file names have changed or are gone, and when its stream has ended. */
void store_search_index_changed(store_fsm *fsm, const store_chat *chat, uint64_t seq);
/* Call before chat->expired_seq rises to seq. */
void store_search_index_expire(store_fsm *fsm, const store_chat *chat, uint64_t seq);

/* Replaces the contents of `plain` with the plaintext pack of the filters with the numbers from `first` to `last`.
 * Returns false unless all are local, have times and have the same format. Resets fsm->row_arena. */
MESH_MUST bool store_search_index_pack(store_fsm *fsm, const store_chat *chat, uint64_t first, uint64_t last,
                                       mesh_buf *plain);
/* Deletes the rows of such a pack, and sets `changes` and `format` in its row. The caller saves the chat. */
void store_search_index_offload(store_fsm *fsm, store_chat *chat, Store__ColdBlockRow *row);
/* Writes the rows of a pack again. A filter is rebuilt if it is malformed, or if `pack` is NULL. */
void store_search_index_restore(store_fsm *fsm, const store_chat *chat, const Store__ColdBlockRow *row,
                                const Store__ColdBlock *pack);

bool store_search_index_validate(const Mesh__Msg *msg);
store_fsm_handler store_search_index_apply; /* handles a SearchFilter */

#endif
