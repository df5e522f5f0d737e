/* Worker thread that verifies and hashes passwords, one at a time. A burst of logins thus uses at most one CPU core and
 * 64 MiB, and does not block messages. */
#ifndef EDGE_PASSWORD_WORKER_H
#define EDGE_PASSWORD_WORKER_H

#include "edge/auth/password.h"
#include "mesh/os/loop.h"

typedef struct edge_password_worker edge_password_worker;
/* Completion callback. Runs on the event loop thread and takes ownership of the job. */
typedef void edge_password_worked(void *arg, edge_password_job **job_p);

edge_password_worker *edge_password_worker_new(mesh_loop *loop, edge_password_worked *worked, void *arg);
void edge_password_worker_destroy(edge_password_worker **run_p); /* waits for the running job */
bool edge_password_worker_idle(const edge_password_worker *run);
/* Starts a job and takes ownership of it. The worker must be idle. */
void edge_password_worker_start(edge_password_worker *run, edge_password_job *job);

#endif
