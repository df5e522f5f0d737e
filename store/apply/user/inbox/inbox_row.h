/* Inbox rows that reference a chat entry instead of containing it. A shard writes this format once it reaches the
 * feature level STORE_GROUP_LEVEL_REFERENCES.
 *
 * A row holds only a few immutable fields of the entry, which receipts, trimming and push notifications need.
 * Everything else is read from the original entry, or from this shard's copy (store/apply/user/inbox/copy.h). The row
 * of a reply, an edit or a deletion also references its target: the message that it quotes or changes. The target's
 * text is stored only with the target.
 *
 * Two kinds of row hold no reference:
 * - Blank rows, which have no text or names.
 * - Legacy rows, which are still in the old format (store/apply/user/inbox/inbox_legacy.h).
 *
 * The functions that write set fsm->error if a row is unreadable. */
#ifndef STORE_INBOX_ROW_H
#define STORE_INBOX_ROW_H

#include "store/apply/cold/cold_miss.h"
#include "store/apply/model/fsm_state.h"

/* Serializes an inbox row that references the chat entry. Call store_inbox_row_link on the result for each inbox.
 * Returns true if this shard counts references to the entry. The caller must then pass the number of rows that it wrote
 * to store_inbox_row_hold. */
bool store_inbox_row_pack(store_fsm *fsm, const Mesh__Entry *entry, mesh_buf *out);

/* Sets the `before` field of a serialized row: the inbox_seq of the chat's previous entry in the same inbox. */
void store_inbox_row_link(mesh_buf *row, uint64_t before);

/* Adds `rows` to the number of inbox rows that reference the chat entry, and updates this shard's copy of the entry.
 * Does the same for any message that the entry quotes, edits or deletes. If `rows` is 0, only existing copies are
 * updated. */
void store_inbox_row_hold(store_fsm *fsm, const Mesh__Entry *entry, uint64_t rows);

/* Writes an inbox row that references `entry`, and updates the reference counts. `entry` is a result of
 * store_inbox_row_expand. If `key` already has a row, the caller must ensure that no reference count includes that old
 * row, because it is overwritten without being released. */
void store_inbox_row_put(store_fsm *fsm, const store_key *key, const Mesh__Entry *entry);

/* Decrements the reference counts of the chat entries that the inbox row at `key` references. Call it once, before the
 * row is deleted or replaced. Resets fsm->row_arena. */
void store_inbox_row_release(store_fsm *fsm, const store_key *key);

/* Returns true if the row has no content of its own and references no entry. */
bool store_inbox_row_is_blank(const Mesh__Entry *row);

/* Looks up the chat entry for an inbox row. On input, *entry_p is the row, in the old or the current format. On return,
 * it is the whole chat entry in its current state, not filtered by what the user may see. Errors: MESH_NOT_FOUND if the
 * chat entry is missing, in which case *entry_p is unchanged; MESH_CORRUPT. */
mesh_err store_inbox_row_expand(store_fsm *fsm, mesh_arena *arena, store_on_cold on_cold, Mesh__Entry **entry_p);

/* `entry` was expanded from a row of this `kind`. It is a tombstone if the chat was deleted or the entry has expired.
 * If it ended the user's membership, turns it back into an event that lists only this user, because no later entry
 * would tell the user's devices. Errors: MESH_CORRUPT. */
mesh_err store_inbox_row_restore_departure(store_fsm *fsm, mesh_arena *arena, const char *user, Mesh__EntryKind kind,
                                           Mesh__Entry *entry);

/* Like store_inbox_row_expand, but returns the entry as `user` may see it. Text from an edit that has not reached the
 * user's inbox is withheld. A missing entry is returned without content. The entry that ended the user's membership
 * keeps its kind, even in a deleted chat. Errors: MESH_CORRUPT. */
mesh_err store_inbox_row_read(store_fsm *fsm, mesh_arena *arena, const char *user, store_on_cold on_cold,
                              Mesh__Entry **entry_p);

/* Returns true if the row needs a cold entry. Catching up never waits for the cold store, so a device that needs the
 * row must resync. The functions above report the same in Entry.offloaded. Resets fsm->row_arena. */
bool store_inbox_row_is_offloaded(store_fsm *fsm, const store_user *user, uint64_t inbox_seq);

#endif
