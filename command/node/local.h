/* Connects operator commands to a running `parley serve` through Unix sockets in DIR/operator, one per node. The
 * sockets need no keys, because only the user who runs `parley serve` can open that directory. */
#ifndef CMD_LOCAL_H
#define CMD_LOCAL_H

#include "mesh/conf/conf.h"

/* Path, relative to DIR, of the file that holds the edge's actual port. That port can differ from the one in the
 * config, because --port overrides the config. */
#define CMD_LOCAL_PORT "operator/port"

/* Makes conf use the Unix sockets in dir/operator. conf is the single-process config loaded from dir. Call it once per
 * process. `serves` is true in the process that runs the nodes; only one such process may use a directory. Returns
 * false after printing an error. */
bool cmd_local_open(mesh_conf *conf, const char *dir, bool serves);

/* Returns the client port of the `parley serve` that is running on dir. Returns 0 if no server is running there, or if
 * the server runs as another user. */
int cmd_local_port(const char *dir);

#endif
