/* Resolves the references in a chat entry: the message that a reply quotes, the new text of an ENTRY_EDITED, and the
 * display names of the users that the entry is about. Chat rows store none of this. It is filled in from the current
 * state when the entry is read. A message's text is therefore stored in only one row of its chat. Deleting the text
 * from that row also removes it from the chat's quotes and edits.
 *
 * Copies on other shards have the same form (store/apply/common/copy.h). */
#ifndef STORE_ENTRY_RESOLVE_H
#define STORE_ENTRY_RESOLVE_H

#include "store/apply/model/fsm_state.h"

/* Quoted text is truncated to this length. Danger: inbox rows contain quotes, so this value affects how log entries are
 * applied. To change it, follow rule 6 in proto/README.md. */
#define STORE_QUOTE_BYTES 200

/* Resolves the references of an entry that was read from its row and has its chat ID set. The referenced message may
 * not be stored on this shard. In that case a quote gets no text, and an edit gets its `off` flag set, which tells the
 * client to fetch the message. Errors: MESH_CORRUPT. */
MESH_MUST mesh_err store_entry_resolve_fill(store_fsm *fsm, mesh_arena *arena, Mesh__Entry *entry);
/* Fills in the text of an edit, or the quote of a reply, from the target message. `target` is NULL if it is missing. */
void store_entry_resolve_target(Mesh__Entry *entry, const Mesh__Entry *target);
/* Fills in the names of the users that the entry is about, if the chat is on this shard. Errors: MESH_CORRUPT. */
MESH_MUST mesh_err store_entry_resolve_names(store_fsm *fsm, mesh_arena *arena, Mesh__Entry *entry);
/* Returns the entry in its stored form, without resolved references. The result may point to *quote, which the caller
 * provides. */
Mesh__Entry store_entry_resolve_row(const Mesh__Entry *entry, Mesh__Quote *quote);

/* Removes the entry's text if it was edited after seq `upto`, and does the same for the entry's quote. A member who has
 * left must not receive later edits. */
void store_entry_resolve_withhold(mesh_arena *arena, Mesh__Entry *entry, uint64_t upto);
/* Prepares an entry for a member who left after entry `end`: removes later edits, reactions and the reply count. */
void store_entry_resolve_former(mesh_arena *arena, Mesh__Entry *entry, uint64_t end);
/* Prepares an entry that is read through the user's inbox. If the message has an edit that has not reached this inbox
 * yet, removes the text. A current member receives the text later, with the edit. A user who has left the chat never
 * receives it. Errors: MESH_CORRUPT. */
MESH_MUST mesh_err store_entry_resolve_inbox(store_fsm *fsm, mesh_arena *arena, const char *user, Mesh__Entry *entry);
/* Prepares an entry for a delivery in which all recipients get identical content. If the text was edited after any
 * recipient left the chat, the text is withheld from all recipients. Current members still receive the text when the
 * edit is delivered. */
void store_entry_resolve_send(mesh_arena *arena, const store_chat *chat, Mesh__Entry *entry);

/* Creates a quote of the message in its current state. If `closed` is set, the quote has no text. */
Mesh__Quote *store_entry_resolve_quote(mesh_arena *arena, const Mesh__Entry *of, bool closed);
/* Takes an edit or deletion entry, `by`, and returns the new state of the message that it changes. The result is a copy
 * of `by` with that message's seq. */
Mesh__Entry store_entry_resolve_changed(const Mesh__Entry *by);
/* `now` is a message that has just been edited or deleted. Returns true if the entry `copy` must be updated as a
 * result. This applies to the message itself, its edits and its replies. If the sender of `now` is being erased, it
 * also applies to any entry that contains the sender's name. */
bool store_entry_resolve_concerns(const Mesh__Entry *copy, const Mesh__Entry *now);
/* Updates a copy for which store_entry_resolve_concerns is true: sets the message's current text, or marks it as
 * deleted. The copy borrows from `now` and arena. */
void store_entry_resolve_update_copy(mesh_arena *arena, Mesh__Entry *copy, const Mesh__Entry *now);
/* Call after a message was edited or deleted; `now` is its new state. Updates the chat entries that the current log
 * entry has queued for delivery, so that they do not carry the old text. */
void store_entry_resolve_pending(store_fsm *fsm, const store_chat *chat, const Mesh__Entry *now);
/* Copies the fields that an edit can change. */
void store_entry_resolve_copy_text(Mesh__Entry *copy, const Mesh__Entry *now);
/* Removes the user from the entry's mentions, in place. Returns true if the entry changed. */
bool store_entry_resolve_erase_mention(Mesh__Entry *entry, const char *user);
/* Removes the user's display name from the entry. If the shard's feature level, `level`, is at least
 * STORE_GROUP_LEVEL_CHANNELS, also removes the user from the entry's mentions. Returns true if the entry changed. */
bool store_entry_resolve_erase_user(Mesh__Entry *copy, const char *user, uint32_t level);

/* Hides the time of an edit from a member whose membership ended at seq `end`. If the edit came later, its time is
 * replaced with the time of the original message. */
void store_entry_resolve_hide_edit_time(Mesh__Entry *entry, uint64_t end);

#endif
