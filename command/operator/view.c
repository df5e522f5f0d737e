/* Derives the cluster's state from its nodes' metrics. Each way in which that state deviates from the config is listed
 * as a health problem. view_print.c formats the result. */
#include "command/operator/view.h"

#include <inttypes.h>
#include <math.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "command/operator/metrics.h"
#include "mesh/base/alloc.h"
#include "mesh/base/num.h"
#include "mesh/conf/pool.h"
#include "mesh/link/pool_members.h"

#define PROBLEM_SIZE 256
#define PROBLEMS_MAX (4 * MESH_NODES_MAX) /* capacity of the problem list; missing links are added last */

struct cmd_view {
    const mesh_conf *conf;
    size_t n_nodes, n_shards, n_problems, n_serious, n_absent, n_vanished, n_edges_up;
    bool others; /* at least one node's config differs from the operator's */
    cmd_node_view *nodes;
    cmd_shard_view *shards;
    cmd_slowness slowness;
    uint64_t epoch; /* version (epoch) of the router hash ring, read from the store that ring_source() selects */
    uint64_t level; /* the cluster level, read from the same store */
    uint32_t map[MESH_SLOTS];
    char (*problems)[PROBLEM_SIZE];
};

/* ---- parsing metrics ---- */

static void read_node(cmd_node_view *n, const char *text, const char *sum)
{
    char config[16];
    const char *at = text;
    cmd_sample sample;
    n->up = text != NULL;
    if (cmd_metrics_next(&at, "parley_build_info", &sample)) {
        (void)cmd_metrics_label(&sample, "version", n->version, sizeof n->version);
        (void)cmd_metrics_label(&sample, "commit", n->commit_id, sizeof n->commit_id);
        n->config_differs = strcmp(cmd_metrics_label(&sample, "config", config, sizeof config), sum) != 0;
    }
    n->uptime_s = cmd_metrics_sum(text, "parley_uptime_seconds", NULL);
    n->started_ms = cmd_metrics_sum(text, "parley_start_time_ms", NULL);
    static const char *const epochs[MESH_ROLES] = { [MESH_EDGE] = "parley_edge_ring_epoch",
                                                    [MESH_ROUTER] = "parley_router_ring_epoch",
                                                    [MESH_STORE] = "parley_store_ring_epoch" };
    n->epoch = epochs[n->node->role] != NULL ? cmd_metrics_sum(text, epochs[n->node->role], NULL) : 0;
    char level[48];
    snprintf(level, sizeof level, "parley_%s_cluster_level", mesh_role_name(n->node->role));
    n->level = cmd_metrics_sum(text, level, NULL);
    n->waiting_logins = cmd_metrics_sum(text, "parley_edge_waiting_logins", NULL);
    n->login_wait_s = cmd_metrics_sum(text, "parley_edge_login_wait_seconds", NULL);
    n->supported_level = cmd_metrics_sum(text, "parley_supported_level", NULL);
    n->stands_by = cmd_metrics_sum(text, "parley_router_standby", NULL) != 0;
    if (n->node->role == MESH_STORE) {
        n->leader = cmd_metrics_sum(text, "parley_store_leader", NULL) != 0;
        n->open = cmd_metrics_sum(text, "parley_store_open", NULL) != 0;
        n->space_low = cmd_metrics_sum(text, "parley_store_space_low", NULL) != 0;
        n->outdated = cmd_metrics_sum(text, "parley_store_outdated", NULL) != 0;
        n->halted = cmd_metrics_sum(text, "parley_store_halted", NULL) != 0;
        n->replaced = cmd_metrics_sum(text, "parley_store_replaced", NULL) != 0;
        n->has_lost_archive = cmd_metrics_sum(text, "parley_store_archive_superseded", NULL) != 0;
        n->is_paused = cmd_metrics_sum(text, "parley_store_paused", NULL) != 0;
        n->awaited_shard = (uint32_t)cmd_metrics_sum(text, "parley_store_awaited_shard", NULL);
        n->reconcile_phase = cmd_metrics_sum(text, "parley_store_reconcile_phase", NULL);
        n->reconcile_percent = (uint64_t)llround(100 * cmd_metrics_real(text, "parley_store_reconcile_progress_ratio"));
        n->generation = cmd_metrics_sum(text, "parley_store_generation", NULL);
        n->voters = (unsigned)cmd_metrics_sum(text, "parley_store_voters", NULL);
        at = text;
        n->votes = !cmd_metrics_next(&at, "parley_store_votes", &sample) || sample.value != 0;
        n->copies = cmd_metrics_sum(text, "parley_store_copy_index", NULL) != 0;
        n->lags = cmd_metrics_sum(text, "parley_store_unfit", "reason=\"lagging\"") != 0;
        n->apply_lag_s = cmd_metrics_sum(text, "parley_store_apply_lag_seconds", NULL);
        n->failed_elections = (unsigned)cmd_metrics_sum(text, "parley_store_failed_elections", NULL);
        n->term = cmd_metrics_sum(text, "parley_store_term", NULL);
        n->last = cmd_metrics_sum(text, "parley_store_last_index", NULL);
        n->commit = cmd_metrics_sum(text, "parley_store_commit_index", NULL);
        n->slot_steps = cmd_metrics_sum(text, "parley_store_slot_steps_total", NULL);
        n->applied = cmd_metrics_sum(text, "parley_store_done_index", NULL);
    }
}

