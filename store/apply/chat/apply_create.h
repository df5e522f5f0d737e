/* The handler of chat_create. */
#ifndef STORE_APPLY_CREATE_H
#define STORE_APPLY_CREATE_H

#include "store/apply/model/fsm_state.h"

store_fsm_handler store_apply_chat_create;

#endif
