/* push/serve.h: a push node, running. */
#ifndef PUSH_SERVE_H
#define PUSH_SERVE_H

#include "mesh/admin/admin.h"
#include "mesh/conf/conf.h"

#define PUSH_STOP_MS 10000 /* so long a node that stops waits for the answers to what is under way */

/* Run node self (a push node of conf) in the calling thread until mesh_loop_stopping(), then wait for the answers that
 * are under way, and come back. Signals, the log and, with tcp endpoints, mesh_link_setup are the caller's, before. 0,
 * or 1 when it could not start. */
int push_serve_run(const mesh_conf *conf, mesh_peer self, mesh_admin *admin);

#endif
