/* Log entry handler for the settings and per-chat state that a user's devices share. */
#ifndef STORE_APPLY_STATE_H
#define STORE_APPLY_STATE_H

#include "store/apply/model/fsm_state.h"

store_fsm_handler store_apply_state_set;

#endif
