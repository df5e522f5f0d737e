/* The handler of chat_edit, which changes a chat's members, name, avatar and rules. */
#ifndef STORE_APPLY_CHAT_H
#define STORE_APPLY_CHAT_H

#include "store/apply/model/fsm_state.h"

store_fsm_handler store_apply_chat_edit;

#endif
