/* command/node/roles.h: how `parley edge`, `router`, `store`, `push` and `serve` start a role. */
#ifndef CMD_ROLES_H
#define CMD_ROLES_H

#include <stdbool.h>

#include "mesh/admin/admin.h"
#include "mesh/conf/conf.h"

/* Set store.path to dir if the config does not name it. Each store has a directory of its own name there. False: one
 * line was printed. */
bool cmd_roles_place(mesh_conf *conf, const char *dir);
/* Open the operators' door of a process with so many nodes. at: empty if none is configured; then only a process with
 * an edge has one, on a loopback port of the kernel's choice, where the edge sends those who ask it for metrics.
 * *admin_p: NULL if there is none. False: it cannot be opened (logged). */
bool cmd_roles_admin(const char *at, size_t nodes, bool edge, mesh_admin **admin_p);
/* Run node self in this thread until it has stopped. Returns an exit status. */
int cmd_roles_run(mesh_role role, const mesh_conf *conf, mesh_peer self, mesh_admin *admin);

#endif
