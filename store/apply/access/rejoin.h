/* The limit on how often a user can join a group. Each membership is a span in the member's row, which holds at most
 * STORE_SPANS_MAX. With the history rule `all`, members may read the entries between their spans anyway, so from
 * STORE_GROUP_LEVEL_V2 on the oldest spans are merged. With `from_join` that would reveal messages. */
#ifndef STORE_REJOIN_H
#define STORE_REJOIN_H

#include "store/apply/model/fsm_state.h"

/* Returns true if the user can become a member once more. */
bool store_rejoin_is_allowed(const store_fsm *fsm, const store_chat *chat, const char *user);
/* Like store_chat_join, but first makes room for another span if the chat allows that. */
mesh_err store_rejoin_add(const store_fsm *fsm, store_chat *chat, const char *user, Mesh__Role role, uint64_t seq,
                          store_member **member_p);

#endif
