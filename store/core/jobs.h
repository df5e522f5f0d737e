/* The background jobs of a shard's leader, such as deliveries, push notifications and the retention scan. Each job is a
 * row of the table in jobs.c, and these functions run one column of it. */
#ifndef STORE_JOBS_H
#define STORE_JOBS_H

#include "store/core/core.h"

void store_jobs_reset(store_core *core);   /* call when the core is created, and whenever leadership changes */
void store_jobs_start(store_core *core);   /* call when the leader has become ready */
mesh_ms store_jobs_turn(store_core *core); /* call only on a leader that is ready; returns the next deadline */
/* Call for each message of this leader that has been applied, or refused because of a bad row. */
void store_jobs_resume(store_core *core, const Mesh__Msg *msg, Mesh__Msg *answer);
void store_jobs_after_entry(store_core *core); /* call after applying an entry that this leader submitted */

/* Exports the timing of the long jobs (mesh/os/job.h), including those of a follower. */
void store_jobs_print(const store_core *core, mesh_buf *out);

#endif
