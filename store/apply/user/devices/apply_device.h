/* Log entry handlers for a user's devices, tokens and profile. */
#ifndef STORE_APPLY_DEVICE_H
#define STORE_APPLY_DEVICE_H

#include "store/apply/model/fsm_state.h"

store_fsm_handler store_apply_attach;
store_fsm_handler store_apply_attach_once;
store_fsm_handler store_apply_inbox_ack;
store_fsm_handler store_apply_revoke;
/* Returns the issue time up to which the tokens that `revoke` ends count as logged out, or 0 if it is no logout. */
uint64_t store_apply_logged_out_ms(const store_fsm *fsm, const Mesh__Revoke *revoke);
store_fsm_handler store_apply_code_use;
store_fsm_handler store_apply_profile;

#endif
