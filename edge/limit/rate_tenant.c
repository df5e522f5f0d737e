/* Per-tenant socket limits and rate limits. */
#include "edge/limit/rate_tenant.h"

#include <stdlib.h>
#include <string.h>

#include "edge/common/metrics.h"
#include "edge/session/core_state.h"
#include "mesh/alloc.h"
#include "mesh/fault.h"

struct edge_rate_tenant {
    char name[MESH_TENANT_MAX + 1];
    /* The tenant's configured limits. The socket limit counts only the sockets on this edge. */
    int64_t limits[MESH_TENANT_LIMITS];
    size_t sessions;
    edge_token_bucket limit;
};

/* Returns the default number of sockets that one tenant may use on this edge. It applies to tenants with no socket
 * limit of their own. */
static size_t share(const edge_core *core)
{
    const char *tenants = mesh_conf_str(core->conf, "cluster.tenants");
    size_t first = strspn(tenants, " ");
    first += strcspn(tenants + first, " ");
    bool several = tenants[first + strspn(tenants + first, " ")] != '\0';
    size_t percent = several ? (size_t)mesh_conf_int(core->limits, "edge.tenant_share") : 100;
    return (core->max_sessions * percent + 99) / 100;
}

static void set_limits(const edge_core *core, edge_rate_tenant *t)
{
    for (unsigned i = 0; i < MESH_TENANT_LIMITS; i++) {
        t->limits[i] = mesh_conf_tenant(core->limits, t->name, (mesh_tenant_limit)i);
    }
    if (t->limits[MESH_TENANT_SOCKETS] == MESH_TENANT_UNSET) {
        t->limits[MESH_TENANT_SOCKETS] = (int64_t)share(core);
    }
}

void edge_rate_tenant_set_limits(edge_core *core)
{
    for (edge_rate_tenant *t = mesh_table_first(core->tenants); t != NULL; t = mesh_table_next(core->tenants)) {
        set_limits(core, t);
    }
}

void edge_rate_tenant_fini(edge_core *core)
{
    for (edge_rate_tenant *t; (t = mesh_table_first(core->tenants)) != NULL;) {
        mesh_table_remove(core->tenants, mesh_table_str(t->name));
        free(t);
    }
    mesh_table_destroy(&core->tenants);
}

static int64_t burst(const edge_rate_tenant *t)
{
    return t->limits[MESH_TENANT_RATE] * EDGE_RATE_TENANT_BURST_S;
}

/* Returns the tenant's entry, creating it if necessary. Entries are never evicted, because only configured tenants have
 * one. */
static edge_rate_tenant *find_or_add(const mesh_turn *turn, edge_core *core, const char *user)
{
    char name[MESH_TENANT_MAX + 1] = "";
    memcpy(name, user, (size_t)(mesh_qid_bare(user) - user - 1));
    edge_rate_tenant *t = mesh_table_get(core->tenants, mesh_table_str(name));
    if (t == NULL) {
        t = mesh_alloc(sizeof *t);
        memcpy(t->name, name, sizeof name);
        set_limits(core, t);
        edge_token_bucket_init(&t->limit, burst(t), turn->now.mono);
        mesh_table_put(core->tenants, mesh_table_str(t->name), t);
    }
    return t;
}

bool edge_rate_tenant_join(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id)
{
    edge_rate_tenant *t = find_or_add(turn, core, s->user);
    if ((int64_t)t->sessions >= t->limits[MESH_TENANT_SOCKETS]) {
        uint32_t after_ms = 1000 + (uint32_t)mesh_rand_below(&core->rand, EDGE_RATE_TENANT_JITTER_MS);
        mesh_stats_add(core->stats, EDGE_METRIC_TENANT_FULL, 1);
        edge_session_error_after(turn, core, s, id, FAULT_RATE_LIMITED, after_ms);
        return false;
    }
    t->sessions++;
    s->tenant = t;
    return true;
}

void edge_rate_tenant_leave(edge_session *s)
{
    if (s->tenant != NULL) {
        s->tenant->sessions--;
        s->tenant = NULL;
    }
}

static bool has_rate(const edge_session *s)
{
    return s->tenant != NULL && s->tenant->limits[MESH_TENANT_RATE] > 0;
}

bool edge_rate_tenant_has(const mesh_turn *turn, const edge_core *core, const edge_session *s, int64_t cost,
                          uint32_t *after_ms)
{
    if (!has_rate(s) || edge_token_bucket_has(&s->tenant->limit, s->tenant->limits[MESH_TENANT_RATE], burst(s->tenant),
                                              cost, turn->now.mono, after_ms)) {
        return true;
    }
    mesh_stats_add(core->stats, EDGE_METRIC_TENANT_RATE, 1);
    return false;
}

void edge_rate_tenant_charge(const edge_session *s, int64_t cost)
{
    if (has_rate(s)) {
        edge_token_bucket_charge(&s->tenant->limit, burst(s->tenant), cost);
    }
}

uint64_t edge_rate_tenant_limit(const edge_session *s, mesh_tenant_limit limit)
{
    return s->tenant != NULL ? (uint64_t)s->tenant->limits[limit] : 0;
}
