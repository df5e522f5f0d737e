/* Tracks how long the edge has lacked the routers that it needs. */
#include "edge/core/health.h"

#include <stdlib.h>

#include "edge/common/metrics.h"
#include "edge/handler/discovery.h"
#include "edge/session/core_state.h"
#include "mesh/base/alloc.h"
#include "mesh/base/num.h"
#include "mesh/os/log.h"

typedef struct router_health {
    bool no_lease, no_shard;
    mesh_ms missing_due; /* see has_lasted */
} router_health;

struct edge_health {
    mesh_ms check_at;
    mesh_ms isolated_due;
    router_health routers[]; /* by peer */
};

typedef struct census {
    size_t edges, routers, routers_up, in_ring, in_ring_up;
    bool lease, shard; /* a router that is up has a lease, or reaches a shard */
} census;

void edge_health_init(edge_core *core)
{
    core->health = mesh_alloc(sizeof *core->health + mesh_conf_capacity(core->conf) * sizeof(router_health));
}

void edge_health_fini(edge_core *core)
{
    free(core->health);
}

void edge_health_changed(edge_core *core)
{
    core->health->check_at = 0;
}

void edge_health_router(edge_core *core, mesh_peer router, const Mesh__RouterState *state)
{
    core->health->routers[router] =
        (router_health){ .no_lease = state != NULL && state->no_lease, .no_shard = state != NULL && state->no_shard };
    edge_health_changed(core);
}

static census count_nodes(const edge_core *core)
{
    census c = { 0 };
    for (size_t i = 0; i < mesh_conf_nodes(core->conf); i++) {
        mesh_role role = mesh_conf_node(core->conf, (mesh_peer)i)->role;
        bool in_ring = mesh_ring_has(core->ring, (mesh_peer)i);
        c.edges += role == MESH_EDGE;
        c.routers += role == MESH_ROUTER;
        c.in_ring += in_ring;
        if (core->up[i]) {
            c.routers_up++;
            c.in_ring_up += in_ring;
            c.lease = c.lease || !core->health->routers[i].no_lease;
            c.shard = c.shard || !core->health->routers[i].no_shard;
        }
    }
    return c;
}

/* Returns true if `fault` has been true for `ms`. *due_p holds the time at which that happens, or 0. Schedules a
 * check for that time. */
static bool has_lasted(struct edge_health *health, bool fault, mesh_ms ms, mesh_ms now, mesh_ms *due_p)
{
    *due_p = !fault ? 0 : *due_p != 0 ? *due_p : now + ms;
    if (*due_p > now) {
        health->check_at = mesh_earlier(health->check_at, *due_p);
    }
    return fault && now >= *due_p;
}

static bool is_cut_off(edge_core *core, const census *c, mesh_ms now)
{
    struct edge_health *health = core->health;
    mesh_ms wait = mesh_conf_int(core->conf, "store.lease_ms") + EDGE_HEALTH_GRACE_MS;
    bool isolated = !c->lease && c->routers_up < c->routers && (!c->shard || 2 * c->in_ring_up < c->in_ring);
    /* A router that reports the loss of its lease has already waited for store.lease_ms. */
    bool lasting =
        has_lasted(health, isolated, c->routers_up > 0 ? EDGE_HEALTH_GRACE_MS : wait, now, &health->isolated_due);
    bool any = isolated;
    for (size_t i = 0; i < mesh_conf_nodes(core->conf); i++) {
        /* Without a lease, the ring may be outdated, and the router may be down for every edge. */
        bool missing = c->lease && !core->up[i] && mesh_ring_has(core->ring, (mesh_peer)i);
        lasting = has_lasted(health, missing, wait, now, &health->routers[i].missing_due) || lasting;
        any = any || missing;
    }
    return core->cut_off ? any : lasting;
}

static void check(const mesh_turn *turn, edge_core *core)
{
    core->health->check_at = MESH_NEVER;
    census c = count_nodes(core);
    bool cut_off = is_cut_off(core, &c, turn->now.mono);
    if (cut_off && !core->cut_off) {
        mesh_log(MESH_WARN, "edge_cut_off", "ring_routers=%zu reached=%zu", c.in_ring, c.in_ring_up);
    }
    if (cut_off != core->cut_off) {
        edge_discovery_soon(core, turn->now);
    }
    core->cut_off = cut_off;
    core->sends_away = cut_off && c.edges > 1;
    mesh_stats_set(core->stats, EDGE_METRIC_CUT_OFF, cut_off);
    for (edge_session *s = TAILQ_FIRST(&core->all); s != NULL && core->sends_away; s = TAILQ_NEXT(s, all)) {
        if (s->state != EDGE_SINGLE_REQUEST) {
            edge_session_close(turn, core, s, EDGE_CLOSE_UNAVAILABLE);
        }
    }
}

mesh_ms edge_health_turn(const mesh_turn *turn, edge_core *core)
{
    if (turn->now.mono >= core->health->check_at) {
        check(turn, core);
    }
    /* An edge without a ring is already unhealthy, so it needs the timer only to close sessions. */
    return mesh_ring_epoch(core->ring) == 0 && TAILQ_EMPTY(&core->all) ? MESH_NEVER : core->health->check_at;
}
