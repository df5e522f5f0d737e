/* User erasure on the chat's shard. store/apply/user/erase.h describes the procedure. */
#ifndef STORE_ERASE_CHAT_H
#define STORE_ERASE_CHAT_H

#include "store/apply/model/fsm_state.h"

/* Marks with `erasing` have come. A chat's turn comes with store_erase_settle. */
void store_erase_take(store_fsm *fsm, const Mesh__Marks *marks);

/* After all messages of a log entry, before the inboxes get what it made. */
void store_erase_settle(store_fsm *fsm);

#endif
