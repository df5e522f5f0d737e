/* Builds webhook jobs from the queue described in store/apply/webhooks/webhook_queue.h. */
#ifndef STORE_READ_WEBHOOK_JOB_H
#define STORE_READ_WEBHOOK_JOB_H

#include "store/apply/model/fsm_state.h"

/* Builds the next job for a webhook and chat. *done_p is the message to write to the Raft log once the backend has
 * accepted the job. If only *job_p is NULL, there is nothing to send, and *done_p may be logged immediately. If both
 * are NULL, nothing is pending on this shard. Both results borrow from arena, hook and chat. max_events is 1 to
 * STORE_WEBHOOK_QUEUE_EVENTS. Errors: MESH_CORRUPT. */
mesh_err store_read_webhook_job(store_fsm *fsm, mesh_arena *arena, const char *hook, const char *chat,
                                size_t max_events, uint64_t now_ms, Mesh__HookJob **job_p, Mesh__HookDone **done_p);

#endif
