/* Maintains store_chat.filled_ms, the time at which the chat's next block for cold storage was filled. The daily pass
 * reads the entries of a chat only if that time is old enough (store/cold/range.h). Nothing is recorded below feature
 * level 13. */
#ifndef STORE_COLD_DUE_H
#define STORE_COLD_DUE_H

#include "store/apply/model/fsm_state.h"

void store_cold_due_appended(store_fsm *fsm, store_chat *chat); /* call after each new entry */
/* Call after chat->cold_seq has risen. The caller saves the chat. Resets fsm->row_arena. */
void store_cold_due_offloaded(store_fsm *fsm, store_chat *chat);

#endif
