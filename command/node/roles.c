/* Runs one role in the calling thread, through the role's serve.c in edge/, router/, store/ or push/. cmd_node.c uses
 * this to run one role per process, and cmd_serve.c to run one role per thread. */
#include "command/node/roles.h"

#include <inttypes.h>

#include "command/node/args.h"
#include "command/node/paths.h"
#include "edge/serve.h"
#include "mesh/os/log.h"
#include "mesh/os/system.h"
#include "push/serve.h"
#include "router/serve.h"
#include "store/database.h"
#include "store/serve.h"

bool cmd_roles_set_store_path(mesh_conf *conf, const char *dir)
{
    if (mesh_conf_str(conf, "store.path")[0] != '\0') {
        return true;
    }
    bool ok = mesh_conf_set(conf, "store.path", dir) == MESH_OK;
    if (!ok) {
        cmd_args_fail(
            "invalid database path %s: it is too long, or contains control characters or both single and double quotes",
            dir);
    }
    return ok;
}

bool cmd_roles_admin(const char *at, size_t nodes, mesh_admin **admin_p)
{
    *admin_p = NULL;
    return at[0] == '\0' || mesh_admin_new(at, nodes, admin_p) == MESH_OK;
}

void cmd_roles_check_memory(const mesh_conf *conf, bool store, bool router)
{
    int64_t caches = router ? mesh_conf_int(conf, "router.presence_cache_mib") : 0;
    if (store) {
        int64_t buffer = mesh_conf_int(conf, "store.write_buffer_mib");
        bool cold = mesh_conf_str(conf, "cold.dir")[0] != '\0' || mesh_conf_str(conf, "cold.s3_url")[0] != '\0';
        caches += mesh_conf_int(conf, "store.block_cache_mib") + 2 * (buffer != 0 ? buffer : STORE_WRITE_BUFFER_MIB) +
                  (cold ? mesh_conf_int(conf, "cold.cache_mib") : 0);
    }
    int64_t limit = (int64_t)(mesh_system_memory_limit("") >> 20);
    if (caches >= limit) {
        mesh_log(MESH_WARN, "memory_limit_low", "limit_mib=%" PRId64 " caches_mib=%" PRId64 " next=%s", limit, caches,
                 store ? "raise the cgroup's memory limit, or lower store.block_cache_mib and store.write_buffer_mib"
                       : "raise the cgroup's memory limit, or lower router.presence_cache_mib");
    }
}

static int run_edge(const mesh_conf *conf, mesh_peer self, mesh_admin *admin)
{
    char web_dir[PATH_MAX];
    return edge_serve_run(conf, self, admin, cmd_paths_web_dir(web_dir, sizeof web_dir) ? web_dir : "");
}

int cmd_roles_run(mesh_role role, const mesh_conf *conf, mesh_peer self, mesh_admin *admin)
{
    switch (role) {
    case MESH_EDGE:
        return run_edge(conf, self, admin);
    case MESH_ROUTER:
        return router_serve_run(conf, self, admin);
    case MESH_STORE:
        return store_serve_run(conf, self, admin);
    case MESH_PUSH:
        return push_serve_run(conf, self, admin);
    default:
        return cmd_args_fail("cannot run a node with the role %s", mesh_role_name(role));
    }
}
