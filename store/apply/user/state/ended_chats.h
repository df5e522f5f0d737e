/* Ended chats, which the chat list and searches omit. A chat has *ended* for a user who is no longer in it, and
 * - has cleared its last entry, with `chat.clear` or by a deletion (store/apply/chat/former_notices.h), or
 * - was last a subscriber, who may read nothing after leaving.
 *
 * The user's row for the chat stays, because ordered delivery, recreation, export and erasure need it. The state is
 * derived from that row, so the departure and the clearing may arrive in either order, and rejoining lists the chat
 * again. Devices get it as ChatState.ended. The row has its own copy of cleared_seq, because a user who has never
 * connected has no state feed.
 *
 * Below STORE_GROUP_LEVEL_V2, neither the copy nor the flag is written. A chat that was left and cleared at that time
 * ends when the user clears it again. */
#ifndef STORE_ENDED_CHATS_H
#define STORE_ENDED_CHATS_H

#include "store/apply/model/fsm_state.h"

/* Returns true for an encrypted direct chat, which the list keeps when it has ended. A device looks there before it
 * writes to a user, and would otherwise send plaintext. */
bool store_ended_chats_always_lists(const char *chat, const Store__UserChatRow *row);
/* Returns true if the chat of this row has ended, and the list omits it. */
bool store_ended_chats_omits(const char *chat, const Store__UserChatRow *row);

/* Call after a change of the row that can end the chat or list it again. Updates the state feed, and removes an ended
 * chat from the cached list. The caller saves the row. */
void store_ended_chats_update(store_fsm *fsm, store_user *user, const char *chat, Store__UserChatRow *row);

/* Applies a notice with clears_history to the user's row. Call it before applying the notice to the state feed. */
void store_ended_chats_apply_clear(store_fsm *fsm, store_user *user, const Mesh__Marks *marks);

/* Handles STATE_END: the `chat.clear` of a former subscriber, whom the channel's shard no longer knows. Returns
 * FAULT_NOT_FOUND if the user has never subscribed. */
mesh_fault store_ended_chats_confirm(store_fsm *fsm, store_user *user, const char *chat);

#endif
