/* Builds push notification jobs and answers queries about the notification log. Runs on the leader, outside of log
 * entries. store/apply/user/push.h describes when a device is notified. */
#ifndef STORE_READ_PUSH_H
#define STORE_READ_PUSH_H

#include "store/apply/model/fsm_state.h"

/* What is to be rung now. Borrows from arena. *job_p NULL: nothing is, and *later_ms says when something that is held
 * may be (0: nothing is held). looked: somebody has seen all for which the devices rang before. test: a job for all
 * devices, whatever they are owed. Errors: MESH_CORRUPT. */
MESH_MUST mesh_err store_push_job(store_fsm *fsm, mesh_arena *arena, const char *user, uint64_t now_ms, bool test,
                                  Mesh__PushJob **job_p, uint64_t *later_ms, bool *looked);

/* store_push_job has just found nothing to ring for. If the marks are far behind, log moves them, so that the next look
 * need not go so far back. False: they are not. */
bool store_push_idle(store_fsm *fsm, mesh_arena *arena, const char *user, uint64_t now_ms, Mesh__PushFates *log);

/* May something be owed to the user? A quick look, which is wrong in one direction only. Errors: MESH_CORRUPT. */
MESH_MUST mesh_err store_push_may_owe(store_fsm *fsm, const char *user, bool *may);

/* Does this ack say nothing new? It comes when the user looks at a device, or away, and need not go into the log. */
bool store_push_ack_is_old(store_fsm *fsm, const Mesh__InboxAck *ack);

/* Was the message of this inbox row deleted, or is it gone? Rows that only name their entry do not say that. Errors:
 * MESH_CORRUPT. */
MESH_MUST mesh_err store_push_gone(store_fsm *fsm, const Mesh__Entry *row, bool *gone_p);

/* Answer a push_ask, of an operator or of the user. */
void store_push_tell(store_fsm *fsm, mesh_arena *arena, const Mesh__PushAsk *ask, uint64_t now_ms, Mesh__Msg *answer);

store_fsm_reader store_read_push_ask; /* the same, for a push_ask from a router */

#endif
