/* Entry point of a push node. */
#ifndef PUSH_SERVE_H
#define PUSH_SERVE_H

#include "mesh/admin/admin.h"
#include "mesh/conf/conf.h"

#define PUSH_STOP_MS 10000 /* maximum wait for requests in flight at shutdown */

/* Runs the push node `self` in the calling thread until mesh_loop_stopping() is true, then waits for requests in
 * flight.
 *
 * The caller must set up signals and logging first, and call mesh_link_setup if TCP endpoints are used. Returns 0, or 1
 * if the node could not start. */
int push_serve_run(const mesh_conf *conf, mesh_peer self, mesh_admin *admin);

#endif
