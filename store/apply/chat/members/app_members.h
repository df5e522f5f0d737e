/* Marks the bots among the users in a membership entry, such as ENTRY_ADDED. A bot is the user account of an API key.
 * Clients leave bots out of the member count. */
#ifndef STORE_APP_MEMBERS_H
#define STORE_APP_MEMBERS_H

#include "store/apply/model/fsm_state.h"

/* Sets entry->apps to the bots among entry->users. Call it before the entry is appended. */
void store_app_members_list(store_fsm *fsm, const store_chat *chat, Mesh__Entry *entry);

#endif