/* Parses a Raft role name: "voter", "standby" or "spare". A spare is a store that was removed from its Raft group
 * (see store/replica/group.h). */
static cmd_member_role role_named(const char *name)
{
    return strcmp(name, "voter") == 0 ? CMD_VOTER : strcmp(name, "standby") == 0 ? CMD_STANDBY : CMD_REMOVED_MEMBER;
}

/* Returns true if `role` ranks above `than`. A store that rejoins after losing its data is briefly listed twice, as
 * its old and its new replica. The view then shows the higher-ranked of the two roles. */
static bool is_better(cmd_member_role role, cmd_member_role than)
{
    static const int rank[] = { [CMD_NO_MEMBER] = 0, [CMD_STANDBY] = 1, [CMD_REMOVED_MEMBER] = 2, [CMD_VOTER] = 3 };
    return rank[role] > rank[than];
}

/* The leader lists the previous replica of an emptied store as a voter until the new one has caught up. Only the store
 * itself can tell that this vote no longer exists. */
static bool has_lost_vote(const cmd_node_view *n)
{
    return n->open && !n->votes && !n->leader && !n->outdated;
}

static void read_members(cmd_view *view, uint32_t shard, const char *text)
{
    cmd_sample sample;
    uint64_t last = view->nodes[view->shards[shard].leader].last;
    while (cmd_metrics_next(&text, "parley_store_member_index", &sample)) {
        char name[64], role[16];
        mesh_peer peer = mesh_conf_find(view->conf, cmd_metrics_label(&sample, "member", name, sizeof name));
        cmd_member_role is = role_named(cmd_metrics_label(&sample, "role", role, sizeof role));
        if (is == CMD_VOTER && peer != MESH_NO_PEER && has_lost_vote(&view->nodes[peer])) {
            is = CMD_STANDBY;
            sample.value = view->nodes[peer].last;
        }
        view->shards[shard].voters += is == CMD_VOTER;
        if (peer == MESH_NO_PEER || view->nodes[peer].node->role != MESH_STORE ||
            !is_better(is, view->nodes[peer].role)) {
            continue;
        }
        view->nodes[peer].role = is;
        view->nodes[peer].lag = sample.value < last ? last - sample.value : 0;
    }
}

