/* The index of a chat's offloaded requests (table 'D'), which replaces their dedupe rows.
 *
 * An item of about 9 bytes maps a 47-bit hash to a seq. A match only causes a recall, which restores the dedupe rows,
 * so a collision never changes the outcome of a request. The index grows by linear hashing, so a lookup is one read at
 * any size.
 *
 * An entry is *punctual* if it has no attachments, and the time in its ID (store/kv/id_time.h) is close to
 * the time at which it was stored. Any other entry has an item with the hash of its sender and client_msg_id. The
 * punctual entries of a block share one or two items, with the hashes of the *periods* that contain their IDs' times. A
 * period is an aligned interval of 4^n ms, the shortest with which two suffice. Unlike a binary search of the blocks,
 * this does not need times to rise with seq. No entry is punctual in a block from before feature level 13.
 *
 * An ID matches a period's item if its time is in the block's range, and the block names its sender.
 * - The chat records the newest time of each kind. A new message has a newer ID, and reads no row of the table, unless
 *   the chat has items from before level 13 or an ID that is dated in the future.
 * - A match by time proves nothing. A `predecessor`, and the exemption of retries from locks and bans, also wait for
 *   the recall. In a busy chat, the ranges of several blocks can contain one time, and each is recalled in turn.
 *
 * All functions reset fsm->row_arena, and an unreadable row sets fsm->error.
 *
 * Source: W. Litwin, "Linear Hashing: A New Tool for File and Table Addressing", VLDB 1980 */
#ifndef STORE_COLD_IDS_H
#define STORE_COLD_IDS_H

#include "store/apply/model/fsm_state.h"

/* Danger: these values affect how log entries are applied. To change one, follow rule 6 in proto/README.md. */
#define STORE_COLD_IDS_PUNCTUAL_MS (10 * 60 * 1000) /* the most by which the two times of a punctual entry differ */
/* The items of a period share one row, and one ID can cause the recall of all their blocks. Beyond this many blocks,
 * each entry gets its own item. */
#define STORE_COLD_IDS_PERIOD_BLOCKS 32

typedef struct store_cold_id {
    uint64_t seq; /* 0 if no cold entry has this ID's hash */
    bool has_attachments;
    uint64_t possible_seq; /* in a block that matches by time, which proves nothing until it is recalled; or 0 */
    uint64_t deleted_seq;  /* a match from before the chat was deleted, which no recall can confirm; or 0 */
} store_cold_id;

store_cold_id store_cold_ids_find(store_fsm *fsm, const char *chat, const char *sender, const char *client_msg_id);
/* Builds the key of the row in which store_cold_ids_find looks for the ID's hash. Returns false if it need not look. */
bool store_cold_ids_key(store_key *key, const store_fsm *fsm, const store_chat *chat, const char *sender,
                        const char *client_msg_id);

/* These two functions take a block and its decoded entries. The first also sets the times in `row`. Afterwards, the
 * caller saves the chat. */
void store_cold_ids_add(store_fsm *fsm, store_chat *chat, Store__ColdBlockRow *row, const Store__ColdBlock *block,
                        Mesh__Entry *const *entries);
void store_cold_ids_remove(store_fsm *fsm, store_chat *chat, const Store__ColdBlockRow *row,
                           const Store__ColdBlock *block, Mesh__Entry *const *entries);

#endif
