/* Connects operator commands to a running `parley serve` through Unix sockets in DIR/operator, one per node. The
 * sockets need no keys, because only the user who runs `parley serve` can open that directory. */
#ifndef CMD_LOCAL_H
#define CMD_LOCAL_H

#include "mesh/conf/conf.h"

/* File in DIR that holds the edge's actual port, since --port can override the config. */
#define CMD_LOCAL_PORT "operator/port"

/* Makes conf use the Unix sockets in dir/operator. conf is the single-process config loaded from dir. Call it once per
 * process. `serves` is true in the process that runs the nodes; only one such process may use a directory. Returns
 * false after printing an error. */
bool cmd_local_open(mesh_conf *conf, const char *dir, bool serves);

/* Returns the client port of the `parley serve` that is running on dir, or 0 if none is running or it belongs to
 * another user. */
int cmd_local_port(const char *dir);

#endif
