/* The list of a user's devices, for the request `devices`. */
#ifndef STORE_DEVICE_LIST_H
#define STORE_DEVICE_LIST_H

#include "store/apply/model/fsm_state.h"

/* Serves devices_read. A device whose tokens were only revoked stays in the list: it still has the user's data, which a
 * logout can make it erase. */
store_fsm_reader store_device_list_read;

#endif
