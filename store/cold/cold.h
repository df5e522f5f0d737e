/* The leader's side of cold storage (docs/internals/cold-storage.md). It fetches the blocks that requests miss, recalls
 * those that jobs wait for, and runs the daily pass and the operator's commands. It does no I/O (store/cold/job.h), and
 * its state lasts for one leadership. An unreadable row sets fsm->error. */
#ifndef STORE_COLD_H
#define STORE_COLD_H

#include "mesh/os/job.h"
#include "store/cold/context.h"

#define STORE_COLD_FIRST_PASS_MS 15000        /* a new leader first lets the retention clock tick */
#define STORE_COLD_RETRY_PASS_MS (600 * 1000) /* delay before the daily pass returns to the slots that failed */

typedef struct store_cold store_cold;

/* Borrows fsm and conf. */
store_cold *store_cold_new(store_fsm *fsm, const store_cold_conf *conf, uint64_t seed, mesh_time now,
                           store_cold_logger *log, void *log_arg);
void store_cold_destroy(store_cold **cold_p);

/* Call these two after a read, and after each applied message of this leader, before the response is sent. They start
 * the fetch of a missed block. If that is pointless, they add FAULT_DETAIL_COLD to a FAULT_COLD. The blocks that a
 * search fetches ahead add to the work of the read. */
void store_cold_after_read(store_cold *cold, mesh_time now, const Mesh__Msg *msg, Mesh__Msg *answer);
void store_cold_after_write(store_cold *cold, mesh_time now, const Mesh__Msg *msg, Mesh__Msg *answer);
void store_cold_after_entry(store_cold *cold); /* call after applying a log entry of this leader */
/* Fetches the block that starts at first_seq into the cache, for background work. The caller repeats the call until the
 * block is there. Returns false if it cannot be read now. */
bool store_cold_prefetch(store_cold *cold, mesh_time now, const char *chat, uint64_t first_seq);
/* Starts an operator's command, or reports its progress. `answer` borrows from arena and from `cold`. */
void store_cold_command(store_cold *cold, mesh_time now, const Mesh__ColdCommand *command, mesh_arena *arena,
                        Mesh__Msg *answer);
/* has_space is false while the disk is low on space. Returns the next deadline. */
mesh_ms store_cold_turn(store_cold *cold, mesh_time now, bool has_space);
store_cold_job *store_cold_take(store_cold *cold); /* returns the next job to run, or NULL */
void store_cold_done(store_cold *cold, store_cold_job **job_p);
void store_cold_count(store_cold *cold);                                               /* updates the metrics */
void store_cold_time_jobs(const store_cold *cold, mesh_job_timing timings[MESH_JOBS]); /* sets its own two */
void store_cold_describe(store_cold *cold, Mesh__TailSource *source); /* sets owns_cold and owns_media */

#endif
