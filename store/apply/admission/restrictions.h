/* Restrictions that apply on top of a user's role: what a mute forbids besides writing messages, who may change a ban,
 * the links of a muted user, and the locks with which the backend reserves actions for its API keys.
 *
 * Below STORE_GROUP_LEVEL_V1, replicas must apply log entries without these rules, so the leader checks them before it
 * logs a request. From that level on, every replica checks them when it applies the request. That also covers a request
 * that was logged just behind the ban. */
#ifndef STORE_RESTRICTIONS_H
#define STORE_RESTRICTIONS_H

#include "store/apply/model/fsm_state.h"

/* Returns true if the write may go on to its handler. Otherwise sets `answer` to the error. Changes no rows. The fields
 * of msg must be valid, and fsm->message must be set. */
bool store_restrictions_allow(store_fsm *fsm, mesh_arena *arena, const Mesh__Msg *msg, uint64_t now_ms,
                              Mesh__Msg *answer);

/* The leader's check before it logs msg. Also enforces a reporter's share (store/apply/chat/reports.h). Always returns
 * true from STORE_GROUP_LEVEL_V1 on. Call it only between log entries. */
bool store_restrictions_allow_logging(store_fsm *fsm, mesh_arena *arena, const Mesh__Msg *msg, uint64_t now_ms,
                                      Mesh__Msg *answer);

#endif