static void read_ring(cmd_view *view, const char *text)
{
    cmd_sample sample;
    const char *at = text;
    char name[64];
    while (cmd_metrics_next(&at, "parley_store_router_live", &sample)) {
        mesh_peer peer = mesh_conf_find(view->conf, cmd_metrics_label(&sample, "router", name, sizeof name));
        if (peer != MESH_NO_PEER) {
            view->nodes[peer].in_ring = sample.value != 0;
            view->nodes[peer].listed = true;
        }
    }
    while (cmd_metrics_next(&text, "parley_store_slots", &sample)) {
        unsigned long shard = strtoul(cmd_metrics_label(&sample, "shard", name, sizeof name), NULL, 10);
        if (shard < view->n_shards) {
            view->shards[shard].slots = sample.value;
        }
    }
}

static unsigned number_of(const cmd_sample *sample, const char *label)
{
    char text[16];
    return (unsigned)strtoul(cmd_metrics_label(sample, label, text, sizeof text), NULL, 10);
}

static void read_map(cmd_view *view, const char *text)
{
    cmd_sample sample;
    while (cmd_metrics_next(&text, "parley_store_map", &sample)) {
        unsigned last = number_of(&sample, "last");
        for (unsigned slot = number_of(&sample, "first"); slot <= last && slot < MESH_SLOTS; slot++) {
            view->map[slot] = number_of(&sample, "shard");
        }
    }
}

uint32_t cmd_view_shard_of(const cmd_view *view, mesh_slot slot)
{
    return view->map[slot];
}

/* A leader that has lost its majority can still copy its log to an empty store, but cannot make that store a voter. */
static bool is_better_survivor(const cmd_node_view *n, const cmd_node_view *than)
{
    return n->votes != than->votes ? n->votes : n->last > than->last;
}

/* A store that is cut off from the others may not know yet that it is outdated. */
static void find_generation(cmd_view *view, uint32_t shard, const char *const *texts)
{
    cmd_shard_view *s = &view->shards[shard];
    mesh_peer stores[MESH_REPLICAS_MAX];
    size_t n_stores = mesh_conf_stores(view->conf, shard, stores);
    s->survivor = MESH_NO_PEER;
    for (size_t i = 0; i < n_stores; i++) {
        s->generation =
            mesh_max(s->generation, cmd_metrics_sum(texts[stores[i]], "parley_store_shard_generation", NULL));
    }
    for (size_t i = 0; i < n_stores; i++) {
        cmd_node_view *n = &view->nodes[stores[i]];
        n->outdated = n->outdated || (n->generation != 0 && n->generation < s->generation);
        const bool has_data = !n->outdated && (n->generation != 0 || n->last != 0);
        n->votes = n->votes && has_data;
        s->with_data += has_data;
        s->voting += n->votes;
        s->down += !n->open;
        s->halted += n->halted;
        if (has_data && (s->survivor == MESH_NO_PEER || is_better_survivor(n, &view->nodes[s->survivor]))) {
            s->survivor = stores[i];
        }
    }
}

static void find_leader(cmd_view *view, uint32_t shard)
{
    cmd_shard_view *s = &view->shards[shard];
    s->leader = MESH_NO_PEER;
    for (size_t i = 0; i < view->n_nodes; i++) {
        const cmd_node_view *n = &view->nodes[i];
        if (n->node->role != MESH_STORE || n->node->shard != shard) {
            continue;
        }
        s->stores++;
        if (n->leader && !n->outdated && (s->leader == MESH_NO_PEER || n->term > s->term)) {
            s->leader = (mesh_peer)i;
            s->term = n->term;
        }
    }
}

/* ---- health checks ---- */

static void add_problem(cmd_view *view, bool serious, const char *format, ...) __attribute__((format(printf, 3, 4)));

static void add_problem(cmd_view *view, bool serious, const char *format, ...)
{
    va_list args;
    view->n_serious += serious;
    if (view->n_problems == PROBLEMS_MAX) {
        return;
    }
    va_start(args, format);
    (void)vsnprintf(view->problems[view->n_problems++], PROBLEM_SIZE, format, args);
    va_end(args);
}

