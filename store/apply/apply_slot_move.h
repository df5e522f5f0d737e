/* Log entry handlers for the steps of a slot move (store/apply/model/slot_move_state.h). */
#ifndef STORE_APPLY_SLOT_MOVE_H
#define STORE_APPLY_SLOT_MOVE_H

#include "store/apply/model/fsm_state.h"

store_fsm_handler store_apply_slot_move;
store_fsm_handler store_apply_slot_rows;
store_fsm_handler store_apply_map_set;
store_fsm_handler store_apply_slot_owed;

#endif
