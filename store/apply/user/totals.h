/* Stored sums of a user's unread counts, from STORE_GROUP_LEVEL_OPERATIONS on. They bound the number of rows that an
 * `unread` request reads. A user with few chats has no stored sums, because reading all of the chats is cheap.
 *
 * Rows:
 *   'T' user       -> store.TotalsRow
 *   'T' user, chat -> empty; the chat is in the sums, and its counts are unsure
 *
 * The sums leave out a few recently changed chats, called open chats. A request counts those from their own rows. A
 * chat is opened before its 'u' or 'k' row is written. If too many chats are then open, the one that was opened first
 * is added back to the sums. As a result, the rows of a chat never change while it is in the sums, and a message in an
 * open chat writes no additional row.
 *
 * The user's existing chats are added to the sums once, in steps. A write to one of the user's chats runs a step, and
 * so does an `unread` request. */
#ifndef STORE_TOTALS_H
#define STORE_TOTALS_H

#include "store/apply/model/fsm_state.h"

typedef struct store_totals_counts {
    uint64_t unread, mentions;
    bool unsure; /* the counts are estimates, because only the chat's shard knows the exact values */
} store_totals_counts;

/* Computes a chat's unread counts from the user's row for the chat and from the state feed. The user is in `slot`.
 * Danger: the stored sums are built from these counts. A release that changes the result for the same rows must rebuild
 * the sums. Errors: MESH_CORRUPT. */
MESH_MUST mesh_err store_totals_count(store_fsm *fsm, mesh_arena *arena, mesh_slot slot, const char *user,
                                      const char *chat, store_totals_counts *counts);
void store_totals_add(Store__TotalsRow *sums, store_totals_counts counts);
void store_totals_subtract(Store__TotalsRow *sums, store_totals_counts counts);

/* Reads the user's sums. If there are none, all fields are 0. Borrows from arena. Errors: MESH_CORRUPT. */
MESH_MUST mesh_err store_totals_get(store_fsm *fsm, mesh_arena *arena, mesh_slot slot, const char *user,
                                    Store__TotalsRow *sums);

/* Scans the keys that start with `prefix` and end with a chat ID, and calls `visit` for each chat in key order. The
 * scan starts after the chat `after`. Each visit decrements *left_p, and the scan stops at 0. Sets *done_p if no chat
 * remains. Errors: MESH_CORRUPT. */
typedef mesh_err store_totals_visit(void *arg, const char *chat);
MESH_MUST mesh_err store_totals_scan(store_fsm *fsm, const store_key *prefix, const char *after, size_t *left_p,
                                     store_totals_visit *visit, void *arg, bool *done_p);

/* Call before writing a user's row for a chat ('u') or a state feed item ('k'). Takes the chat's counts out of the
 * user's stored sums, because the write may change them. `arg` is the store_fsm. See store_rows_watch. */
void store_totals_before_write(void *arg, const store_key *key);

/* Returns true if the user should have stored unread sums, but they are not complete yet. The leader then writes the
 * user's unread_ask request to the Raft log as unread_load, which continues to build the sums. */
bool store_totals_need_loading(store_fsm *fsm, mesh_arena *arena, const char *user);
/* Applies unread_load: runs one step of building the user's stored unread sums, and tells the edge to repeat its
 * `unread` request. */
store_fsm_handler store_totals_apply_load;

#endif
