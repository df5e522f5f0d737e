/* This shard's copies of chat entries. An inbox row only references a chat entry (store/apply/user/inbox/inbox_row.h),
 * and the original entry is stored on the chat's shard. Inboxes on any other shard read a local copy.
 *
 * There is at most one copy per chat and seq, in table 'X'. A copy counts the inbox rows that reference the entry, and
 * is deleted when that count reaches 0. It holds the entry's content only while the original is on another shard.
 *
 * References to chats on this shard are counted too. When such a chat moves away, the counts show which of its
 * entries must stay behind as copies. A cluster with one shard counts no references until it gets a second shard
 * (store/apply/user/inbox/inbox_sweep.h).
 *
 * A long entry is stored in a second row (table 'Y'), so that updating the count does not rewrite its text.
 *
 * The functions that write set fsm->error if a row is unreadable.
 *
 * When a chat moves away, its 'X' rows get their content from the message rows ('m'), with the user names of membership
 * changes. When a chat moves in, they lose it again. An inbox row moves with the content of its entry, and the
 * destination turns it into a reference again. */
#ifndef STORE_COPY_H
#define STORE_COPY_H

#include "store/apply/model/fsm_state.h"

/* Returns true if this shard must count the inbox rows that reference this chat entry (with store_copy_add). */
bool store_copy_is_needed(store_fsm *fsm, const char *chat, uint64_t seq);

/* Adds `refs` to the reference count of this shard's copy of a chat entry. Unless `from` is NULL, also updates the copy
 * with any newer content in `from` (store/apply/user/inbox/copy_merge.h). A missing copy is created only if refs is
 * above 0, or while old-format inbox rows are being converted. */
void store_copy_add(store_fsm *fsm, const char *chat, uint64_t seq, const Mesh__Entry *from, uint64_t refs);

/* Subtracts `refs` from the reference count of this shard's copy of a chat entry. Deletes the copy if the count reaches
 * 0. */
void store_copy_release(store_fsm *fsm, const char *chat, uint64_t seq, uint64_t refs);

/* Drops the content of this shard's copy of a chat entry, and keeps only its reference count. Call it when the chat has
 * moved to this shard, because inboxes can then read the original entry. */
void store_copy_strip(store_fsm *fsm, const char *chat, uint64_t seq);

/* Records that the entry was cold when its chat moved away, if inboxes on this shard reference it. */
void store_copy_mark_cold(store_fsm *fsm, const char *chat, uint64_t seq);
/* Call for an entry that store_copy_read did not find. Returns true if cold storage is the reason. */
bool store_copy_is_cold(store_fsm *fsm, mesh_arena *arena, const char *chat, uint64_t seq);

/* Removes the user's display name, and any mentions of the user, from this shard's copy of a chat entry. If `user` is
 * empty, removes all of the copy's content. Returns the number of bytes read, as a measure of the work done. */
size_t store_copy_erase_name(store_fsm *fsm, const char *chat, uint64_t seq, const char *user);

/* Removes the content of an expired message. Also accepts an entry of kind ENTRY_NONE, which holds the part of a
 * message that is known from a reply, an edit or a deletion. All other kinds have no text and are not changed. Returns
 * true if the entry changed. */
bool store_copy_expire_entry(Mesh__Entry *entry);

/* Applies store_copy_expire_entry to a copy. Returns the number of bytes read. */
size_t store_copy_expire(store_fsm *fsm, const char *chat, uint64_t seq);

/* Reads a chat entry from the original or from this shard's copy, whichever is newer. The result is the entry as
 * stored: its quote and display names are not filled in, and a copy may be incomplete. Errors: MESH_NOT_FOUND if the
 * entry or its database file is missing; MESH_CORRUPT. */
mesh_err store_copy_read(store_fsm *fsm, mesh_arena *arena, const char *chat, uint64_t seq, Mesh__Entry **entry_p);

#endif
