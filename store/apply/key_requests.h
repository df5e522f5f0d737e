/* Serves the `keys.*` requests for the users on this shard. The edge has checked that the caller may access them. */
#ifndef STORE_KEY_REQUESTS_H
#define STORE_KEY_REQUESTS_H

#include "store/apply/model/fsm_state.h"

bool store_key_requests_validate(const Mesh__Msg *msg); /* for keys_read and keys_write */
store_fsm_reader store_key_requests_read;
store_fsm_handler store_key_requests_apply;

#endif
