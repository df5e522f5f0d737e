/* `parley edge`, `router`, `store` and `push`: looks up the node in the config, sets up its links and runs its role in
 * the calling thread (see roles.c). */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "command/node/account.h"
#include "command/node/args.h"
#include "command/node/cmd_push.h"
#include "command/node/cmd_salvage.h"
#include "command/node/data.h"
#include "command/node/pod.h"
#include "command/node/roles.h"
#include "mesh/base/alloc.h"
#include "mesh/link/link.h"
#include "mesh/link/link_dns.h"
#include "mesh/net/host.h"
#include "mesh/os/log.h"
#include "mesh/os/log_writer.h"
#include "mesh/os/loop.h"

static bool find_self(const mesh_conf *conf, const char *path, const char *node, mesh_role role, mesh_peer *self)
{
    *self = mesh_conf_find(conf, node);
    if (*self == MESH_NO_PEER) {
        cmd_args_fail("%s does not define a node '%s'", path, node);
        return false;
    }
    if (mesh_conf_node(conf, *self)->role != role) {
        cmd_args_fail("node %s does not have the role %s in %s", node, mesh_role_name(role), path);
        return false;
    }
    return true;
}

/* In a cluster that starts all at once, a node's DNS record can appear after its process. */
static void await_own_names(const mesh_conf *conf, const mesh_node_conf *node)
{
    mesh_host host;
    if (node->role == MESH_EDGE) {
        mesh_link_dns_await_own(mesh_conf_str(conf, "edge.host"));
    } else if (strncmp(node->endpoint, "tcp://", 6) == 0 && mesh_host_split(node->endpoint + 6, &host) == MESH_OK) {
        const char *listen_host = mesh_conf_str(conf, "cluster.listen_host");
        mesh_link_dns_await_own(listen_host[0] != '\0' ? listen_host : host.name);
    }
    if (mesh_host_split(node->admin, &host) == MESH_OK) {
        mesh_link_dns_await_own(host.name);
    }
}

static int run(mesh_role role, mesh_conf *conf, mesh_peer self, const char *dir, const char *keys)
{
    const char *name = mesh_conf_node(conf, self)->name;
    mesh_log_setup(name, mesh_log_level_of(mesh_conf_str(conf, "log.level")));
    mesh_loop_signals();
    mesh_log_writer_start();
    cmd_roles_check_memory(conf, role == MESH_STORE, role == MESH_ROUTER);
    await_own_names(conf, mesh_conf_node(conf, self));
    if (mesh_loop_stopping()) {
        return 0;
    }
    if (role == MESH_STORE && !cmd_roles_set_store_path(conf, dir)) {
        return 1;
    }
    cmd_account_share_dirs(conf);
    if (role == MESH_STORE) {
        cmd_data_warn_open(mesh_conf_str(conf, "store.path"));
    }
    mesh_err err = mesh_link_setup(conf, keys);
    if (err != MESH_OK) {
        cmd_args_fail("cannot set up node links with the keys in %s: %s", keys, mesh_err_name(err));
        return 1;
    }
    mesh_admin *admin;
    int code = 1;
    if (cmd_roles_admin(mesh_conf_node(conf, self)->admin, 1, &admin)) {
        mesh_link_allow_reload(conf);
        code = cmd_roles_run(role, conf, self, admin);
        mesh_link_allow_reload(NULL);
    }
    mesh_admin_destroy(&admin);
    mesh_link_teardown();
    return code;
}

#define ABOUT "Runs one node of a cluster. On SIGTERM the node drains and exits."
static const char *const abouts[MESH_ROLES] = {
    [MESH_EDGE] = ABOUT,
    [MESH_ROUTER] = ABOUT,
    [MESH_STORE] = ABOUT
    "\n"
    "parley store salvage FROM TO: recover data from the directory of a damaged store\n"
    "parley store new-era DIR: force all devices to resync after restoring an older copy of a store's directory\n"
    "parley store bootstrap DIR: let a shard that has lost all of its data start again empty",
    [MESH_PUSH] = ABOUT "\n"
                        "parley push keys FILE: generate a Web Push (VAPID) key\n"
                        "parley push check: verify the configured push credentials without notifying any device\n"
                        "parley push why: show the delivery results of a user's push notifications\n"
                        "parley push test: send a test notification to a user's devices",
};
static int node(mesh_role role, int argc, char **argv)
{
    const char *conf_path = NULL, *name = NULL, *keys = NULL, *dir = NULL;
    const cmd_option options[] = {
        { "node", "NAME", "name of this node in the config (default: the end of the host name, as in chat-NAME)",
          &name },
        { "data", "DIR", "cluster data directory; a store keeps its database in DIR/NAME (default: data)", &dir },
        { "conf", "FILE", "config file (default: cluster.conf in the data directory)", &conf_path },
        { "keys", "DIR",
          "directory with the secret keys of the nodes on this host (default: keys in the data directory)", &keys },
        { NULL, NULL, NULL, NULL },
    };
    char usage[80];
    snprintf(usage, sizeof usage, "parley %s [--node NAME] [options]", mesh_role_name(role));
    const cmd_args args = { usage, abouts[role], options, NULL, 0, 0 };
    int code;
    if (cmd_args_parse(&args, argc, argv, &code) < 0) {
        return code;
    }
    dir = dir ? dir : "data";
    if (role == MESH_STORE && !cmd_data_check_restored(dir)) {
        return CMD_EXIT_USAGE;
    }
    char *conf_file = conf_path ? mesh_strdup(conf_path) : cmd_data_path(dir, "cluster.conf");
    char *keys_dir = keys ? mesh_strdup(keys) : cmd_data_path(dir, "keys");
    mesh_conf *conf = cmd_data_conf(conf_file);
    mesh_peer self;
    name = conf && !name ? cmd_pod_node(conf) : name;
    code = name ? 1 : cmd_args_fail("usage: %s", usage);
    cmd_data_warn_open(conf_file);
    cmd_data_warn_ineffective(conf);
    if (conf && name && find_self(conf, conf_file, name, role, &self)) {
        code = run(role, conf, self, dir, keys_dir);
    }
    mesh_conf_destroy(&conf);
    free(conf_file);
    free(keys_dir);
    return code;
}

int cmd_node_edge(int argc, char **argv)
{
    return node(MESH_EDGE, argc, argv);
}

int cmd_node_router(int argc, char **argv)
{
    return node(MESH_ROUTER, argc, argv);
}

int cmd_node_store(int argc, char **argv)
{
    if (argc > 1 && strcmp(argv[1], "salvage") == 0) {
        return cmd_salvage_run(argc - 1, argv + 1);
    }
    if (argc > 1 && strcmp(argv[1], "new-era") == 0) {
        return cmd_salvage_new_era(argc - 1, argv + 1);
    }
    if (argc > 1 && strcmp(argv[1], "bootstrap") == 0) {
        return cmd_salvage_bootstrap(argc - 1, argv + 1);
    }
    return node(MESH_STORE, argc, argv);
}

int cmd_node_push(int argc, char **argv)
{
    if (argc > 1 && strcmp(argv[1], "keys") == 0) {
        return cmd_push_keys(argc - 1, argv + 1);
    }
    if (argc > 1 && strcmp(argv[1], "check") == 0) {
        return cmd_push_check(argc - 1, argv + 1);
    }
    return node(MESH_PUSH, argc, argv);
}
