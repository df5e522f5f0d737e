/* This shard's copies of chat entries, which its inbox rows reference (store/apply/user/inbox_row.h).
 *
 * There is at most one copy per chat and seq, in table 'X'. Its row holds a reference count: the number of inbox
 * rows that reference the entry. The copy is deleted when that count reaches 0. The row also holds the entry itself,
 * but only while the chat's own row (the original) is on another shard.
 *
 * References to chats on this shard are counted too. When such a chat moves away, the counts show which of its
 * entries must stay behind as copies. A cluster with one shard counts no references until it gets a second shard
 * (store/apply/user/inbox_sweep.h).
 *
 * A long entry is stored in a second row (table 'Y'), so that updating the count does not rewrite its text.
 *
 * The functions that write set fsm->error if a row is unreadable. */
#ifndef STORE_COPY_H
#define STORE_COPY_H

#include "store/apply/model/fsm_state.h"

/* Returns true if inbox rows that reference this entry must be included in a reference count. */
bool store_copy_is_needed(store_fsm *fsm, const char *chat, uint64_t seq);

/* Adds `refs` references to a copy, and merges `from` into it (store/apply/common/copy_merge.h). `from` may be NULL. If
 * refs is 0, a missing copy is not created, except while inbox rows in the legacy format are being converted. */
void store_copy_add(store_fsm *fsm, const char *chat, uint64_t seq, const Mesh__Entry *from, uint64_t refs);

/* Removes `refs` references from a copy, and deletes it if none is left. */
void store_copy_release(store_fsm *fsm, const char *chat, uint64_t seq, uint64_t refs);

/* Removes the stored chat entry from a copy's row, and keeps only the reference count. Call it when the chat has moved
 * to this shard, because inboxes then read the chat's own row. */
void store_copy_strip(store_fsm *fsm, const char *chat, uint64_t seq);

/* Removes the user's display name and mentions from a copy, or all content if `user` is empty.
 * Returns the number of bytes read. */
size_t store_copy_erase_name(store_fsm *fsm, const char *chat, uint64_t seq, const char *user);

/* Removes the content of an expired message, or of a partial copy of such a message. Entries of other kinds have no
 * text and are not changed. Returns true if the entry changed. */
bool store_copy_expire_entry(Mesh__Entry *entry);

/* Applies store_copy_expire_entry to a copy. Returns the number of bytes read. */
size_t store_copy_expire(store_fsm *fsm, const char *chat, uint64_t seq);

/* Reads the newest version of an entry that this shard has, from the chat's own row or from the copy. Quotes and
 * names are not filled in, and a copy may hold only part of the entry. Errors: MESH_NOT_FOUND if the entry or its
 * database file is missing; MESH_CORRUPT. */
MESH_MUST mesh_err store_copy_read(store_fsm *fsm, mesh_arena *arena, const char *chat, uint64_t seq,
                                   Mesh__Entry **entry_p);

#endif
