/* Lets users join a group or channel on their own. A user needs an invite link, unless the chat's `join` rule is set to
 * `anyone`. */
#ifndef STORE_JOIN_H
#define STORE_JOIN_H

#include "store/apply/model/fsm_state.h"

store_fsm_handler store_join_apply;
store_fsm_reader store_join_peek;

#endif
