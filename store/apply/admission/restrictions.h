/* Restrictions that apply on top of a user's role: what a mute forbids besides writing messages, who may change a ban,
 * the links of a muted user, and the locks with which the backend reserves actions for its API keys.
 *
 * From STORE_GROUP_LEVEL_V1 on, every replica checks these rules when it applies a request. That also covers a request
 * that was logged just behind the ban. */
#ifndef STORE_RESTRICTIONS_H
#define STORE_RESTRICTIONS_H

#include "store/apply/model/fsm_state.h"

/* Returns true if the write may go on to its handler. Otherwise sets `answer` to the error. Changes no rows. The fields
 * of msg must be valid, and fsm->message must be set. */
bool store_restrictions_allow(store_fsm *fsm, mesh_arena *arena, const Mesh__Msg *msg, uint64_t now_ms,
                              Mesh__Msg *answer);

#endif
