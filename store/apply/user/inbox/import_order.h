/* Records the time of each chat's last imported message, so that a user's chat list can order imported chats by that
 * time (store/apply/model/recent_chats.h). The time is stored in the user's row for the chat. */
#ifndef STORE_IMPORT_ORDER_H
#define STORE_IMPORT_ORDER_H

#include "store/apply/model/fsm_state.h"

/* Call for each entry that is appended to the user's inbox, before `position` and the inbox head are updated. */
void store_import_order_on_entry(const store_fsm *fsm, store_user *user, const Mesh__Entry *entry,
                                 Store__UserChatRow *position);
/* Returns the time by which this chat is sorted in the chat list, which is the time of its last imported message.
 * Returns 0 if the chat is sorted by its last inbox entry instead. */
uint64_t store_import_order_ms(const Store__UserChatRow *position);

#endif
