/* Marks the users of API keys in membership entries, so that clients can keep a member count that ignores them. */
#ifndef STORE_APP_MEMBERS_H
#define STORE_APP_MEMBERS_H

#include "store/apply/model/fsm_state.h"

/* Fills entry->apps from entry->users. Call it before the entry is appended. */
void store_app_members_list(store_fsm *fsm, const store_chat *chat, Mesh__Entry *entry);

#endif
