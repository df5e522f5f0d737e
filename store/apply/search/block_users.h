/* A summary of the users that one block of a chat names, stored in its row of the search index. It lets an export, an
 * erasure and a search by sender skip the blocks that do not concern their user. A block without a summary is never
 * skipped.
 *
 * - A Bloom filter of 32 bytes has each entry's sender, forwarded author, mentions and changed members. An erasure
 *   skips a block if this filter lacks the user. Applying a log entry may test it, because it depends on no library.
 * - A list has the earlier blocks whose messages the entries quote or change, at most 16. An export skips a block only
 *   if the filters of those blocks lack the user too. A block that refers to more blocks has no summary.
 * - A block also has no summary if it has so much text that the leader does not read all of its entries. */
#ifndef STORE_BLOCK_USERS_H
#define STORE_BLOCK_USERS_H

#include "store/apply/cold/cold_pack.h"
#include "store/apply/search/search_index.h"

typedef struct store_block_users { /* a summary that is being built; start with all fields zero */
    uint8_t bits[STORE_SEARCH_INDEX_USER_BYTES];
    uint32_t targets[STORE_SEARCH_INDEX_TARGETS];
    size_t n_targets;
    bool overflowed;
} store_block_users;

/* Adds the entry at `seq`, as it is stored. */
void store_block_users_add(const store_fsm *fsm, store_block_users *users, uint64_t seq, const Mesh__Entry *entry);
/* Sets the summary's fields of `filter`, which then borrows from `users`. */
void store_block_users_finish(store_block_users *users, Mesh__SearchFilter *filter);

/* Returns true if no entry of the block is by the user, is forwarded from the user, mentions the user or changes the
 * user's membership. Does not read packs, so applying a log entry may call it. Resets fsm->row_arena. An unreadable row
 * sets fsm->error. */
bool store_block_users_lacks(store_fsm *fsm, const store_chat *chat, uint64_t first_seq, const char *user);
/* The same test for a row that the caller has read. */
bool store_block_users_row_lacks(const store_fsm *fsm, const Store__SearchFilterRow *row, uint64_t first_seq,
                                 const char *user);
/* Like store_block_users_lacks, and the same holds for each message that an entry of the block quotes or changes. It
 * also reads the packs that are cached, so only read requests may call it. */
bool store_block_users_is_unrelated(store_fsm *fsm, const store_chat *chat, store_cold_pack_reader *packs,
                                    uint64_t first_seq, const char *user);

#endif
