/* Resolves the references in a chat entry: the message that a reply quotes, the new text of an ENTRY_EDITED, and the
 * display names of the users that the entry is about. Chat rows store none of this. It is filled in from the current
 * state when the entry is read. A message's text is therefore stored in only one row of its chat. Deleting the text
 * from that row also removes it from the chat's quotes and edits.
 *
 * Danger: log entry handlers count the size of resolved entries against their budgets. A new field must therefore be
 * filled in only from its feature level on, which the parameters named `level` give.
 *
 * When another shard keeps a copy of an entry, the copy omits the same fields (store/apply/user/inbox/copy.h). */
#ifndef STORE_ENTRY_RESOLVE_H
#define STORE_ENTRY_RESOLVE_H

#include "store/apply/cold/cold_miss.h"
#include "store/apply/model/fsm_state.h"

/* Quoted text is truncated to this length. Danger: inbox rows contain quotes, so this value affects how log entries are
 * applied. To change it, follow rule 6 in proto/README.md. */
#define STORE_QUOTE_BYTES 200

/* Completes an entry that was read from its row: fills in a reply's quote, an edit's text, or the names of users.
 * entry->chat must be set. The quoted or edited message may not be stored on this shard. A quote then stays empty. For
 * an edit, entry->off is set, which tells the client to fetch the message. Errors: MESH_CORRUPT. */
mesh_err store_entry_resolve_fill(store_fsm *fsm, mesh_arena *arena, store_on_cold on_cold, Mesh__Entry *entry);
/* Copies the current text of the message `target` into an edit of it, or into the quote of a reply to it. Edits and
 * replies do not store that text themselves. Pass NULL if the message is missing. */
void store_entry_resolve_target(Mesh__Entry *entry, const Mesh__Entry *target, uint32_t level);
/* Fills in the names of the users that the entry is about, if the chat is on this shard. Errors: MESH_CORRUPT. */
mesh_err store_entry_resolve_names(store_fsm *fsm, mesh_arena *arena, Mesh__Entry *entry);
/* Returns the entry as it is stored: without quoted text, an edit's text or the names of the users that it is about.
 * For a reply, the result points to *quote, so the caller must keep *quote valid. */
Mesh__Entry store_entry_resolve_row(const Mesh__Entry *entry, Mesh__Quote *quote);

/* Removes any text that was edited after seq `upto`, both from the entry and from its quote. `upto` is the last entry
 * that the reader may see, such as the one at which a former member left. After a later patch, it removes only the
 * annotations. */
void store_entry_resolve_withhold(mesh_arena *arena, Mesh__Entry *entry, uint64_t upto);
/* Prepares an entry for a member who left after seq `end`. Removes all reactions, the reply count, and any text that
 * was edited after `end`. */
void store_entry_resolve_former(mesh_arena *arena, Mesh__Entry *entry, uint64_t end);
/* Prepares an entry that is read through the user's inbox. If the message has an edit that has not reached this inbox
 * yet, removes the text. A current member receives the text later, with the edit. A user who has left the chat never
 * receives it. Errors: MESH_CORRUPT. */
mesh_err store_entry_resolve_inbox(store_fsm *fsm, mesh_arena *arena, const char *user, Mesh__Entry *entry);
/* Prepares an entry for a delivery, which has the same content for all recipients. A recipient may have left the chat
 * since the entry was written, and must not see later edits. If there is such an edit, the delivery omits the text.
 * Current members get the text later, with the edit entry. */
void store_entry_resolve_send(mesh_arena *arena, const store_chat *chat, Mesh__Entry *entry);

/* Creates a quote of the message in its current state. If `closed` is set, the quote has no text. */
Mesh__Quote *store_entry_resolve_quote(mesh_arena *arena, const Mesh__Entry *of, bool closed, uint32_t level);
/* Returns the state of a message after the edit or deletion `by`. The result is a copy of `*by` with the message's seq,
 * so an edit must have its text filled in. */
Mesh__Entry store_entry_resolve_changed(const Mesh__Entry *by);
/* Returns true if editing or deleting a message affects the entry `copy`. The argument `now` is the message's new
 * state. The affected entries are the message itself, its edits and its replies. If the message's sender is being
 * erased, every entry that contains the sender's name is also affected. */
bool store_entry_resolve_concerns(const Mesh__Entry *copy, const Mesh__Entry *now);
/* Updates the entry `copy` after a message that it contains or quotes was edited or deleted. The argument `now` is the
 * message's new state. Afterward, `copy` points into `now` and arena. */
void store_entry_resolve_update_copy(mesh_arena *arena, Mesh__Entry *copy, const Mesh__Entry *now);
/* Call after a message was edited or deleted; `now` is its new state. Updates the chat entries that the current log
 * entry has queued for delivery, so that they do not carry the old text. */
void store_entry_resolve_pending(store_fsm *fsm, const store_chat *chat, const Mesh__Entry *now);
/* Copies the fields that an edit can change. */
void store_entry_resolve_copy_text(Mesh__Entry *copy, const Mesh__Entry *now);
/* Removes the user's display name from the entry. If the shard's feature level, `level`, is at least
 * STORE_GROUP_LEVEL_CHANNELS, also removes the user from the entry's mentions. Returns true if the entry changed. */
bool store_entry_resolve_erase_user(Mesh__Entry *copy, const char *user, uint32_t level);

/* Hides the time of an edit from a member whose membership ended at seq `end`. If the edit came later, its time is
 * replaced with the time of the original message. */
void store_entry_resolve_hide_edit_time(Mesh__Entry *entry, uint64_t end);

#endif
