/* The old format of inbox rows. A shard writes it until it reaches the feature level STORE_GROUP_LEVEL_REFERENCES.
 * Danger: replaying an old Raft log must always produce the same rows, so this behavior must not change.
 * store/apply/user/inbox/inbox_row.h describes the current format.
 *
 * A legacy row normally contains the whole chat entry. If the entry is long, or its chat has many members
 * (Entry.shared), the row may omit the body (body_elsewhere). The body is then read from the chat's own row, or from a
 * copy in table 'x'.
 *
 * Each row's `before` field links to the same chat's previous row in the inbox. When a message is edited or deleted, a
 * bounded search follows these links in each inbox and rewrites the rows that it finds. */
#ifndef STORE_INBOX_LEGACY_H
#define STORE_INBOX_LEGACY_H

#include "store/apply/model/fsm_state.h"

/* Serializes the legacy inbox row for a chat entry. `inboxes` is the number of inboxes that receive the entry. */
void store_inbox_legacy_pack(store_fsm *fsm, const Mesh__Entry *entry, size_t inboxes, mesh_buf *out);

/* Call before deleting an entry of a chat that has moved to another shard. If a legacy inbox row on this shard might
 * still need the entry's body, saves a copy of the entry and returns true. */
bool store_inbox_legacy_keep_entry(store_fsm *fsm, mesh_slice key, mesh_slice value);

/* Call when a message in a chat on this shard is edited or deleted. Updates the legacy inbox rows that contain the
 * message. The parameter `by` is the chat entry that makes the change. Set `shared` if inbox rows only point to the
 * message and hold none of its text (Entry.shared). Returns the number of rows read. Sets fsm->error if a row is
 * unreadable. */
size_t store_inbox_legacy_changed(store_fsm *fsm, const store_chat *chat, const Mesh__Entry *by, bool shared);

/* If the appended entry edits or deletes a message, replaces or removes that message's old text in the recipients'
 * legacy inbox rows. Errors: MESH_CORRUPT. */
mesh_err store_inbox_legacy_appended(store_fsm *fsm, const Mesh__Append *append);

/* Call for each entry that was still undelivered when its chat moved to this shard. If the entry edits or deletes a
 * message, updates that message in the members' legacy inbox rows on this shard. Errors: MESH_CORRUPT. */
mesh_err store_inbox_legacy_adopted(store_fsm *fsm, const Mesh__Entry *entry);

#endif
