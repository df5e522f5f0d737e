/* Log entry handlers for new messages and read markers. */
#ifndef STORE_APPLY_SEND_H
#define STORE_APPLY_SEND_H

#include "store/apply/model/fsm_state.h"

store_fsm_handler store_apply_send;
store_fsm_handler store_apply_send_past;
store_fsm_handler store_apply_send_many;
store_fsm_handler store_apply_read;

#endif
