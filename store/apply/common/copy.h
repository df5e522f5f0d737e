/* This shard's copies of chat entries, which its inbox rows reference (store/apply/user/inbox_row.h).
 *
 * There is at most one copy per chat and seq, in table 'X'. The row counts the inbox rows that reference the entry, and
 * is deleted with the last of them. It contains the entry only while the chat's own row (the original) is on another
 * shard. Entries of local chats are counted too, so that a chat that moves away leaves behind exactly the entries that
 * are still needed. A cluster with one shard counts nothing until it gets a second one
 * (store/apply/user/inbox_sweep.h).
 *
 * A long entry is stored in a second row (table 'Y'), so that a change of the count does not rewrite its text.
 *
 * The functions that write set fsm->error if a row is unreadable. */
#ifndef STORE_COPY_H
#define STORE_COPY_H

#include "store/apply/model/fsm_state.h"

/* Returns true if references to the entry must be counted. */
bool store_copy_is_needed(store_fsm *fsm, const char *chat, uint64_t seq);

/* Adds `refs` references to a copy, and merges `from` into it (store/apply/common/copy_merge.h). `from` may be NULL. If
 * refs is 0, no copy is created unless inbox rows are being converted. */
void store_copy_add(store_fsm *fsm, const char *chat, uint64_t seq, const Mesh__Entry *from, uint64_t refs);

/* Removes `refs` references from a copy, and deletes it if none is left. */
void store_copy_release(store_fsm *fsm, const char *chat, uint64_t seq, uint64_t refs);

/* Removes the entry from its copy, because the original has arrived with its slot. The count stays. */
void store_copy_strip(store_fsm *fsm, const char *chat, uint64_t seq);

/* Removes the user's display name and mentions from a copy. Returns the number of bytes read. */
size_t store_copy_erase_name(store_fsm *fsm, const char *chat, uint64_t seq, const char *user);

/* Reads the newest state of an entry that this shard has, from the original or the copy. The result is in its stored
 * form and may be partial. Errors: MESH_NOT_FOUND, which a missing database file also causes; MESH_CORRUPT. */
MESH_MUST mesh_err store_copy_read(store_fsm *fsm, mesh_arena *arena, const char *chat, uint64_t seq,
                                   Mesh__Entry **entry_p);

#endif
