/* How log entries write inbox rows below the feature level STORE_GROUP_LEVEL_REFERENCES. Danger: old logs must always
 * produce the same rows, so this behavior must not change. store/apply/user/inbox_row.h describes the current rows.
 *
 * A legacy row contains the whole entry, unless the entry is long or marked `shared` (its chat has many members). In
 * that case the row has no body (body_elsewhere), and the entry is read from the chat's row or from a legacy copy
 * (table 'x').
 *
 * Each row's `before` field links to the same chat's previous row in the inbox. When a message is edited or deleted, a
 * bounded search follows these links in each inbox and rewrites the rows that it finds. */
#ifndef STORE_INBOX_LEGACY_H
#define STORE_INBOX_LEGACY_H

#include "store/apply/model/fsm_state.h"

/* Serializes the legacy inbox row for a chat entry. `inboxes` is the number of inboxes that receive the entry. */
void store_inbox_legacy_pack(store_fsm *fsm, const Mesh__Entry *entry, size_t inboxes, mesh_buf *out);

/* Call before deleting a chat entry whose slot has moved away. If a legacy inbox row may still reference the entry,
 * saves a copy of it and returns true. */
bool store_inbox_legacy_keep_entry(store_fsm *fsm, mesh_slice key, mesh_slice value);

/* Rewrites the legacy inbox rows of the message that `by` edits or deletes, for a chat on this shard. `shared` is
 * that message's Entry.shared flag. Returns the number of rows read. Sets fsm->error if a row is unreadable. */
size_t store_inbox_legacy_changed(store_fsm *fsm, const store_chat *chat, const Mesh__Entry *by, bool shared);

/* Rewrites the recipients' rows if the appended entry is an edit or deletion. Errors: MESH_CORRUPT. */
MESH_MUST mesh_err store_inbox_legacy_appended(store_fsm *fsm, const Mesh__Append *append);

/* Like store_inbox_legacy_appended, for a pending delivery that moved to this shard with its chat. Errors:
 * MESH_CORRUPT. */
MESH_MUST mesh_err store_inbox_legacy_adopted(store_fsm *fsm, const Mesh__Entry *entry);

#endif
