/* command/node/local.h: the way from an operator's command to a running `parley serve`: Unix sockets, one per node, in
 * DIR/operator. Only the user who runs `parley serve` may open that directory, so the sockets need no keys. */
#ifndef CMD_LOCAL_H
#define CMD_LOCAL_H

#include "mesh/conf/conf.h"

#define CMD_LOCAL_PORT "operator/port" /* in DIR: where the edge listens, which --port may have changed */

/* Prepare conf, which is that of dir and of one process, for these sockets; call it once in a process.
 * serves: this process runs the nodes; no other may, on the same dir. False: one line was printed. */
bool cmd_local_open(mesh_conf *conf, const char *dir, bool serves);

/* Where clients find the `parley serve` that runs on dir now. 0: none runs, or it is another user's. */
int cmd_local_port(const char *dir);

#endif
