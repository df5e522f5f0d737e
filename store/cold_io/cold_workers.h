/* Runs the jobs of cold storage (store/cold/job.h) on threads, so that a slow disk or bucket never blocks the store.
 *
 * No job waits for another: a new thread starts whenever all are busy. A store without jobs has no threads. Call these
 * functions on the event loop's thread. */
#ifndef STORE_COLD_WORKERS_H
#define STORE_COLD_WORKERS_H

#include "mesh/conf/conf.h"
#include "mesh/os/loop.h"
#include "store/cold/job.h"

/* Further jobs fail at once. The limit leaves room for jobs that still run after the core has given up on them. */
#define STORE_COLD_WORKERS_MAX (2 * STORE_COLD_FETCHES_MAX)

typedef struct store_cold_workers store_cold_workers;

store_cold_conf store_cold_workers_conf(const mesh_conf *conf); /* the settings for the core */

/* Validates the settings and tries to create cold.dir. An unreachable cold store is not an error. `loop` is borrowed,
 * and is woken whenever a job finishes. Errors: MESH_MALFORMED (logged). */
mesh_err store_cold_workers_new(const mesh_conf *conf, mesh_loop *loop, store_cold_workers **workers_p);
/* Aborts and destroys all jobs. Waits at most two seconds for a thread that hangs in the file system. */
void store_cold_workers_destroy(store_cold_workers **workers_p);

void store_cold_workers_put(store_cold_workers *workers, store_cold_job **job_p);
store_cold_job *store_cold_workers_take(store_cold_workers *workers); /* a finished job, or NULL */
void store_cold_workers_print_stats(store_cold_workers *workers, const char *node, mesh_buf *out);

#endif
