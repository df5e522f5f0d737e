/* Handles chat_clear. store/apply/chat/messages/visibility.h describes the bound that it raises. */
#ifndef STORE_APPLY_CLEAR_H
#define STORE_APPLY_CLEAR_H

#include "store/apply/model/fsm_state.h"

store_fsm_handler store_apply_clear;
/* Raises the member's cleared_seq to seq. Notifies the user's shard even if it was that high already. */
void store_apply_clear_to(store_fsm *fsm, store_chat *chat, store_member *member, uint64_t seq);
/* Call after the member has left a direct chat. If its last message is cleared, clears the later changes too. */
void store_apply_clear_on_leave(store_fsm *fsm, store_chat *chat, store_member *member);

#endif
