/* Records which of the users in a membership entry (such as ENTRY_ADDED) belong to API keys. Clients use this to leave
 * those users out of the member count. */
#ifndef STORE_APP_MEMBERS_H
#define STORE_APP_MEMBERS_H

#include "store/apply/model/fsm_state.h"

/* Fills entry->apps from entry->users. Call it before the entry is appended. */
void store_app_members_list(store_fsm *fsm, const store_chat *chat, Mesh__Entry *entry);

#endif
