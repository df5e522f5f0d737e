/* Handles the requests to ban or mute a user and to list a chat's bans. Bans are stored by
 * store/apply/common/bans.h. */
#ifndef STORE_APPLY_BAN_H
#define STORE_APPLY_BAN_H

#include "store/apply/model/fsm_state.h"

store_fsm_handler store_apply_ban;
store_fsm_reader store_apply_ban_list;

#endif
