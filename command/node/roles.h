/* Role startup shared by `parley edge`, `router`, `store`, `push` and `serve`. */
#ifndef CMD_ROLES_H
#define CMD_ROLES_H

#include <stdbool.h>

#include "mesh/admin/admin.h"
#include "mesh/conf/conf.h"

/* Sets store.path to dir unless the config already sets it. Each store uses a subdirectory named after itself. Returns
 * false after printing an error. */
bool cmd_roles_set_store_path(mesh_conf *conf, const char *dir);
/* Opens the admin port at address `at` for a process that runs `nodes` nodes. Returns false and logs the reason if the
 * port cannot be opened. If `at` is empty, opens no port and sets *admin_p to NULL. */
bool cmd_roles_admin(const char *at, size_t nodes, mesh_admin **admin_p);
/* Runs node `self` in the calling thread until it stops. Returns an exit status. */
int cmd_roles_run(mesh_role role, const mesh_conf *conf, mesh_peer self, mesh_admin *admin);

/* Logs a warning if the caches of the roles in this process do not fit in the memory limit of its cgroup. */
void cmd_roles_check_memory(const mesh_conf *conf, bool store, bool router);

#endif
