/* Formats a cluster view for `parley cluster status`, as text or as JSON. */
#include <inttypes.h>
#include <math.h>
#include <stdio.h>
#include <string.h>

#include "command/node/upgrade.h"
#include "command/operator/json.h"
#include "command/operator/view.h"

static bool is_listed(const cmd_node_view *n)
{
    return n->node->role != MESH_OPERATOR && (!n->absent || n->vanished);
}

/* ---- text ---- */

static const char *role_name(cmd_member_role role)
{
    static const char *const names[] = { "no member", "taken out", "standby", "voter" };
    return names[role];
}

static const char *uptime(uint64_t s, char out[32])
{
    if (s >= 86400) {
        snprintf(out, 32, "%" PRIu64 "d %" PRIu64 "h", s / 86400, s / 3600 % 24);
    } else if (s >= 3600) {
        snprintf(out, 32, "%" PRIu64 "h %" PRIu64 "m", s / 3600, s / 60 % 60);
    } else {
        snprintf(out, 32, "%" PRIu64 "m %" PRIu64 "s", s / 60, s % 60);
    }
    return out;
}

/* Returns the node's admin address as HOST:PORT, or "" if it has none. */
static const char *admin(const mesh_node_conf *node, char out[MESH_ADMIN_MAX + 16])
{
    const char *host = node->admin[0] == '\0' || strchr(node->admin, ':') != NULL ? "" : "127.0.0.1:";
    snprintf(out, MESH_ADMIN_MAX + 16, "%s%s", host, node->admin);
    return out;
}

const char *cmd_view_build(const cmd_node_view *n, char out[CMD_VIEW_BUILD_SIZE])
{
    snprintf(out, CMD_VIEW_BUILD_SIZE, "%s%s%s", n->version, n->commit_id[0] != '\0' ? "+" : "", n->commit_id);
    return out;
}

const char *cmd_view_upgrade(const cmd_view *view, char out[CMD_VIEW_UPGRADE_SIZE])
{
    size_t old = 0;
    uint64_t newest = 0;
    if (!cmd_view_awaits_finalize(view)) {
        return NULL;
    }
    if (cmd_view_level(view) < STORE_GROUP_LEVEL_MIN) {
        snprintf(out, CMD_VIEW_UPGRADE_SIZE, "%s", CMD_UPGRADE_UNFINISHED);
        return out;
    }
    for (size_t i = 0; i < cmd_view_nodes(view); i++) {
        uint64_t level = cmd_view_node(view, (mesh_peer)i)->supported_level;
        newest = level > newest ? level : newest;
    }
    for (size_t i = 0; i < cmd_view_nodes(view); i++) {
        const cmd_node_view *n = cmd_view_node(view, (mesh_peer)i);
        old += n->up && n->supported_level < newest;
    }
    if (old > 0) {
        snprintf(out, CMD_VIEW_UPGRADE_SIZE, "partly %s Nodes on the previous release: %zu.", CMD_UPGRADE_PENDING, old);
    } else {
        snprintf(out, CMD_VIEW_UPGRADE_SIZE, "%s", CMD_UPGRADE_PENDING);
    }
    return out;
}

static void text_verdict(const cmd_view *view, mesh_buf *out)
{
    size_t n = cmd_view_problems(view);
    if (n == 0) {
        mesh_buf_puts(out, "green: all nodes are up. Not checked: settings, keys and media; run `parley doctor`.\n");
    } else {
        mesh_buf_printf(out, "red: %zu problem%s\n", n, n == 1 ? "" : "s");
    }
    for (size_t i = 0; i < n; i++) {
        mesh_buf_printf(out, "! %s\n", cmd_view_problem(view, i));
    }
    const cmd_slowness *slowness = cmd_view_slowness(view);
    for (size_t i = 0; i < slowness->n_warnings; i++) {
        mesh_buf_printf(out, "warning: %s\n", slowness->warnings[i]);
    }
    char upgrade[CMD_VIEW_UPGRADE_SIZE];
    if (cmd_view_upgrade(view, upgrade) != NULL) {
        mesh_buf_printf(out, "%s\n", upgrade);
    }
}

