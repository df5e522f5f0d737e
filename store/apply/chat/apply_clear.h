/* Handles chat_clear. store/apply/chat/visibility.h describes the bound that it raises. */
#ifndef STORE_APPLY_CLEAR_H
#define STORE_APPLY_CLEAR_H

#include "store/apply/model/fsm_state.h"

store_fsm_handler store_apply_clear;

#endif
