/* Finds the nearest message in a chat's log without reading the changes in between. It serves the history option
 * messages_only.
 *
 * Here a change is an entry with kind >= ENTRY_EDITED, such as an edit or a reaction. A message is any other entry.
 * The row of each change records the seq of the last message before it (Entry.plain). Finding the previous message
 * therefore takes one read. Entry.plain never decreases along the log, so a binary search finds the next message: each
 * probe checks whether its previous message is at or after the starting seq. No index is needed, and every stored chat
 * can be searched.
 *
 * For the history option `main`, a thread-only reply is no message either. Entry.timeline_seq then takes the place of
 * Entry.plain.
 *
 * An entry in an uncached cold block counts as a message, so the caller fetches the block when it gets there. */
#ifndef STORE_MESSAGE_FINDER_H
#define STORE_MESSAGE_FINDER_H

#include "store/apply/read/entry_cursor.h"

typedef struct store_message_finder {
    store_fsm *fsm;
    const store_chat *chat;
    bool timeline; /* also skips thread-only replies */
    store_entry_cursor cursor;
    mesh_err error; /* MESH_CORRUPT after an unreadable row; searches then return 0 */
} store_message_finder;

/* Each search with this finder resets fsm->row_arena. */
void store_message_finder_init(store_message_finder *finder, store_fsm *fsm, const store_chat *chat, bool timeline);
void store_message_finder_fini(store_message_finder *finder);

/* Returns the seq of the last message at or before seq, or 0 if there is none. Reads only one row, because an edit,
 * reaction or other change records the seq of the message before it. */
uint64_t store_message_finder_upto(store_message_finder *finder, uint64_t seq);
/* Returns the seq of the first message at or after seq, or 0 if there is none. seq must not be 0. Skipping n entries
 * that are not messages, such as edits and reactions, reads about 2 log2(n) rows. */
uint64_t store_message_finder_from(store_message_finder *finder, uint64_t seq);

#endif
