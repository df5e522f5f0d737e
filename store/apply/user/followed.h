/* The user's side of threads: one row for each followed thread, with the state from the chat's newest thread notice
 * (docs/internals/threads.md). This module counts nothing itself. Needs STORE_GROUP_LEVEL_V1_2. */
#ifndef STORE_FOLLOWED_H
#define STORE_FOLLOWED_H

#include "store/apply/model/fsm_state.h"

/* A user who already follows MESH_THREADS_MAX threads loses this many to make room. Finding them reads all of the
 * user's rows, so it must be rare. Danger: this value affects how log entries are applied. */
#define STORE_FOLLOWED_EVICTED 50

typedef struct store_followed_list {
    size_t n;
    Mesh__ThreadState **threads;
} store_followed_list;

typedef struct store_followed_totals {
    uint32_t threads, mentions; /* threads with unread replies, and their unread mentions */
    uint64_t alert_inbox_seq;   /* the last inbox entry that announced a new reply in one of them */
} store_followed_totals;

/* These three functions set fsm->error if a row is unreadable. */

/* Applies Marks.thread_state, and appends an inbox entry for each thread whose state changes. If the user then
 * follows the notice's thread, returns the entry for it, which is the inbox's last. Returns NULL if there is no such
 * entry. The entry is in fsm->arena and points into `marks`. */
Mesh__Entry *store_followed_apply_notice(store_fsm *fsm, store_user *user, const Mesh__Marks *marks);
/* Asks the chats to mark each thread as read, up to the last reply that this shard knows of. */
void store_followed_read_all(store_fsm *fsm, const store_user *user);
/* Unfollows all threads of an erased user. */
void store_followed_erase(store_fsm *fsm, store_user *user);

/* Lists the user's threads in `chat`, or in all chats if it is empty, in no particular order. Errors: MESH_CORRUPT. */
mesh_err store_followed_load(store_fsm *fsm, mesh_arena *arena, const char *user, const char *chat,
                             store_followed_list *list);
/* Sums the user's rows. The totals are never stored, so they cannot drift. Errors: MESH_CORRUPT. */
mesh_err store_followed_sum(store_fsm *fsm, mesh_arena *arena, const char *user, store_followed_totals *totals);
/* Returns NULL if the user does not follow the thread, or on failure (see fsm->error). */
Mesh__ThreadState *store_followed_get(store_fsm *fsm, mesh_arena *arena, const store_user *user, const char *chat,
                                      uint64_t thread);

#endif
