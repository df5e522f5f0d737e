/* State that a user saves before the first connection, over HTTP or through the backend. Deliveries to a placeholder
 * (store/apply/model/placeholder_user.h) ignore the state feed, so a user with state must be a regular user.
 *
 * Both functions do nothing for regular users, and below STORE_GROUP_LEVEL_V1. They set fsm->error on failure. */
#ifndef STORE_EARLY_STATE_H
#define STORE_EARLY_STATE_H

#include "store/apply/model/fsm_state.h"

/* Converts a placeholder to a regular user. Call it before saving state. */
void store_early_state_begin(store_fsm *fsm, store_user *user);
/* Converts a placeholder who saved settings at a lower level. */
void store_early_state_repair(store_fsm *fsm, store_user *user);

#endif
