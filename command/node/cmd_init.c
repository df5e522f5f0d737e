/* `parley init`: parses the size of a new cluster and creates its data directory (see data.c). */

#include "command/node/args.h"
#include "command/node/data.h"

#define SHARDS_MAX 16

int cmd_init_run(int argc, char **argv)
{
    const char *dir = NULL, *edges = NULL, *routers = NULL, *shards = NULL, *replicas = NULL, *push = NULL,
               *port = NULL;
    const cmd_option options[] = {
        { "data", "DIR", "cluster data directory to create (required)", &dir },
        { "edges", "N", "number of edge nodes (default: 2)", &edges },
        { "routers", "N", "number of router nodes (default: 2)", &routers },
        { "shards", "N", "number of shards (default: 1)", &shards },
        { "replicas", "N", "number of stores per shard: 1, 3 or 5 (default: 1)", &replicas },
        { "push", "N", "number of push nodes, which send push notifications (default: 0)", &push },
        { "port", "PORT",
          "client port shared by all edges; other nodes use loopback ports from PORT+1000 (default: 8080)", &port },
        { NULL, NULL, NULL, NULL },
    };
    const cmd_args args = {
        "parley init --data DIR [options]",
        "Creates DIR/cluster.conf, a key for every node and for the operator, and the token signing key.",
        options,
        NULL,
        0,
        0
    };
    int code;
    int64_t n_edges, n_routers, n_shards, n_replicas, n_push, number;
    if (cmd_args_parse(&args, argc, argv, &code) < 0) {
        return code;
    }
    if (!dir) {
        return cmd_args_fail("--data is required (usage: %s)", args.usage);
    }
    if (!cmd_args_int("edges", edges, 2, 1, 64, &n_edges) || !cmd_args_int("routers", routers, 2, 1, 64, &n_routers) ||
        !cmd_args_int("shards", shards, 1, 1, SHARDS_MAX, &n_shards) ||
        !cmd_args_int("replicas", replicas, 1, 1, MESH_REPLICAS_MAX, &n_replicas) ||
        !cmd_args_int("push", push, 0, 0, 16, &n_push) || !cmd_args_int("port", port, 8080, 1, 65535, &number)) {
        return CMD_EXIT_USAGE;
    }
    if (n_replicas % 2 == 0) {
        return cmd_args_fail("--replicas must be 1, 3 or %d", MESH_REPLICAS_MAX);
    }
    cmd_data_plan plan = { .dir = dir,
                           .edges = (unsigned)n_edges,
                           .routers = (unsigned)n_routers,
                           .shards = (unsigned)n_shards,
                           .replicas = (unsigned)n_replicas,
                           .push = (unsigned)n_push,
                           .port = (int)number };
    char why[512];
    mesh_err err = cmd_data_create(&plan, why, sizeof why);
    if (err != MESH_OK) {
        cmd_args_fail("%s", why);
        return 1;
    }
    return 0;
}
