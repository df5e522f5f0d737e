/* Joining a group or channel without being added: with an invite link, or because the chat's rule `join` is `anyone`.
 */
#ifndef STORE_JOIN_H
#define STORE_JOIN_H

#include "store/apply/model/fsm_state.h"

store_fsm_handler store_join_apply;
store_fsm_reader store_join_peek;

#endif
