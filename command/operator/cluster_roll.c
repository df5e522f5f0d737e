/* `parley cluster roll`: rolling restart. Restarts one node at a time and waits for the cluster to become healthy
 * before it continues. The order is:
 * 1. Push nodes. Another push node takes over their work.
 * 2. Routers. Clients only see slower responses.
 * 3. Stores. Each shard's leader restarts last, so that leadership moves only once.
 * 4. Edges. They come last because their restart disconnects clients. If the roll aborts earlier, no client has been
 * disconnected. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>

#include "command/node/args.h"
#include "command/operator/cluster.h"
#include "mesh/base/alloc.h"
#include "mesh/os/loop.h"

#define POLL_MS 300
#define BEGIN_MS 5000 /* timeout for the cluster to become healthy before the first restart */

char *cmd_cluster_fill(const char *command, const char *mark, const char *value)
{
    mesh_buf text = { 0 };
    for (const char *at; (at = strstr(command, mark)) != NULL; command = at + strlen(mark)) {
        mesh_buf_put(&text, command, (size_t)(at - command));
        mesh_buf_puts(&text, value);
    }
    mesh_buf_puts(&text, command);
    mesh_buf_put(&text, "", 1);
    char *out = mesh_strdup((const char *)text.data);
    mesh_buf_fini(&text);
    return out;
}

typedef struct roll {
    cmd_cluster *c;
    const char *command;
    mesh_ms healthy_ms;
    bool update; /* see cmd_cluster_update */
} roll;

/* While configs differ, the view takes a node that is still starting for a newly added one, and excuses it. It
 * excuses a store only if no data depends on it. */
static bool is_any_excused(const cmd_cluster *c)
{
    for (size_t i = 0; i < cmd_view_nodes(c->view); i++) {
        const cmd_node_view *n = cmd_view_node(c->view, (mesh_peer)i);
        if (n->newly_added && !n->absent && n->node->role != MESH_STORE) {
            return true;
        }
    }
    return false;
}

/* Waits up to `ms` for the cluster to become healthy. Unless `all` is set, ignores problems caused by nodes that still
 * run with an older config, because the rolling restart will resolve those problems. The node `restarted`, unless it is
 * MESH_NO_PEER, must not be absent: a release that cannot start would otherwise empty the edge pool. Other
 * members of the pool may have vanished. */
static bool wait_until_healthy(const roll *r, mesh_ms ms, bool all, mesh_peer restarted)
{
    cmd_cluster *c = r->c;
    mesh_ms end = mesh_clock_now().mono + ms;
    for (;;) {
        cmd_cluster_poll(c);
        bool absent = restarted != MESH_NO_PEER && cmd_view_node(c->view, restarted)->absent;
        size_t problems = all ? cmd_view_problems(c->view) - cmd_view_vanished(c->view) : cmd_view_serious(c->view);
        if (!absent && problems == 0 && !(r->update && is_any_excused(c))) {
            return true;
        }
        if (mesh_clock_now().mono >= end || mesh_loop_stopping()) {
            return false;
        }
        cmd_operator_sleep(c->op, POLL_MS);
    }
}

static int abort_roll(const cmd_cluster *c, const char *when)
{
    for (size_t i = 0; i < cmd_view_problems(c->view); i++) {
        cmd_args_fail("%s", cmd_view_problem(c->view, i));
    }
    cmd_args_fail("roll: stopped: %s the cluster is not healthy", when);
    return 1;
}

bool cmd_cluster_exec(const char *command, const char *mark, const char *value)
{
    char *filled = cmd_cluster_fill(command, mark, value);
    (void)fflush(stdout);
    int rc = system(filled); /* NOLINT(cert-env33-c): runs the operator's own command */
    if (rc != 0) {
        int status = WIFSIGNALED(rc) ? 128 + WTERMSIG(rc) : WEXITSTATUS(rc); /* as a shell reports it */
        cmd_args_fail("roll: stopped: '%s' exited with status %d", filled, status);
    }
    free(filled);
    return rc == 0;
}

