/* edge/auth/password_worker.h: the thread that compares and hashes passwords for an edge, one at a time. So a storm of
 * log-ins takes one processor and 64 MiB, and messages go on. */
#ifndef EDGE_PASSWORD_WORKER_H
#define EDGE_PASSWORD_WORKER_H

#include "edge/auth/password.h"
#include "mesh/loop.h"

typedef struct edge_password_worker edge_password_worker;
typedef void edge_password_worked(void *arg, edge_password_job **job_p); /* in the loop's thread; takes the job */

edge_password_worker *edge_password_worker_new(mesh_loop *loop, edge_password_worked *worked, void *arg);
void edge_password_worker_destroy(edge_password_worker **run_p); /* waits for the job that is under way */
bool edge_password_worker_idle(const edge_password_worker *run);
void edge_password_worker_start(edge_password_worker *run, edge_password_job *job); /* takes it; only when idle */

#endif
