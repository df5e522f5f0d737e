/* Runs one store, as its own process or as a thread of `parley serve`. */
#ifndef STORE_SERVE_H
#define STORE_SERVE_H

#include "mesh/admin/admin.h"
#include "mesh/conf/conf.h"

#define STORE_GRACE_MS 500  /* grace period after the stop signal, so that routers can finish their requests */
#define STORE_STOP_MS 10000 /* shutdown timeout after the grace period; only unacknowledged writes can be lost */
/* Maximum grace period after the stop signal in `parley serve`, instead of STORE_GRACE_MS. It is longer because the
 * routers in the same process need the store until they have drained. */
#define STORE_WAIT_ROUTERS_MS 29300

/* Runs the store node self in the calling thread until mesh_loop_stopping(), then finishes the requests in flight and
 * returns. The database is in <store.path>/<node name>; store.path is created if it is missing. The caller must first
 * set up signals and logging and, for TCP endpoints, call mesh_link_setup. Returns an exit status:
 *   0  stopped as requested
 *   1  could not start, or the disk failed
 *   2  the data was rejected; nothing was changed, and the log names the file and the remedy */
int store_serve_run(const mesh_conf *conf, mesh_peer self, mesh_admin *admin);

/* While this is set, the store of `parley serve` keeps serving after its routers have stopped, so that the archiver can
 * read the end of its log. Any thread may call it. */
void store_serve_hold(bool holds);

/* Returns true while the store of this process rejects writes for lack of disk space. Any thread may call it. */
bool store_serve_lacks_space(void);
/* Returns true while this process's store has its database open, and can therefore read. Any thread may call it. */
bool store_serve_is_open(void);
/* Returns the cluster level that this process's store knows, or 0. Any thread may call it. */
uint32_t store_serve_cluster_level(void);
/* Tells the stores of this process that other roles leave them only `files` descriptors. Call it before any starts. */
void store_serve_share_files(uint64_t files);

#endif
