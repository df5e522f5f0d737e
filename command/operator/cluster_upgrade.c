/* `parley cluster check-upgrade` and `parley cluster finalize`: the first and the last step of a rolling upgrade. */
#include <inttypes.h>
#include <stdio.h>

#include "command/node/args.h"
#include "command/node/upgrade.h"
#include "command/operator/cluster.h"
#include "mesh/commit.h"
#include "mesh/os/loop.h"
#include "mesh/version.h"

#define RETRY_MS 200
#define EXIT_TOO_OLD 3 /* lets a script tell this result from a failed check */

/* ---- check-upgrade ---- */

bool cmd_cluster_is_below_minimum(const cmd_cluster *c)
{
    const uint64_t level = cmd_view_level(c->view);
    return level > 0 && level < STORE_GROUP_LEVEL_MIN;
}

const char *cmd_cluster_upgrade_obstacle(const cmd_cluster *c)
{
    if (cmd_operator_has_outdated_node(c->op)) {
        return "a node runs a release before " MESH_PREVIOUS_VERSION ", which cannot run beside this one; "
               "back up, stop all nodes, and then start this release";
    }
    return cmd_cluster_is_below_minimum(c) ? CMD_UPGRADE_UNFINISHED : NULL;
}

int cmd_cluster_check_upgrade(cmd_cluster *c)
{
    cmd_cluster_poll(c);
    const char *obstacle = cmd_cluster_upgrade_obstacle(c);
    if (obstacle != NULL) {
        cmd_args_fail("check-upgrade: %s", obstacle);
        return EXIT_TOO_OLD;
    }
    if (cmd_view_level(c->view) == 0) {
        cmd_args_fail("check-upgrade: no store reports the cluster's level; see `parley cluster status`");
        return 1;
    }
    printf("the cluster is at level %" PRIu64 ", so its nodes can restart with this release\n",
           cmd_view_level(c->view));
    return 0;
}

/* ---- finalize ---- */

/* Returns true if the upgrade to finalize is the one to the previous release. A leader of this release leaves the
 * levels below the minimum by itself. */
static bool is_previous_upgrade(const cmd_cluster *c)
{
    bool has_previous = false;
    for (size_t i = 0; i < cmd_view_nodes(c->view); i++) {
        has_previous = has_previous || cmd_view_node(c->view, (mesh_peer)i)->supported_level == STORE_GROUP_LEVEL_MIN;
    }
    return has_previous && cmd_cluster_is_below_minimum(c);
}

/* Returns true if every node is known to support `level`, and no later release. Otherwise prints the other nodes. */
static bool all_upgraded(const cmd_cluster *c, uint64_t level)
{
    bool all = true;
    for (size_t i = 0; i < cmd_view_nodes(c->view); i++) {
        char build[CMD_VIEW_BUILD_SIZE];
        const cmd_node_view *n = cmd_view_node(c->view, (mesh_peer)i);
        const bool is_upgraded = n->supported_level >= level && n->supported_level <= STORE_GROUP_LEVEL;
        if (n->node->role == MESH_OPERATOR || n->absent || (is_upgraded && !n->config_differs)) {
            continue;
        }
        all = false;
        if (n->config_differs) {
            cmd_args_fail("finalize: %s has a different node list; run `parley cluster roll`%s", n->node->name,
                          level < STORE_GROUP_LEVEL ? " with release " MESH_PREVIOUS_VERSION " installed" : "");
        } else if (n->up) {
            cmd_args_fail("finalize: %s runs %s, not " MESH_VERSION "%s%s", n->node->name, cmd_view_build(n, build),
                          mesh_commit()[0] != '\0' ? "+" : "", mesh_commit());
        } else {
            cmd_args_fail("finalize: %s is down; start it, or remove it from the config", n->node->name);
        }
    }
    return all;
}

/* Returns true if each shard has a leader, and all leaders, running routers and edges use `level`. */
static bool is_finalized(const cmd_cluster *c, uint64_t level)
{
    bool all = true;
    for (uint32_t shard = 0; shard < cmd_view_shards(c->view); shard++) {
        all = all && cmd_view_shard(c->view, shard)->leader != MESH_NO_PEER;
    }
    for (size_t i = 0; i < cmd_view_nodes(c->view); i++) {
        const cmd_node_view *n = cmd_view_node(c->view, (mesh_peer)i);
        bool serves = n->up && (n->leader || n->node->role == MESH_ROUTER || n->node->role == MESH_EDGE);
        all = all && (!serves || n->level >= level);
    }
    return all;
}

/* Repeats the command until the nodes use `level`. The leader of shard 0 raises the cluster to its own release's. */
static int raise_level(cmd_cluster *c, uint64_t level)
{
    cmd_operator_response answer = { 0 };
    const mesh_ms end = mesh_clock_now().mono + CMD_CLUSTER_FINALIZE_MS;
    while (mesh_clock_now().mono < end && !mesh_loop_stopping()) {
        if (cmd_view_level(c->view) < level) {
            answer = cmd_cluster_send_to_leader(c, 0, MESH__OPERATE_OP__OPERATE_FINALIZE, "");
        }
        cmd_operator_sleep(c->op, RETRY_MS);
        cmd_cluster_poll(c);
        if (is_finalized(c, level)) {
            printf("finalized: the cluster is at level %" PRIu64 "\n", cmd_view_level(c->view));
            return 0;
        }
    }
    cmd_args_fail("finalize: not confirmed: %s; see `parley cluster status`, then run this command again",
                  answer.detail[0] != '\0' ? answer.detail : "not every shard has taken the new level");
    return 1;
}

int cmd_cluster_finalize(cmd_cluster *c)
{
    cmd_cluster_poll(c);
    if (cmd_operator_has_outdated_node(c->op)) {
        cmd_args_fail("finalize: nothing was changed: %s", cmd_cluster_upgrade_obstacle(c));
        return 1;
    }
    const uint64_t level = is_previous_upgrade(c) ? STORE_GROUP_LEVEL_MIN : STORE_GROUP_LEVEL;
    bool raised = cmd_view_level(c->view) >= level && !cmd_view_awaits_finalize(c->view);
    if (raised && is_finalized(c, level)) {
        printf("already finalized: the cluster is at level %" PRIu64 "\n", cmd_view_level(c->view));
        return 0;
    }
    if (!raised && !all_upgraded(c, level)) {
        cmd_args_fail("finalize: nothing was changed, because not every node is known to run this release");
        return 1;
    }
    printf("finalizing the upgrade. This cannot be undone: no node can go back to %s" MESH_PREVIOUS_VERSION ".\n",
           level < STORE_GROUP_LEVEL ? "a release before " : "");
    (void)fflush(stdout);
    return raise_level(c, level);
}