/* Returns true if the shard appears to be newly added to the config: it has no slots yet, and some nodes still run with
 * the older config. A shard without slots holds no data that could be at risk. */
static bool is_new_shard(const cmd_view *view, uint32_t shard)
{
    return view->others && shard > 0 && view->shards[shard].slots == 0;
}

/* Returns true if a router may be outside the ring only because some edges do not have it in their config yet. */
static bool awaits_edges(const cmd_view *view, const cmd_node_view *router)
{
    for (size_t i = 0;
         i < view->n_nodes && !router->in_ring && !router->stands_by && router->uptime_s >= CMD_VIEW_LINK_S; i++) {
        if (view->nodes[i].node->role == MESH_EDGE && view->nodes[i].config_differs) {
            return true;
        }
    }
    return false;
}

static bool is_fresh(const cmd_view *view, const cmd_node_view *n)
{
    if (n->config_differs) {
        return false;
    }
    switch (n->node->role) {
    case MESH_STORE:
        return view->others && (is_new_shard(view, n->node->shard) ||
                                (view->shards[n->node->shard].leader != MESH_NO_PEER && n->role == CMD_NO_MEMBER));
    case MESH_ROUTER:
        return view->others && (!n->listed || awaits_edges(view, n));
    case MESH_EDGE:
        return view->others && (!n->up || n->epoch == 0);
    case MESH_PUSH:
        return view->others && !n->up;
    default:
        return false;
    }
}

static void check_store(cmd_view *view, const cmd_node_view *n)
{
    const char *name = n->node->name;
    if (!n->open) {
        add_problem(view, true, "%s has closed its database", name);
    }
    if (n->space_low) {
        add_problem(view, true, "%s is low on disk space and rejects writes", name);
    }
    if (n->lags && n->apply_lag_s >= CMD_VIEW_APPLY_LAG_S) {
        add_problem(view, true,
                    "%s applies its log %" PRIu64 " s late, so it is unfit to lead (check its disk and CPU)", name,
                    n->apply_lag_s);
    }
    if (n->halted) {
        add_problem(view, true, "%s has halted, because a log entry needs a bad row (run parley doctor)", name);
    }
    const cmd_shard_view *shard = &view->shards[n->node->shard];
    if (n->outdated && n->generation < shard->generation) {
        add_problem(view, true, "%s has an older generation of shard %u (%" PRIu64 ", not %" PRIu64 ") and is refused",
                    name, n->node->shard, n->generation, shard->generation);
    } else if (n->outdated) {
        add_problem(view, true, "%s started shard %u a second time, without its data, and is refused", name,
                    n->node->shard);
    }
    if (n->is_paused) {
        char progress[CMD_PAUSE_TEXT_SIZE];
        (void)cmd_view_pause(view, n, progress);
        add_problem(view, true,
                    "shard %u was recovered, and refuses writes to its chats until shard %u has reconciled (%s)",
                    n->node->shard, n->awaited_shard, progress);
    }
    if (n->has_lost_archive && n->leader) {
        add_problem(view, true,
                    "shard %u is not archived, because a restored copy has adopted the archive; to keep this cluster, "
                    "stop the copy and run `parley archive adopt`",
                    n->node->shard);
    }
    if (n->replaced) {
        add_problem(view, true,
                    "%s reports that this cluster has been replaced: a newer generation has adopted its cold store or "
                    "file store",
                    name);
    }
}

