/* The owners of the files in a directory such as /etc/parley, where each role runs as its own user. */
#ifndef CMD_INSTALL_H
#define CMD_INSTALL_H

#include "mesh/base/clock.h"

/* Gives the keys and secrets that root has written to `dir` since the Unix time `since` the owners that `parley
 * install` would give them. Does nothing unless root owns `dir`, and the group of the systemd units owns
 * dir/cluster.conf. */
void cmd_install_assign(const char *dir, mesh_ms since);

#endif
