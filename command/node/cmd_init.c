/* `parley init`: parses the size of a new cluster and creates its data directory (see data.c). */

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "command/node/args.h"
#include "command/node/bundle.h"
#include "command/node/data.h"
#include "command/node/paths.h"
#include "command/node/pod.h"

#define SHARDS_MAX 16 /* the maximum number of shards that default_size chooses */

/* Returns the default size of a cluster on n hosts. n is 0 without --hosts. */
static cmd_data_plan default_size(unsigned n)
{
    if (n == 0) {
        return (cmd_data_plan){ .edges = 2, .routers = 2, .shards = 1, .replicas = 1 };
    }
    unsigned shards = n < 3 ? 1 : n / 3;
    return (cmd_data_plan){ .edges = n,
                            .routers = n,
                            .shards = shards < SHARDS_MAX ? shards : SHARDS_MAX,
                            .replicas = n < 3 ? 1 : 3,
                            .push = n < 2 ? 1 : 2 };
}

/* Checks that the nodes other than stores survive the loss of a region. */
static bool check_regions(const cmd_data_plan *plan)
{
    const unsigned homes = cmd_layout_homes(plan->layout, plan->replicas);
    if (plan->routers < homes) {
        cmd_args_fail("--routers is %u, but each of the %u home regions needs a router", plan->routers, homes);
        return false;
    }
    if (plan->edges == 1 || plan->push == 1) {
        cmd_args_fail("--%s is 1, so the loss of one region would leave none; use at least 2",
                      plan->edges == 1 ? "edges" : "push");
        return false;
    }
    return true;
}

static bool check_plan(const cmd_data_plan *plan)
{
    if (plan->media != NULL) {
        mesh_conf *conf = mesh_conf_new();
        bool valid = mesh_conf_set(conf, "media.dir", plan->media) == MESH_OK && strchr(plan->media, '"') == NULL;
        mesh_conf_destroy(&conf);
        if (!valid) {
            cmd_args_fail("--media must have at most %d bytes, without control characters or double quotes",
                          MESH_SETTING_MAX);
            return false;
        }
        if (plan->layout != NULL && (plan->media[0] != '/' || strpbrk(plan->media, CMD_BUNDLE_UNIT_SPECIALS) != NULL)) {
            cmd_args_fail("with --hosts, --media must be the absolute path of a directory that all hosts share, "
                          "without spaces, quotes, \\ or %%");
            return false;
        }
    }
    if (plan->layout == NULL) {
        return true;
    }
    return cmd_layout_check(plan->layout, plan->shards, plan->replicas) &&
           (!plan->layout->has_regions || check_regions(plan));
}

static void print_next_steps(const cmd_data_plan *plan)
{
    char *dir = cmd_paths_quote(plan->dir);
    puts("\nInstall the parley package on each host. Then copy and install the bundles:");
    for (unsigned i = 0; i < plan->layout->n_hosts; i++) {
        const char *host = plan->layout->hosts[i].address;
        printf("  tar -C %s/hosts/%s -c . | ssh root@%s 'd=$(mktemp -d bundle.XXXXXX) && trap \"rm -r $d\" EXIT && "
               "tar -C $d -x && parley install $d'\n",
               dir, host, host);
    }
    printf("Check the result with:\n  parley doctor --data %s\n\n", dir);
    printf(
        "Edges accept clients on port %d of all addresses, without TLS. `parley config nodes` lists the other ports.\n",
        plan->port);
    if (plan->media == NULL) {
        puts("File uploads are off. To enable them, set media.dir or media.s3_url, and run `parley bundle`.");
    }
    if (plan->replicas == 1) {
        puts("The data has one copy, so the cluster does not survive the loss of a store's host. That needs 3 "
             "replicas.");
    }
    free(dir);
}

