/* Background jobs that wait for the recall of a block (table 'F'). The leader recalls the block of every such row. The
 * rows move with their slot, so a job survives failovers, slot moves and outages of the cold store. */
#ifndef STORE_COLD_JOBS_H
#define STORE_COLD_JOBS_H

#include "store/apply/model/fsm_state.h"

/* Requests the recall of a block. `step` is the erasure step to run afterwards, or NULL for retention. */
void store_cold_jobs_add(store_fsm *fsm, const store_chat *chat, uint64_t first_seq, const Mesh__Marks *step);
/* Resumes and deletes the block's jobs, as far as the log entry's budget for notices allows. */
void store_cold_jobs_resume(store_fsm *fsm, const char *chat, uint64_t first_seq);

#endif