static void text_node(const cmd_node_view *n, mesh_buf *out)
{
    char up[32], build[CMD_VIEW_BUILD_SIZE], shard[16] = "-";
    if (n->node->role == MESH_STORE) {
        snprintf(shard, sizeof shard, "%u", n->node->shard);
    }
    mesh_buf_printf(out, "%-12s %-7s %-5s %-5s %-14s %-8s", n->node->name, mesh_role_name(n->node->role), shard,
                    n->up ? "up" : "down", n->up ? cmd_view_build(n, build) : "-",
                    n->up ? uptime(n->uptime_s, up) : "-");
    if (n->up && n->node->role != MESH_PUSH) {
        mesh_buf_printf(out, " epoch %" PRIu64, n->epoch);
        mesh_buf_puts(out, n->in_ring ? ", in the ring" : n->leader ? ", leader" : "");
        mesh_buf_puts(out, n->stands_by && !n->in_ring ? ", standby" : "");
    }
    if (n->node->admin[0] != '\0') {
        char at[MESH_ADMIN_MAX + 16];
        mesh_buf_printf(out, "  http://%s", admin(n->node, at));
    }
    mesh_buf_puts(out, "\n");
}

static void text_shard(const cmd_view *view, uint32_t shard, mesh_buf *out)
{
    const cmd_shard_view *s = cmd_view_shard(view, shard);
    if (s->leader == MESH_NO_PEER) {
        mesh_buf_printf(out, "shard %u: no leader\n", shard);
    } else {
        mesh_buf_printf(out, "shard %u: leader %s, term %" PRIu64 ", %u of %u voters, %" PRIu64 " slots\n", shard,
                        cmd_view_node(view, s->leader)->node->name, s->term, s->voters, s->stores, s->slots);
    }
    for (size_t i = 0; i < cmd_view_nodes(view); i++) {
        const cmd_node_view *n = cmd_view_node(view, (mesh_peer)i);
        if (n->node->role != MESH_STORE || n->node->shard != shard) {
            continue;
        }
        mesh_buf_printf(out, "  %-12s %-9s", n->node->name, s->leader != MESH_NO_PEER ? role_name(n->role) : "-");
        if (n->up) {
            mesh_buf_printf(out, " last %" PRIu64 "  commit %" PRIu64 "  applied %" PRIu64, n->last, n->commit,
                            n->applied);
        } else {
            mesh_buf_puts(out, " down");
        }
        if (n->outdated) {
            mesh_buf_printf(out, "  outdated generation %" PRIu64, n->generation);
        } else if (n->role == CMD_VOTER || n->role == CMD_STANDBY) {
            mesh_buf_printf(out, "  lag %" PRIu64, n->lag);
        }
        mesh_buf_puts(out, "\n");
    }
}

static void text_links(const cmd_view *view, mesh_buf *out)
{
    const cmd_slowness *slowness = cmd_view_slowness(view);
    for (size_t i = 0; i < slowness->n_links; i++) {
        const cmd_slowness_link *link = &slowness->links[i];
        if (i == 0 || link[-1].from != link->from) {
            mesh_buf_printf(out, "round trips from %s: ", cmd_view_node(view, link->from)->node->name);
        }
        const bool is_last = i + 1 == slowness->n_links || link[1].from != link->from;
        mesh_buf_printf(out, "%s %.1f ms%s", cmd_view_node(view, link->to)->node->name, link->round_trip_ms,
                        is_last ? "\n" : ", ");
    }
}

static void text_logins(const cmd_view *view, mesh_buf *out)
{
    for (size_t i = 0; i < cmd_view_nodes(view); i++) {
        const cmd_node_view *n = cmd_view_node(view, (mesh_peer)i);
        if (n->waiting_logins > 0) {
            mesh_buf_printf(out, "logins: %" PRIu64 " waiting at %s, the oldest for %" PRIu64 " s\n", n->waiting_logins,
                            n->node->name, n->login_wait_s);
        }
    }
}

void cmd_view_text(const cmd_view *view, mesh_buf *out)
{
    text_verdict(view, out);
    mesh_buf_printf(out, "%-12s %-7s %-5s %-5s %-14s %-8s\n", "NODE", "ROLE", "SHARD", "STATE", "VERSION", "UPTIME");
    for (size_t i = 0; i < cmd_view_nodes(view); i++) {
        const cmd_node_view *n = cmd_view_node(view, (mesh_peer)i);
        if (is_listed(n)) {
            text_node(n, out);
        }
    }
    text_logins(view, out);
    if (cmd_view_absent(view) > 0) {
        mesh_buf_printf(out, "edge pool: %zu absent\n", cmd_view_absent(view));
    }
    for (size_t i = 0; i < cmd_view_shards(view); i++) {
        text_shard(view, (uint32_t)i, out);
    }
    text_links(view, out);
    mesh_buf_printf(out, "ring: epoch %" PRIu64 "\n", cmd_view_epoch(view));
    /* If the cluster is healthy, print "green" as the last line, because scripts check that line. */
    mesh_buf_puts(out, cmd_view_problems(view) == 0 ? "green\n" : "");
}

/* ---- JSON ---- */

