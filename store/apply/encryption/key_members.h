/* Serves keys_members: decides whose keys a user may access through a chat. A chat that is not encrypted gives access
 * to none. */
#ifndef STORE_KEY_MEMBERS_H
#define STORE_KEY_MEMBERS_H

#include "store/apply/model/fsm_state.h"

bool store_key_members_validate(const Mesh__Msg *msg);
store_fsm_reader store_key_members_read;

#endif
