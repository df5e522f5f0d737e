/* store/apply/common/entry_resolve.h: what an entry says of another message: a reply quotes one, and ENTRY_EDITED has
 * the new text of one; and how people are called of whom it tells. The chat's rows have neither. Both are put in when
 * the entry is read, as the other message is then. So a text is in one row of its chat, and once it is deleted nothing
 * tells it any more.
 *
 * Inbox rows are copies and have all of it. store/apply/user/inbox_rewrite.h changes them. */
#ifndef STORE_ENTRY_RESOLVE_H
#define STORE_ENTRY_RESOLVE_H

#include "store/apply/model/fsm_state.h"

/* Of a quoted text; the rest is cut off. Danger: inbox rows have quotes, so this number decides what a log entry does.
 * How to change it: proto/README.md, rule 6. */
#define STORE_QUOTE_BYTES 200

/* Put in what the entry says of other messages. entry: as its row has it, with its chat. If the other message is not
 * stored here, a quote stays without text, and an edit gets `off`: the client asks for the message. Errors:
 * MESH_CORRUPT. */
MESH_MUST mesh_err store_entry_resolve_fill(store_fsm *fsm, mesh_arena *arena, Mesh__Entry *entry);
/* The entry as its row in the chat has it. quote: room for what the copy points to. */
Mesh__Entry store_entry_resolve_row(const Mesh__Entry *entry, Mesh__Quote *quote);

/* A member who left gets nothing that came later, and so no text of a later edit: take those out that came after entry
 * `upto`. */
void store_entry_resolve_withhold(mesh_arena *arena, Mesh__Entry *entry, uint64_t upto);
/* A member who left after entry `end` reads the entry: without reactions and replies, too. */
void store_entry_resolve_former(mesh_arena *arena, Mesh__Entry *entry, uint64_t end);
/* The same for an entry that this user's inbox names: a user who has left the chat gets no text of a later edit, and a
 * member whose inbox is still behind an edit gets the text with it. Errors: MESH_CORRUPT. */
MESH_MUST mesh_err store_entry_resolve_inbox(store_fsm *fsm, mesh_arena *arena, const char *user, Mesh__Entry *entry);
/* The same for an entry that goes to all who may see it, some of whom may have left before the edit. To the
 * others the edit brings the text. */
void store_entry_resolve_send(mesh_arena *arena, const store_chat *chat, Mesh__Entry *entry);

/* A quote of the message, as it is now. closed: without text. */
Mesh__Quote *store_entry_resolve_quote(mesh_arena *arena, const Mesh__Entry *of, bool closed);
/* The message that an entry of kind EDITED or DELETED has changed, as far as the entry tells. */
Mesh__Entry store_entry_resolve_changed(const Mesh__Entry *by);
/* Is `copy` the message `now`, an edit of it, or a reply to it? */
bool store_entry_resolve_concerns(const Mesh__Entry *copy, const Mesh__Entry *now);
/* Then make it tell what the message is now: its text, or that it is deleted. Borrows from now and arena. */
void store_entry_resolve_renew(mesh_arena *arena, Mesh__Entry *copy, const Mesh__Entry *now);

/* If the message was edited after entry `end`, replaces the time of the edit with the time of the message. */
void store_former_member_hide_edit_time(Mesh__Entry *entry, uint64_t end);

#endif
