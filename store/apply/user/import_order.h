/* Records the imported messages of a chat in the user's row for it, so that the chat list can order imported chats by
 * time (store/apply/model/recent_chats.h). */
#ifndef STORE_IMPORT_ORDER_H
#define STORE_IMPORT_ORDER_H

#include "store/apply/model/fsm_state.h"

/* Call for each entry that is appended to the user's inbox, before `position` and the inbox head are updated. */
void store_import_order_on_entry(const store_fsm *fsm, store_user *user, const Mesh__Entry *entry,
                                 Store__UserChatRow *position);
/* Returns the time of the chat's last imported message, by which the chat list sorts it. Returns 0 if the chat is
 * sorted by its last inbox entry instead. */
uint64_t store_import_order_ms(const Store__UserChatRow *position);

#endif
