/* Hides the entries of a banned user's reactions from `history` after a clean-up (store/apply/user/bans/ban_cleanup.h).
 * Inboxes still deliver them whole, so that the counts on each device stay right. Needs STORE_GROUP_LEVEL_V2. */
#ifndef STORE_CLEANED_REACTIONS_H
#define STORE_CLEANED_REACTIONS_H

#include "store/apply/model/fsm_state.h"

/* Marks and saves the user's ENTRY_REACTED, unless that reaction or vote remains on the message. */
void store_cleaned_reactions_mark(store_fsm *fsm, const store_chat *chat, Mesh__Entry *entry);
/* Returns true if `history` must not show the entry's content. Sets fsm->error if a row is unreadable. */
bool store_cleaned_reactions_is_hidden(store_fsm *fsm, mesh_arena *arena, const Mesh__Entry *entry);

#endif