static void check_member(cmd_view *view, const cmd_node_view *n)
{
    const char *name = n->node->name;
    uint32_t shard = n->node->shard;
    switch (n->role) {
    case CMD_NO_MEMBER:
        add_problem(view, !n->newly_added, "%s is not a member of shard %u", name, shard);
        break;
    case CMD_REMOVED_MEMBER:
        add_problem(view, true, "%s was removed from shard %u (add-store %s adds it back)", name, shard, name);
        break;
    case CMD_STANDBY:
        add_problem(view, true, "%s is not yet a voter in shard %u: %" PRIu64 " entries behind", name, shard, n->lag);
        break;
    case CMD_VOTER:
    default:
        if (n->up && n->lag > CMD_VIEW_LAG_MAX) {
            add_problem(view, true, "%s is %" PRIu64 " entries behind", name, n->lag);
        } else if (n->copies) {
            add_problem(view, true, "%s is receiving a snapshot, and cannot vote until it is complete", name);
        }
    }
}

static void check_ring(cmd_view *view, const cmd_node_view *n)
{
    if (n->node->role == MESH_ROUTER && !n->in_ring && !n->stands_by) {
        add_problem(view, !n->newly_added, "%s is not in the ring", n->node->name);
    } else if ((n->node->role != MESH_STORE || n->leader) && n->epoch != view->epoch) {
        add_problem(view, !n->newly_added, "%s has ring epoch %" PRIu64 ", not %" PRIu64, n->node->name, n->epoch,
                    view->epoch);
    }
}

/* This is not serious, because overload must not block the rolling restart that may cure it. */
static void check_logins(cmd_view *view, const cmd_node_view *n)
{
    if (n->login_wait_s >= CMD_VIEW_LOGIN_WAIT_S) {
        add_problem(view, false, "%s has logins that have waited up to %" PRIu64 " s for an overloaded shard",
                    n->node->name, n->login_wait_s);
    }
}

static void check_node(cmd_view *view, cmd_node_view *n)
{
    n->newly_added = is_fresh(view, n);
    if (!n->up) {
        add_problem(view, !n->newly_added, "%s is down", n->node->name);
    } else if (n->node->role == MESH_STORE) {
        check_store(view, n);
    }
    if (n->config_differs) {
        add_problem(view, false, "%s runs with a different config (run parley cluster reload or roll)", n->node->name);
    }
    if (n->node->role == MESH_STORE && view->shards[n->node->shard].leader != MESH_NO_PEER && !n->outdated) {
        check_member(view, n);
    }
    if (n->up && n->node->role != MESH_PUSH && view->shards[0].leader != MESH_NO_PEER) {
        check_ring(view, n);
    }
    check_logins(view, n);
}

/* Reports the node links or hint connections that `n` lacks to running nodes. A missing link is not serious if it
 * carries only hints, or if an outdated config may be the cause. */
static void check_links(cmd_view *view, const cmd_node_view *n, const char *text, bool hints)
{
    const char *name = n->node->name;
    uint64_t unnamed =
        cmd_metrics_sum(text, hints ? "parley_hints_missing_unnamed" : "parley_link_missing_unnamed", NULL);
    cmd_sample sample;
    while (cmd_metrics_next(&text, hints ? "parley_hints_missing_seconds" : "parley_link_missing_seconds", &sample)) {
        char label[64], endpoint[MESH_HINTS_ENDPOINT_MAX];
        mesh_peer peer = mesh_conf_find(view->conf, cmd_metrics_label(&sample, "peer", label, sizeof label));
        if (peer == MESH_NO_PEER || sample.value < CMD_VIEW_LINK_S || view->nodes[peer].uptime_s < CMD_VIEW_LINK_S) {
            continue;
        }
        const cmd_node_view *to = &view->nodes[peer];
        if (!hints) {
            add_problem(view, !to->config_differs && !n->config_differs, "%s cannot reach %s at %s", name, label,
                        to->node->endpoint);
        } else if (mesh_conf_hints(view->conf, to->node, endpoint)) {
            add_problem(view, false, "%s cannot reach the hint port of %s at %s", name, label, endpoint);
        }
    }
    if (unnamed > 0 && n->uptime_s >= CMD_VIEW_LINK_S) {
        add_problem(view, false, "%s cannot reach %" PRIu64 " more %s", name, unnamed, hints ? "hint ports" : "nodes");
    }
}

