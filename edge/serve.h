/* Entry point of an edge node. */
#ifndef EDGE_SERVE_H
#define EDGE_SERVE_H

#include "mesh/admin/admin.h"
#include "mesh/conf/conf.h"

#define EDGE_STOP_MS 27000 /* maximum time from SIGTERM to exit, even if clients remain */

/* Runs the edge node `self` in the calling thread until mesh_loop_stopping() is true. The edge then drains: it stops
 * accepting sockets and asks clients to reconnect. The function returns after the last client disconnects.
 *
 * bundled_web_dir has the web app that was built or installed with this program, or is the empty string.
 *
 * The caller must set up signals and logging first, and call mesh_link_setup if TCP endpoints are used. Returns 0, or 1
 * if the edge could not start (the reason is logged). */
int edge_serve_run(const mesh_conf *conf, mesh_peer self, mesh_admin *admin, const char *bundled_web_dir);
/* Raises the limit on open files as an edge does. Returns the descriptors that remain if the edge is full. */
size_t edge_serve_spare_files(const mesh_conf *conf);

#endif
