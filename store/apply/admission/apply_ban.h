/* The requests that ban or mute a user, and list a chat's bans. store/apply/common/bans.h stores them. */
#ifndef STORE_APPLY_BAN_H
#define STORE_APPLY_BAN_H

#include "store/apply/model/fsm_state.h"

store_fsm_handler store_apply_ban;
store_fsm_reader store_apply_ban_list;

#endif