/* Combines all nodes' reports about the members of the edge pool, as mesh/link/pool_members.h describes. A vanished
 * member is not serious, because it may never return and must not block a rolling restart. */
static void check_vanished(cmd_view *view, const char *const *texts)
{
    uint64_t vanished[MESH_NODES_MAX] = { 0 }, other[MESH_NODES_MAX] = { 0 }; /* latest start time in these states */
    for (size_t i = 0; i < view->n_nodes; i++) {
        cmd_sample sample;
        for (const char *at = texts[i]; cmd_metrics_next(&at, "parley_pool_member_start_time_seconds", &sample);) {
            char label[64];
            mesh_peer peer = mesh_conf_find(view->conf, cmd_metrics_label(&sample, "member", label, sizeof label));
            bool is_vanished = strcmp(cmd_metrics_label(&sample, "state", label, sizeof label), "vanished") == 0;
            uint64_t *latest = is_vanished ? vanished : other;
            if (peer != MESH_NO_PEER) {
                latest[peer] = mesh_max(latest[peer], sample.value);
            }
        }
    }
    for (size_t i = 0; i < view->n_nodes; i++) {
        cmd_node_view *n = &view->nodes[i];
        n->vanished = n->absent && vanished[i] > other[i];
        if (n->vanished) {
            view->n_vanished++;
            add_problem(view, false,
                        "%s vanished without draining, so clients may hang. Kill its process if it still runs, and "
                        "start it again. This is reported for %d minutes, or until it returns.",
                        n->node->name, MESH_POOL_VANISHED_MS / 60000);
        }
    }
}

/* An edge that does not respond counts as absent, so the routers must confirm that it is not connected either. */
static void check_pool(cmd_view *view, const char *const *texts)
{
    bool silent = false;
    for (size_t i = 0; i < view->n_nodes; i++) {
        cmd_node_view *n = &view->nodes[i];
        n->absent = !n->up && mesh_pool_has(view->conf, n->node);
        view->n_absent += n->absent;
        view->n_edges_up += n->up && n->node->role == MESH_EDGE;
    }
    for (size_t i = 0; i < view->n_nodes; i++) {
        silent = silent || cmd_metrics_sum(texts[i], "parley_router_edges", NULL) > view->n_edges_up;
    }
    if (view->n_absent > 0 && (silent || view->n_edges_up == 0)) {
        add_problem(view, true, silent ? "an edge is connected to a router but does not respond" : "no edge is up");
    }
}

bool cmd_view_is_lost(const cmd_shard_view *shard)
{
    return shard->leader == MESH_NO_PEER && shard->generation != 0 && shard->with_data == 0 && shard->down == 0;
}

bool cmd_view_lacks_majority(const cmd_view *view, uint32_t shard)
{
    const cmd_shard_view *s = &view->shards[shard];
    return s->leader == MESH_NO_PEER && s->survivor != MESH_NO_PEER && view->nodes[s->survivor].voters > 0 &&
           2 * s->voting <= view->nodes[s->survivor].voters;
}

/* Says why a shard has no leader. check_links reports a third cause. */
static void check_election(cmd_view *view, uint32_t shard)
{
    const cmd_shard_view *s = &view->shards[shard];
    if (cmd_view_lacks_majority(view, shard)) {
        add_problem(view, false, "shard %u cannot elect a leader with only %u of its %u voters (run parley doctor)",
                    shard, s->voting, view->nodes[s->survivor].voters);
    } else if (s->survivor != MESH_NO_PEER && view->nodes[s->survivor].failed_elections > 1) {
        add_problem(view, false,
                    "shard %u has failed %u elections in a row: its disks or links are too slow for store.election_ms",
                    shard, view->nodes[s->survivor].failed_elections);
    }
}