int cmd_init_run(int argc, char **argv)
{
    const char *dir = NULL, *edges = NULL, *routers = NULL, *shards = NULL, *replicas = NULL, *push = NULL,
               *port = NULL, *hosts = NULL, *media = NULL, *from = NULL, *node = NULL, *token_key = NULL,
               *regions = NULL;
    cmd_pod_seeds seeds = { 0 };
    const cmd_option options[] = {
        { "data", "DIR", "cluster data directory to create (required)", &dir },
        { "hosts", "A,B,C",
          "addresses or names of the hosts, each optionally followed by @ZONE (default: this host only)", &hosts },
        { "regions", NULL, "the zones in --hosts are regions, and the first ones hold the leaders", &regions },
        { "edges", "N", "number of edge nodes (default: 2)", &edges },
        { "routers", "N", "number of router nodes (default: 2)", &routers },
        { "shards", "N", "number of shards (default: 1)", &shards },
        { "replicas", "N", "number of stores per shard: 1, 3 or 5 (default: 1)", &replicas },
        { "push", "N", "number of push nodes, which send push notifications (default: 0)", &push },
        { "port", "PORT",
          "client port shared by all edges; other nodes use loopback ports from PORT+1000 (default: 8080)", &port },
        { "media", "DIR",
          "directory for uploaded files, shared by all edges; relative to the data directory (default: none)", &media },
        { "token-key", NULL, "only create the token key that an existing DIR/cluster.conf names, if it is missing",
          &token_key },
        { "from", "FILE", "prepare DIR for one node from this config without keys, as the Helm chart does", &from },
        { "seed", "FILE", "with --from: secret of at least 32 bytes from which all node keys are derived",
          &seeds.current },
        { "next-seed", "FILE", "with --from: also accept the keys of this seed, before a rotation", &seeds.next },
        { "previous-seed", "FILE", "with --from: also accept the keys of this seed, after a rotation",
          &seeds.previous },
        { "node", "NAME", "with --from: node whose secret key is written (default: from the host name)", &node },
        { NULL, NULL, NULL, NULL },
    };
    const cmd_args args = {
        "parley init --data DIR [options]",
        "Creates DIR/cluster.conf, a key for every node and for the operator, and the token signing key.\n"
        "With --hosts, also writes a bundle for `parley install` to DIR/hosts/HOST. The defaults are then an edge and "
        "a\n"
        "router per host, 2 push nodes, and a shard of 3 replicas for every 3 hosts.",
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
    const bool is_for_pod = from || seeds.current || seeds.next || seeds.previous || node;
    const bool has_plan = hosts || regions || edges || routers || shards || replicas || push || port || media;
    if (token_key) {
        if (is_for_pod || has_plan) {
            return cmd_args_fail("--token-key allows only --data");
        }
        return cmd_data_create_token_key(dir) ? 0 : 1;
    }
    if (is_for_pod) {
        if (!from || !seeds.current || (seeds.next && seeds.previous) || has_plan) {
            return cmd_args_fail("--from and --seed need each other, and allow only --data and --node, and either "
                                 "--next-seed or --previous-seed");
        }
        return cmd_pod_init(dir, from, &seeds, node) ? 0 : 1;
    }
    cmd_layout layout = { .n_hosts = 0 };
    if (regions != NULL && hosts == NULL) {
        return cmd_args_fail("--regions needs --hosts, with each host as ADDRESS@REGION");
    }
    if (hosts != NULL && !(regions != NULL ? cmd_layout_parse_regions : cmd_layout_parse)(hosts, &layout)) {
        return CMD_EXIT_USAGE;
    }
    const cmd_data_plan size = default_size(layout.n_hosts);
    if (!cmd_args_int("edges", edges, size.edges, 1, MESH_NODES_MAX, &n_edges) ||
        !cmd_args_int("routers", routers, size.routers, 1, MESH_NODES_MAX, &n_routers) ||
        !cmd_args_int("shards", shards, size.shards, 1, MESH_NODES_MAX, &n_shards) ||
        !cmd_args_int("replicas", replicas, size.replicas, 1, MESH_REPLICAS_MAX, &n_replicas) ||
        !cmd_args_int("push", push, size.push, 0, MESH_NODES_MAX, &n_push) ||
        !cmd_args_int("port", port, 8080, 1, 65535, &number)) {
        return CMD_EXIT_USAGE;
    }
    if (n_replicas % 2 == 0) {
        return cmd_args_fail("--replicas must be 1, 3 or %d", MESH_REPLICAS_MAX);
    }
    int64_t nodes = n_edges + n_routers + n_shards * n_replicas + n_push + 1;
    if (nodes > MESH_NODES_MAX) {
        return cmd_args_fail("the cluster would have %d nodes, including the operator; the limit is %d", (int)nodes,
                             MESH_NODES_MAX);
    }
    cmd_data_plan plan = { .dir = dir,
                           .edges = (unsigned)n_edges,
                           .routers = (unsigned)n_routers,
                           .shards = (unsigned)n_shards,
                           .replicas = (unsigned)n_replicas,
                           .push = (unsigned)n_push,
                           .port = (int)number,
                           .media = media,
                           .layout = hosts != NULL ? &layout : NULL };
    if (!check_plan(&plan)) {
        return CMD_EXIT_USAGE;
    }
    char why[512];
    mesh_err err = cmd_data_create(&plan, why, sizeof why);
    if (err != MESH_OK) {
        cmd_args_fail("%s", why);
        return 1;
    }
    if (hosts != NULL) {
        if (!cmd_bundle_write_all(dir)) {
            return 1;
        }
        print_next_steps(&plan);
    }
    return 0;
}
