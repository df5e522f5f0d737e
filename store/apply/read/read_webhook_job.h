/* Builds webhook jobs from the queue described in store/apply/common/webhook_queue.h. */
#ifndef STORE_READ_WEBHOOK_JOB_H
#define STORE_READ_WEBHOOK_JOB_H

#include "store/apply/model/fsm_state.h"

/* What the hook is owed of the chat. done: what to log when the backend has taken it. *done_p NULL: nothing is owed
 * here; *job_p NULL: there is nothing to tell, and done may be logged at once. Both borrow from arena, hook and chat.
 * Errors: MESH_CORRUPT. */
MESH_MUST mesh_err store_read_webhook_job(store_fsm *fsm, mesh_arena *arena, const char *hook, const char *chat,
                                          Mesh__HookJob **job_p, Mesh__HookDone **done_p);

#endif
