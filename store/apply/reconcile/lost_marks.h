/* A chat can know a later state of a user than the user's recovered shard does. The chat then sends its counter, and
 * the user's shard continues above it. Level 17. */
#ifndef STORE_LOST_MARKS_H
#define STORE_LOST_MARKS_H

#include "store/apply/model/fsm_state.h"
#include "store/apply/user/state/state_feed.h"

/* On the chat's shard. `request` is the chat's counter of the user's message request. `hide` is its counter of hidden
 * read receipts if they are hidden and the user's shard has lost that, and otherwise 0. */
void store_lost_marks_send(store_fsm *fsm, const Mesh__ReconcileItem *item, uint32_t request, uint64_t hide);

/* On the user's shard. A message request stays pending or accepted, and the chat follows. Hidden read receipts return
 * to the user's settings, because showing them would reveal past reads. */
void store_lost_marks_apply(store_fsm *fsm, const Mesh__Marks *marks);
/* Sets `hide_read` in the user's settings `item`, with a counter above `lost`, and sends it to all of the user's
 * chats. */
void store_lost_marks_hide(store_fsm *fsm, store_user *user, store_state_item *item, uint64_t lost);

#endif
