/* Inbox rows as references to chat entries, from the feature level STORE_GROUP_LEVEL_REFERENCES on.
 *
 * A row contains only those of the entry's immutable fields that receipts, trimming and push notifications need.
 * Everything else is read from the chat's own row or from this shard's copy (store/apply/common/copy.h). The row of a
 * reply, an edit or a deletion also references its target, the message that it quotes or changes. The text of that
 * message is stored only with the message itself.
 *
 * Two kinds of row hold no reference: blank rows, which have no text or names, and legacy rows
 * (store/apply/user/inbox_legacy.h) that are not converted yet.
 *
 * The functions that write set fsm->error if a row is unreadable. */
#ifndef STORE_INBOX_ROW_H
#define STORE_INBOX_ROW_H

#include "store/apply/model/fsm_state.h"

/* Serializes the inbox row that references the entry. Call store_inbox_row_link on the result for each inbox.
 * Returns true if the caller must also add the rows to the reference count with store_inbox_row_hold. */
bool store_inbox_row_pack(store_fsm *fsm, const Mesh__Entry *entry, mesh_buf *out);

/* Sets the `before` field of a serialized row: the inbox_seq of the chat's previous entry in the same inbox. */
void store_inbox_row_link(mesh_buf *row, uint64_t before);

/* Records that `rows` new inbox rows reference the entry, and updates the copies of the entry and of its target. If
 * rows is 0, only existing copies are updated. */
void store_inbox_row_hold(store_fsm *fsm, const Mesh__Entry *entry, uint64_t rows);

/* Writes an inbox row for an entry from store_inbox_row_expand, and updates the reference counts. An existing row with
 * this key is overwritten without releasing its references, so it must not be included in a reference count. */
void store_inbox_row_put(store_fsm *fsm, const store_key *key, const Mesh__Entry *entry);

/* Releases the references of the row with this key. Call it once, before the row is deleted or replaced. Resets
 * fsm->row_arena. */
void store_inbox_row_release(store_fsm *fsm, const store_key *key);

/* Returns true if the row has no content of its own and references no entry. */
bool store_inbox_row_is_blank(const Mesh__Entry *row);

/* Replaces the row in *entry_p, which may be a legacy row, with the whole entry in its current state. The result is not
 * filtered by what the user may see. Errors: MESH_NOT_FOUND if the entry is missing, in which case *entry_p is
 * unchanged; MESH_CORRUPT. */
MESH_MUST mesh_err store_inbox_row_expand(store_fsm *fsm, mesh_arena *arena, Mesh__Entry **entry_p);

/* Like store_inbox_row_expand, but returns the entry as `user` may see it. Text from an edit that has not reached the
 * user's inbox is withheld. A missing entry is returned without content. Errors: MESH_CORRUPT. */
MESH_MUST mesh_err store_inbox_row_read(store_fsm *fsm, mesh_arena *arena, const char *user, Mesh__Entry **entry_p);

#endif