static void check_disk(cmd_view *view, const cmd_node_view *n, const char *text)
{
    cmd_sample sample;
    while (cmd_metrics_next(&text, "parley_store_disk_wait_seconds", &sample)) {
        char io[16];
        if (sample.value >= CMD_VIEW_DISK_S) {
            add_problem(view, true, "%s has waited %" PRIu64 " s for its disk (%s)", n->node->name, sample.value,
                        cmd_metrics_label(&sample, "io", io, sizeof io));
            return;
        }
    }
}

void cmd_view_add_blocked(cmd_view *view, const bool *blocked)
{
    for (size_t i = 0; blocked != NULL && i < view->n_nodes; i++) {
        if (blocked[i] && view->nodes[i].node->role == MESH_STORE) {
            add_problem(view, false, "%s accepts connections but does not respond, so its disk may hang (see its log)",
                        view->nodes[i].node->name);
        }
    }
}

static void check_cluster(cmd_view *view, const char *const *texts)
{
    for (size_t i = 0; i < view->n_nodes; i++) {
        view->others = view->others || view->nodes[i].config_differs;
    }
    for (size_t i = 0; i < view->n_shards; i++) {
        const cmd_shard_view *s = &view->shards[i];
        if (cmd_view_is_lost(s)) {
            add_problem(view, true, "shard %zu has no leader: it has existed before, but no store has its data", i);
        } else if (s->leader == MESH_NO_PEER) {
            add_problem(view, !is_new_shard(view, (uint32_t)i), "shard %zu has no leader", i);
            check_election(view, (uint32_t)i);
        } else if (s->voters > s->stores) {
            add_problem(view, true, "shard %zu has %u voters, but the config lists %u stores", i, s->voters, s->stores);
        }
    }
    for (size_t i = 0; i < view->n_nodes && view->n_shards > 0; i++) {
        if (view->nodes[i].node->role != MESH_OPERATOR && !view->nodes[i].absent) {
            check_node(view, &view->nodes[i]);
            check_disk(view, &view->nodes[i], texts[i]);
        }
    }
    for (size_t i = 0; i < view->n_nodes; i++) {
        check_links(view, &view->nodes[i], texts[i], false);
        check_links(view, &view->nodes[i], texts[i], true);
        if (cmd_metrics_sum(texts[i], "parley_edge_cut_off", NULL) != 0) {
            add_problem(view, !view->others, "%s is cut off and returns 503", view->nodes[i].node->name);
        }
    }
}

/* ---- lifecycle ---- */

/* Selects the store whose metrics are used to describe the hash ring. That is the leader of shard 0, which maintains
 * the ring. If shard 0 has no leader, it is the store with the newest ring (highest epoch). */
static mesh_peer ring_source(const cmd_view *view)
{
    mesh_peer best = MESH_NO_PEER;
    if (view->n_shards > 0 && view->shards[0].leader != MESH_NO_PEER) {
        return view->shards[0].leader;
    }
    for (size_t i = 0; i < view->n_nodes; i++) {
        const cmd_node_view *n = &view->nodes[i];
        if (n->node->role == MESH_STORE && n->up && (best == MESH_NO_PEER || n->epoch > view->nodes[best].epoch)) {
            best = (mesh_peer)i;
        }
    }
    return best;
}