static int roll_one(const roll *r, mesh_peer peer)
{
    cmd_cluster *c = r->c;
    const char *name = mesh_conf_node(c->conf, peer)->name;
    char when[96];
    uint64_t before = cmd_view_node(c->view, peer)->started_ms;
    if (cmd_cluster_drain(c, peer) != 0) {
        return 1;
    }
    if (r->command != NULL && !cmd_cluster_exec(r->command, "{node}", name)) {
        return 1;
    }
    mesh_ms begin = mesh_clock_now().mono;
    bool green = wait_until_healthy(r, r->healthy_ms, false, peer);
    if (cmd_view_node(c->view, peer)->absent) {
        cmd_args_fail("%s has not returned; if the pool has shrunk, run this command again", name);
    }
    if (!green || cmd_view_node(c->view, peer)->started_ms == before) {
        snprintf(when, sizeof when, "%d s after %s was restarted", (int)(r->healthy_ms / 1000), name);
        return abort_roll(c, when);
    }
    if (r->update && cmd_view_node(c->view, peer)->config_differs) {
        cmd_args_fail("roll: stopped: %s has restarted with a different config; copy cluster.conf to its host", name);
        return 1;
    }
    printf("%s restarted; the cluster is healthy after %.1f s\n", name, (double)(mesh_clock_now().mono - begin) / 1000);
    (void)fflush(stdout);
    return 0;
}

/* Returns the next node of a role to restart. Shard leaders come after all other stores. */
static mesh_peer next_of(const cmd_cluster *c, mesh_role role, const bool *done)
{
    mesh_peer leader = MESH_NO_PEER;
    for (size_t i = 0; i < mesh_conf_nodes(c->conf); i++) {
        if (done[i] || mesh_conf_node(c->conf, (mesh_peer)i)->role != role ||
            cmd_view_node(c->view, (mesh_peer)i)->newly_added || cmd_view_node(c->view, (mesh_peer)i)->absent) {
            /* Skip nodes that are done, absent or have another role. Also skip newly added nodes, because they already
             * run with the new config. */
            continue;
        }
        if (!cmd_view_node(c->view, (mesh_peer)i)->leader) {
            return (mesh_peer)i;
        }
        leader = leader != MESH_NO_PEER ? leader : (mesh_peer)i;
    }
    return leader;
}

/* Returns false after printing an error. */
static bool may_begin(const roll *r)
{
    const bool is_healthy = wait_until_healthy(r, BEGIN_MS, false, MESH_NO_PEER);
    const char *obstacle = cmd_cluster_upgrade_obstacle(r->c);
    if (obstacle != NULL) {
        cmd_args_fail("roll: no node was restarted: %s", obstacle);
    } else if (!is_healthy) {
        abort_roll(r->c, "before the first restart");
    }
    return is_healthy && obstacle == NULL;
}

static int roll_all(const roll *r)
{
    cmd_cluster *c = r->c;
    if (!may_begin(r)) {
        return 1;
    }
    static const mesh_role order[] = { MESH_PUSH, MESH_ROUTER, MESH_STORE, MESH_EDGE };
    bool *done = mesh_alloc(mesh_conf_nodes(c->conf) * sizeof *done + 1);
    size_t n = 0;
    int code = 0;
    for (size_t i = 0; i < sizeof order / sizeof *order && code == 0; i++) {
        mesh_peer peer;
        while (code == 0 && (peer = next_of(c, order[i], done)) != MESH_NO_PEER) {
            done[peer] = true;
            if (!r->update || cmd_view_node(c->view, peer)->config_differs) {
                code = roll_one(r, peer);
                n++;
            }
        }
    }
    if (code == 0 && !wait_until_healthy(r, r->healthy_ms, true, MESH_NO_PEER)) {
        code = abort_roll(c, "all nodes were restarted, but");
    }
    if (code == 0) {
        char upgrade[CMD_VIEW_UPGRADE_SIZE];
        if (cmd_view_upgrade(c->view, upgrade) != NULL) {
            puts(upgrade);
        }
        if (!r->update && mesh_conf_has_archive(c->conf)) {
            puts("The archiver is not a node. After an upgrade or a downgrade, it needs a restart too.");
        }
        printf("rolling restart complete: %zu nodes\n", n);
    }
    free(done);
    return code;
}

int cmd_cluster_roll(cmd_cluster *c, const char *command, mesh_ms healthy_ms)
{
    return roll_all(&(roll){ c, command, healthy_ms, false });
}

int cmd_cluster_update(cmd_cluster *c, const char *command, mesh_ms healthy_ms)
{
    return roll_all(&(roll){ c, command, healthy_ms, true });
}
