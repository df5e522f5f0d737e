/* Handles the requests to ban or mute a user and to list a chat's bans. Bans are stored by
 * store/apply/access/bans.h. */
#ifndef STORE_APPLY_BAN_H
#define STORE_APPLY_BAN_H

#include "store/apply/model/fsm_state.h"

store_fsm_handler store_apply_ban;
store_fsm_reader store_apply_ban_list;

/* Returns true if `by` has at least the rank that imposed `ban`, or if `ban` is NULL. Otherwise sets `answer` to
 * FAULT_DENIED. */
bool store_apply_ban_allow_change(mesh_arena *arena, const store_chat *chat, const store_member *by,
                                  const Mesh__Ban *ban, Mesh__Msg *answer);

#endif
