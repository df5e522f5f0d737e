/* Keeps the replies of blocked users out of the counts of a followed thread. Needs STORE_GROUP_LEVEL_V2_1.
 *
 * The chat counts every reply, because it must not know of the block. Its notices also say which replies are unread,
 * and who has sent a new one (ThreadReplies). The user's row remembers which of the unread replies came from a blocked
 * user, so that no later notice counts them, even if an edit adds a mention. */
#ifndef STORE_BLOCKED_REPLIES_H
#define STORE_BLOCKED_REPLIES_H

#include "store/apply/model/fsm_state.h"

/* Turns the counts of a notice's `state` into those of the user's row. `old` is the previous row, or NULL. `is_blocked`
 * says whether the user has blocked the notice's author. Allocates from fsm->arena. */
void store_blocked_replies_discount(store_fsm *fsm, const Mesh__ThreadState *old, bool is_blocked,
                                    Mesh__ThreadState *state);

/* Applies a blocked user's notice that a later one has overtaken. Returns true if that has changed `row`. */
bool store_blocked_replies_discount_late(store_fsm *fsm, const Mesh__ThreadState *notice, Mesh__ThreadState *row);

#endif
