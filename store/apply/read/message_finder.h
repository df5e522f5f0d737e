/* Finds the nearest message in a chat's log without reading the changes in between. It serves the history option
 * messages_only.
 *
 * Here a change is an entry of kind ENTRY_EDITED or later, such as an edit or a reaction, and a message is any other
 * entry. The row of each change records the seq of the last message before it (Entry.plain). Finding the previous
 * message therefore takes one read. Entry.plain never decreases along the log, so a binary search finds the next
 * message. No index is needed, and every stored chat can be searched. */
#ifndef STORE_MESSAGE_FINDER_H
#define STORE_MESSAGE_FINDER_H

#include "store/apply/model/fsm_state.h"

typedef struct store_message_finder {
    store_fsm *fsm;
    const store_chat *chat;
    store_kv_iter *it;
    mesh_err error; /* MESH_CORRUPT after an unreadable row; searches then return 0 */
} store_message_finder;

/* The searches reset fsm->row_arena. */
void store_message_finder_init(store_message_finder *finder, store_fsm *fsm, const store_chat *chat);
void store_message_finder_fini(store_message_finder *finder);

/* Returns the seq of the last message at or before seq, or 0 if there is none. Reads one row. */
uint64_t store_message_finder_upto(store_message_finder *finder, uint64_t seq);
/* Returns the seq of the first message at or after seq, or 0 if there is none. seq must not be 0. Reads about
 * 2 log2(n) rows to skip n changes. */
uint64_t store_message_finder_from(store_message_finder *finder, uint64_t seq);

#endif
