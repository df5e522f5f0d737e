/* edge/password_run.h: the thread that compares and hashes passwords for an edge, one at a time. So a storm of log-ins
 * takes one processor and 64 MiB, and messages go on. */
#ifndef EDGE_PASSWORD_RUN_H
#define EDGE_PASSWORD_RUN_H

#include "edge/password.h"
#include "mesh/loop.h"

typedef struct edge_password_run edge_password_run;
typedef void edge_password_worked(void *arg, edge_password_job **job_p); /* in the loop's thread; takes the job */

edge_password_run *edge_password_run_new(mesh_loop *loop, edge_password_worked *worked, void *arg);
void edge_password_run_destroy(edge_password_run **run_p); /* waits for the job that is under way */
bool edge_password_run_idle(const edge_password_run *run);
void edge_password_run_start(edge_password_run *run, edge_password_job *job); /* takes it; only when idle */

#endif