/* Returns NULL if no login waits at this node. */
static json_t *logins_to_json(const cmd_node_view *n)
{
    if (n->waiting_logins == 0) {
        return NULL;
    }
    return json_pack("{sI sI}", "waiting", (json_int_t)n->waiting_logins, "oldest_s", (json_int_t)n->login_wait_s);
}

static json_t *node_to_json(const cmd_node_view *n)
{
    char at[MESH_ADMIN_MAX + 16];
    json_t *live = n->node->role == MESH_ROUTER ? json_boolean(n->in_ring) : NULL;
    json_t *standby = n->stands_by && !n->in_ring ? json_true() : NULL;
    json_t *region = n->node->region[0] != '\0' ? cmd_json_string(n->node->region) : NULL;
    json_t *address = n->node->admin[0] != '\0' ? cmd_json_string(admin(n->node, at)) : NULL;
    return json_pack("{ss ss sb so sI sI sI so so* so* so* so* so*}", "name", n->node->name, "role",
                     mesh_role_name(n->node->role), "up", n->up, "version", cmd_json_string(n->version), "uptime_s",
                     (json_int_t)n->uptime_s, "started_ms", (json_int_t)n->started_ms, "epoch", (json_int_t)n->epoch,
                     "commit", cmd_json_string(n->commit_id), "live", live, "admin", address, "logins",
                     logins_to_json(n), "standby", standby, "region", region);
}

static json_t *shard_to_json(const cmd_view *view, uint32_t shard)
{
    const cmd_shard_view *s = cmd_view_shard(view, shard);
    const char *leader = s->leader != MESH_NO_PEER ? cmd_view_node(view, s->leader)->node->name : "";
    json_t *members = json_array();
    for (size_t i = 0; i < cmd_view_nodes(view); i++) {
        const cmd_node_view *n = cmd_view_node(view, (mesh_peer)i);
        if (n->node->role == MESH_STORE && n->node->shard == shard) {
            json_t *member =
                json_pack("{ss ss sI sI sI sI sI sb}", "node", n->node->name, "role", role_name(n->role), "last",
                          (json_int_t)n->last, "commit", (json_int_t)n->commit, "applied", (json_int_t)n->applied,
                          "lag", (json_int_t)n->lag, "generation", (json_int_t)n->generation, "outdated", n->outdated);
            json_array_append_new(members, member);
        }
    }
    return json_pack("{si ss sI si si sI sI so}", "shard", (int)shard, "leader", leader, "term", (json_int_t)s->term,
                     "stores", (int)s->stores, "voters", (int)s->voters, "slots", (json_int_t)s->slots, "generation",
                     (json_int_t)s->generation, "members", members);
}

static json_t *links_to_json(const cmd_view *view)
{
    const cmd_slowness *slowness = cmd_view_slowness(view);
    json_t *links = json_array();
    for (size_t i = 0; i < slowness->n_links; i++) {
        const cmd_slowness_link *link = &slowness->links[i];
        json_array_append_new(links, json_pack("{ss ss sI}", "from", cmd_view_node(view, link->from)->node->name, "to",
                                               cmd_view_node(view, link->to)->node->name, "round_trip_us",
                                               (json_int_t)llround(link->round_trip_ms * 1000)));
    }
    return links;
}

static json_t *warnings_to_json(const cmd_slowness *slowness)
{
    json_t *warnings = json_array();
    for (size_t i = 0; i < slowness->n_warnings; i++) {
        json_array_append_new(warnings, cmd_json_string(slowness->warnings[i]));
    }
    return warnings;
}

void cmd_view_json(const cmd_view *view, mesh_buf *out)
{
    json_t *nodes = json_array(), *shards = json_array(), *problems = json_array();
    for (size_t i = 0; i < cmd_view_nodes(view); i++) {
        const cmd_node_view *n = cmd_view_node(view, (mesh_peer)i);
        if (is_listed(n)) {
            json_array_append_new(nodes, node_to_json(n));
        }
    }
    for (size_t i = 0; i < cmd_view_shards(view); i++) {
        json_array_append_new(shards, shard_to_json(view, (uint32_t)i));
    }
    for (size_t i = 0; i < cmd_view_problems(view); i++) {
        json_array_append_new(problems, cmd_json_string(cmd_view_problem(view, i)));
    }
    json_t *root =
        json_pack("{sb sI so so sI sb so so so}", "green", cmd_view_problems(view) == 0, "epoch",
                  (json_int_t)cmd_view_epoch(view), "nodes", nodes, "shards", shards, "level",
                  (json_int_t)cmd_view_level(view), "awaits_finalize", cmd_view_awaits_finalize(view), "links",
                  links_to_json(view), "warnings", warnings_to_json(cmd_view_slowness(view)), "problems", problems);
    cmd_json_put(&root, out);
}
