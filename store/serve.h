/* store/serve.h: runs one store as a process or as a thread of `parley serve`. */
#ifndef STORE_SERVE_H
#define STORE_SERVE_H

#include "mesh/admin/admin.h"
#include "mesh/conf/conf.h"

#define STORE_GRACE_MS 500  /* after the stop signal a store still serves so long: routers finish what they had sent */
#define STORE_STOP_MS 10000 /* so long after that it ends in any case: only what is not acked can be lost */
/* In `parley serve`, instead of STORE_GRACE_MS: the routers drain through the store. */
#define STORE_WAIT_ROUTERS_MS 29300

/* Run node self (a store of conf) in the calling thread until mesh_loop_stopping(), finish what is under way, and
 * return. The database is the directory <store.path>/<node name>; store.path is created if it is missing. Before this,
 * the caller sets up signals, the log and, with tcp endpoints, mesh_link_setup. Returns an exit status:
 *   0  stopped as requested
 *   1  could not start, or the disk failed
 *   2  the data was refused: nothing was changed, and the log has the file and what to do */
int store_serve_run(const mesh_conf *conf, mesh_peer self, mesh_admin *admin);

#endif
