/* Runs a router node: the I/O shell around the router core. */
#ifndef ROUTER_SERVE_H
#define ROUTER_SERVE_H

#include "mesh/admin/admin.h"
#include "mesh/conf/conf.h"

#define ROUTER_STOP_MS 10000       /* maximum time to leave the ring and finish requests */
#define ROUTER_ALONE_MS 1000       /* replaces ROUTER_STOP_MS if no store is up to update the ring */
#define ROUTER_WAIT_EDGES_MS 27500 /* with all nodes in one process: maximum wait for the edges to drain */
#define ROUTER_LAST_MS 29000       /* with all nodes in one process: maximum time from the stop signal to exit */

/* Runs the router `self` in the calling thread until mesh_loop_stopping() is true. It then leaves the ring, finishes
 * the requests in flight, and returns. If all nodes run in one process (inproc endpoints), they all stop at the same
 * time, so the router first waits for its edges to drain.
 *
 * The caller must first set up signals and logging, and call mesh_link_setup for TCP endpoints. Returns 0, or 1 if the
 * router could not start. */
int router_serve_run(const mesh_conf *conf, mesh_peer self, mesh_admin *admin);

#endif
