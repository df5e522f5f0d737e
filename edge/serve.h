/* edge/serve.h: an edge, running. */
#ifndef EDGE_SERVE_H
#define EDGE_SERVE_H

#include "mesh/admin/admin.h"
#include "mesh/conf/conf.h"

#define EDGE_STOP_MS 27000 /* from SIGTERM to the end, drained or not */

/* Run node self (an edge of conf) in the calling thread until mesh_loop_stopping(). Then drain: accept no new sockets,
 * ask clients to reconnect, and return when the last one is gone. The caller has set up signals, the log and, with tcp
 * endpoints, mesh_link_setup. Returns 0, or 1 when the edge could not start (the reason is logged). */
int edge_serve_run(const mesh_conf *conf, mesh_peer self, mesh_admin *admin);

#endif