cmd_view *cmd_view_new(const mesh_conf *conf, const char *const *texts)
{
    cmd_view *view = mesh_alloc(sizeof *view);
    char sum[16];
    snprintf(sum, sizeof sum, "%08" PRIx32, mesh_conf_checksum(conf));
    view->conf = conf;
    view->n_nodes = mesh_conf_nodes(conf);
    memset(view->map, 0xff, sizeof view->map);
    view->nodes = mesh_alloc(view->n_nodes * sizeof *view->nodes + 1);
    view->problems = mesh_alloc(PROBLEMS_MAX * sizeof *view->problems);
    for (size_t i = 0; i < view->n_nodes; i++) {
        view->nodes[i].node = mesh_conf_node(conf, (mesh_peer)i);
        read_node(&view->nodes[i], texts[i], sum);
        if (view->nodes[i].node->role == MESH_STORE && view->nodes[i].node->shard >= view->n_shards) {
            view->n_shards = view->nodes[i].node->shard + 1;
        }
    }
    view->shards = mesh_alloc(view->n_shards * sizeof *view->shards + 1);
    for (size_t i = 0; i < view->n_shards; i++) {
        find_generation(view, (uint32_t)i, texts);
        find_leader(view, (uint32_t)i);
        if (view->shards[i].leader != MESH_NO_PEER) {
            read_members(view, (uint32_t)i, texts[view->shards[i].leader]);
        }
    }
    mesh_peer source = ring_source(view);
    if (source != MESH_NO_PEER) {
        view->epoch = view->nodes[source].epoch;
        view->level = view->nodes[source].level;
        read_ring(view, texts[source]);
        read_map(view, texts[source]);
    }
    cmd_slowness_init(&view->slowness, conf, texts);
    check_pool(view, texts);
    check_vanished(view, texts);
    check_cluster(view, texts);
    return view;
}

void cmd_view_destroy(cmd_view **view_p)
{
    cmd_view *view = *view_p;
    if (view != NULL) {
        cmd_slowness_fini(&view->slowness);
        free(view->nodes);
        free(view->shards);
        free(view->problems);
        free(view);
        *view_p = NULL;
    }
}

size_t cmd_view_nodes(const cmd_view *view)
{
    return view->n_nodes;
}

const cmd_node_view *cmd_view_node(const cmd_view *view, mesh_peer peer)
{
    return &view->nodes[peer];
}

uint64_t cmd_view_epoch(const cmd_view *view)
{
    return view->epoch;
}

uint64_t cmd_view_level(const cmd_view *view)
{
    return view->level;
}

bool cmd_view_awaits_finalize(const cmd_view *view)
{
    for (size_t i = 0; view->level > 0 && i < view->n_nodes; i++) {
        if (view->nodes[i].supported_level > view->level) {
            return true;
        }
    }
    return false;
}

size_t cmd_view_absent(const cmd_view *view)
{
    return view->n_absent - view->n_vanished;
}

size_t cmd_view_vanished(const cmd_view *view)
{
    return view->n_vanished;
}

const cmd_slowness *cmd_view_slowness(const cmd_view *view)
{
    return &view->slowness;
}

size_t cmd_view_edges_up(const cmd_view *view)
{
    return view->n_edges_up;
}

size_t cmd_view_shards(const cmd_view *view)
{
    return view->n_shards;
}

const cmd_shard_view *cmd_view_shard(const cmd_view *view, uint32_t shard)
{
    /* The slot map names a shard that the config lacks if that shard was added after the config was loaded. */
    static const cmd_shard_view unknown = { .leader = MESH_NO_PEER, .survivor = MESH_NO_PEER };
    return shard < view->n_shards ? &view->shards[shard] : &unknown;
}

cmd_pause_state cmd_view_pause(const cmd_view *view, const cmd_node_view *paused, char text[CMD_PAUSE_TEXT_SIZE])
{
    const mesh_peer leader = cmd_view_shard(view, paused->awaited_shard)->leader;
    if (leader == MESH_NO_PEER) {
        (void)snprintf(text, CMD_PAUSE_TEXT_SIZE, "it has no leader");
        return CMD_PAUSE_NO_LEADER;
    }
    return cmd_pause_describe(view->nodes[leader].reconcile_phase, view->nodes[leader].reconcile_percent, text);
}

size_t cmd_view_problems(const cmd_view *view)
{
    return view->n_problems;
}

size_t cmd_view_serious(const cmd_view *view)
{
    return view->n_serious;
}

const char *cmd_view_problem(const cmd_view *view, size_t i)
{
    return view->problems[i];
}
