/* Stored sums of a user's unread counts over all chats. They bound the number of rows that an `unread` request reads. A
 * user with few chats has no stored sums, because reading all of the chats is cheap. Requires
 * STORE_GROUP_LEVEL_OPERATIONS.
 *
 * Rows:
 *   'T' user       -> store.TotalsRow
 *   'T' user, chat -> empty; marks a chat whose counts are included in the sums, but are only estimates
 * The table also holds the index of store/apply/user/unread/pending_chats.h.
 *
 * The sums leave out a few recently changed chats, called open chats. A request counts those from their own rows.
 * Before the user's row ('u') or state feed item ('k') for a chat is written, the chat's counts are subtracted and the
 * chat becomes open. If too many chats are then open, the oldest open chat is added back. As a result, a chat's rows
 * never change while the sums include it, and a message in an open chat writes no additional row.
 *
 * The user's existing chats are added to the sums once, in steps. A write to one of the user's chats runs a step, and
 * so does an `unread` request.
 *
 * At most 8 chats are open, and a step adds at most 512. A read cannot write rows, so the leader logs an `unread_load`
 * request to run the step, and the response tells the edge to repeat its `unread` request.
 *
 * For two kinds of chat, the sums have only estimates, and the chat's own shard supplies the count. One is a channel to
 * which the user subscribes. The other is an unread chat whose 'u' row lacks the flag `has_position`: that row dates
 * from an older release, and its read position may be incomplete. */
#ifndef STORE_TOTALS_H
#define STORE_TOTALS_H

#include "store/apply/model/fsm_state.h"

typedef struct store_totals_counts {
    uint64_t unread, mentions;
    bool unsure; /* the counts are estimates, because only the chat's shard knows the exact values */
} store_totals_counts;

/* Computes a chat's unread counts from the user's row for the chat and from the state feed. The user is in `slot`.
 * Danger: each user's counts are summed over all chats and stored on disk. If a new version of this function gives a
 * different result for the same rows, those sums must be rebuilt. Errors: MESH_CORRUPT. */
mesh_err store_totals_count(store_fsm *fsm, mesh_arena *arena, mesh_slot slot, const char *user, const char *chat,
                            store_totals_counts *counts);
void store_totals_add(Store__TotalsRow *sums, store_totals_counts counts);
void store_totals_subtract(Store__TotalsRow *sums, store_totals_counts counts);

/* Reads the user's sums. If there are none, all fields are 0. Borrows from arena. Errors: MESH_CORRUPT. */
mesh_err store_totals_get(store_fsm *fsm, mesh_arena *arena, mesh_slot slot, const char *user, Store__TotalsRow *sums);
bool store_totals_is_open(const Store__TotalsRow *sums, const char *chat);

/* Scans the keys that start with `prefix` and end with a chat ID, and calls `visit` for each chat in key order. The
 * scan starts after the chat `after`. Each visit decrements *left_p, and the scan stops at 0. Sets *done_p if no chat
 * remains. Errors: MESH_CORRUPT. */
typedef mesh_err store_totals_visit(void *arg, const char *chat);
mesh_err store_totals_scan(store_fsm *fsm, const store_key *prefix, const char *after, size_t *left_p,
                           store_totals_visit *visit, void *arg, bool *done_p);

/* Call before writing a 'u' row (a user's row for a chat) or a 'k' row (a state feed item). The write may change the
 * chat's unread counts, so this subtracts them from the user's stored unread sums. They are added back once enough
 * other chats have changed. `arg` is the store_fsm. See store_rows_watch. */
void store_totals_before_write(void *arg, const store_key *key);

/* Returns true if the user should have stored unread sums, but they are not complete yet. Building them writes rows,
 * which a read request (unread_ask) cannot do. The leader therefore puts an unread_load request in the Raft log
 * instead. */
bool store_totals_need_loading(store_fsm *fsm, mesh_arena *arena, const char *user);
/* Handles an unread_load request, which adds the next batch of the user's chats to the stored sums of unread counts.
 * The response tells the edge to repeat its `unread` request. */
store_fsm_handler store_totals_apply_load;

#endif
