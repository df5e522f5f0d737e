/* Per-tenant socket limits and rate limits. */
#include "edge/limit/rate_tenant.h"

#include <stdlib.h>
#include <string.h>

#include "edge/common/metrics.h"
#include "edge/session/core_state.h"
#include "mesh/base/alloc.h"
#include "mesh/base/num.h"
#include "mesh/conf/family_limits.h"
#include "mesh/msg/tenant_table.h"
#include "mesh/os/log.h"
#include "mesh/wire/fault.h"

#define EVICTION_TRIES 8

typedef enum session_kind { OF_USER, OF_KEY, CUTS_OFF, SESSION_KINDS } session_kind;

struct edge_rate_tenant {
    char name[MESH_TENANT_MAX + 1];
    /* The tenant's configured limits. The socket limit counts only the sockets on this edge. */
    int64_t limits[MESH_TENANT_LIMITS];
    size_t sessions, by_kind[SESSION_KINDS];
    edge_token_bucket limit, cut_off_limit;
};

static bool has_several_tenants(const edge_core *core)
{
    const char *tenants = mesh_conf_str(core->conf, "cluster.tenants");
    size_t first = strspn(tenants, " ");
    first += strcspn(tenants + first, " ");
    return tenants[first + strspn(tenants + first, " ")] != '\0' || strchr(tenants, '*') != NULL;
}

/* Returns the number of sockets that the tenant may use on this edge. */
static size_t sockets_of(const edge_core *core, const char *tenant)
{
    int64_t own = mesh_tenant_table_policy(core->tenant_table, core->limits, tenant, MESH_TENANT_SOCKETS);
    if (own != MESH_TENANT_UNSET) {
        return (size_t)own;
    }
    size_t percent = has_several_tenants(core) ? (size_t)mesh_conf_int(core->limits, "edge.tenant_share") : 100;
    if (mesh_conf_in_family(core->conf, tenant)) {
        percent = mesh_min(percent, MESH_FAMILY_SOCKETS_PERCENT);
    }
    return (core->max_sessions * percent + 99) / 100;
}

static void set_limits(const edge_core *core, edge_rate_tenant *t)
{
    const bool in_family = mesh_conf_in_family(core->conf, t->name);
    const mesh_tenant_row *row = mesh_tenant_table_get(core->tenant_table, t->name);
    const char *plan = row != NULL ? row->plan : "";
    if (plan[0] != '\0' && !mesh_conf_has_plan(core->limits, plan)) {
        mesh_log(MESH_WARN, "plan_unknown", "tenant=%s plan=%s", t->name, plan);
    }
    for (unsigned i = 0; i < MESH_TENANT_LIMITS; i++) {
        const mesh_tenant_limit limit = (mesh_tenant_limit)i;
        t->limits[i] = mesh_conf_plan(core->limits, plan, t->name, limit);
        if (t->limits[i] == MESH_TENANT_UNSET) {
            t->limits[i] = in_family ? mesh_family_limits_get(core->limits, t->name, limit)
                                     : mesh_conf_tenant(core->limits, t->name, limit);
        }
    }
    t->limits[MESH_TENANT_SOCKETS] = (int64_t)sockets_of(core, t->name);
}

void edge_rate_tenant_init(edge_core *core)
{
    core->tenants = mesh_table_new(NULL);
    core->idle_tenants = mesh_table_new(NULL);
}

void edge_rate_tenant_set_limits(edge_core *core)
{
    for (edge_rate_tenant *t = mesh_table_first(core->tenants); t != NULL; t = mesh_table_next(core->tenants)) {
        set_limits(core, t);
    }
}

size_t edge_rate_tenant_update(edge_core *core, const char *name)
{
    edge_rate_tenant *t = mesh_table_get(core->tenants, mesh_table_str(name));
    if (t == NULL) {
        return 0;
    }
    set_limits(core, t);
    return t->sessions;
}

void edge_rate_tenant_fini(edge_core *core)
{
    for (edge_rate_tenant *t; (t = mesh_table_first(core->tenants)) != NULL;) {
        mesh_table_remove(core->tenants, mesh_table_str(t->name));
        free(t);
    }
    mesh_table_destroy(&core->tenants);
    mesh_table_destroy(&core->idle_tenants);
}

static int64_t burst(const edge_rate_tenant *t)
{
    return t->limits[MESH_TENANT_RATE] * EDGE_RATE_TENANT_BURST_S;
}

static bool is_full(const edge_rate_tenant *t, edge_token_bucket *bucket, mesh_ms now)
{
    uint32_t ignored;
    return edge_token_bucket_has(bucket, t->limits[MESH_TENANT_RATE], burst(t), burst(t) * EDGE_TOKEN_BUCKET_REQUEST,
                                 now, &ignored);
}

static bool has_refilled(edge_rate_tenant *t, mesh_ms now)
{
    return t->limits[MESH_TENANT_RATE] == 0 || (is_full(t, &t->limit, now) && is_full(t, &t->cut_off_limit, now));
}

/* Returns true if there is room for another tenant. Entries stay until the room is needed, because a tenant that uses
 * only HTTP is idle after each request. */
static bool make_room(edge_core *core, mesh_ms now)
{
    if (mesh_table_size(core->idle_tenants) < EDGE_RATE_TENANT_IDLE_MAX) {
        return true;
    }
    for (unsigned i = 0; i < EVICTION_TRIES; i++) {
        edge_rate_tenant *t = mesh_table_take(core->idle_tenants);
        if (has_refilled(t, now)) {
            free(mesh_table_remove(core->tenants, mesh_table_str(t->name)));
            return true;
        }
        mesh_table_put(core->idle_tenants, mesh_table_str(t->name), t);
    }
    return false;
}

static void name_of(const char *user, char name[MESH_TENANT_MAX + 1])
{
    size_t size = (size_t)(mesh_qid_bare(user) - user - 1);
    memcpy(name, user, size);
    name[size] = '\0';
}

/* Returns the tenant's entry, or NULL if it has none and the table is full. A new entry is idle. */
static edge_rate_tenant *find_or_add(const mesh_turn *turn, edge_core *core, const char *user)
{
    char name[MESH_TENANT_MAX + 1] = "";
    name_of(user, name);
    edge_rate_tenant *t = mesh_table_get(core->tenants, mesh_table_str(name));
    if (t == NULL && make_room(core, turn->now.mono)) {
        t = mesh_alloc(sizeof *t);
        memcpy(t->name, name, sizeof name);
        set_limits(core, t);
        edge_token_bucket_init(&t->limit, burst(t), turn->now.mono);
        t->cut_off_limit = t->limit;
        mesh_table_put(core->tenants, mesh_table_str(t->name), t);
        mesh_table_put(core->idle_tenants, mesh_table_str(t->name), t);
    }
    return t;
}

static session_kind kind_of(const edge_session *s)
{
    if (!s->by_key) {
        return OF_USER;
    }
    return s->cuts_off ? CUTS_OFF : OF_KEY;
}

static bool has_place(const edge_rate_tenant *t, session_kind kind)
{
    const size_t sockets = (size_t)t->limits[MESH_TENANT_SOCKETS];
    if (kind == OF_USER) {
        return t->by_kind[OF_USER] < sockets;
    }
    return t->by_kind[kind] < EDGE_RATE_TENANT_KEY_REQUESTS || t->sessions < sockets;
}

static void reject(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id)
{
    uint32_t after_ms;
    if (s->by_key) {
        after_ms =
            EDGE_RATE_TENANT_KEY_RETRY_MS + (uint32_t)mesh_rand_below(&core->rand, EDGE_RATE_TENANT_KEY_RETRY_MS);
        mesh_stats_add(core->stats, EDGE_METRIC_TENANT_KEY_REQUESTS, 1);
    } else {
        after_ms = 1000 + (uint32_t)mesh_rand_below(&core->rand, EDGE_RATE_TENANT_JITTER_MS);
        mesh_stats_add(core->stats, EDGE_METRIC_TENANT_FULL, 1);
    }
    edge_session_error_after(turn, core, s, id, FAULT_RATE_LIMITED, after_ms);
}

bool edge_rate_tenant_join(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id)
{
    edge_rate_tenant *t = find_or_add(turn, core, s->user);
    if (t == NULL || !has_place(t, kind_of(s))) {
        reject(turn, core, s, id);
        return false;
    }
    t->by_kind[kind_of(s)]++;
    if (t->sessions++ == 0) {
        mesh_table_remove(core->idle_tenants, mesh_table_str(t->name));
    }
    s->tenant = t;
    return true;
}

void edge_rate_tenant_leave(edge_core *core, edge_session *s)
{
    edge_rate_tenant *t = s->tenant;
    s->tenant = NULL;
    if (t == NULL) {
        return;
    }
    t->by_kind[kind_of(s)]--;
    if (--t->sessions == 0) {
        mesh_table_put(core->idle_tenants, mesh_table_str(t->name), t);
    }
}

static bool has_rate(const edge_session *s)
{
    return s->tenant != NULL && s->tenant->limits[MESH_TENANT_RATE] > 0;
}

static edge_token_bucket *bucket_of(const edge_session *s)
{
    return s->cuts_off ? &s->tenant->cut_off_limit : &s->tenant->limit;
}

bool edge_rate_tenant_has(const mesh_turn *turn, const edge_core *core, const edge_session *s, int64_t cost,
                          uint32_t *after_ms)
{
    if (!has_rate(s) || edge_token_bucket_has(bucket_of(s), s->tenant->limits[MESH_TENANT_RATE], burst(s->tenant), cost,
                                              turn->now.mono, after_ms)) {
        return true;
    }
    mesh_stats_add(core->stats, EDGE_METRIC_TENANT_RATE, 1);
    return false;
}

bool edge_rate_tenant_has_spare(const mesh_turn *turn, const edge_session *s)
{
    uint32_t ignored;
    return !has_rate(s) ||
           edge_token_bucket_has(bucket_of(s), s->tenant->limits[MESH_TENANT_RATE], burst(s->tenant),
                                 burst(s->tenant) * EDGE_TOKEN_BUCKET_REQUEST / 2, turn->now.mono, &ignored);
}

void edge_rate_tenant_charge(const edge_session *s, int64_t cost)
{
    if (has_rate(s)) {
        edge_token_bucket_charge(bucket_of(s), burst(s->tenant), cost);
    }
}

uint64_t edge_rate_tenant_limit(const edge_session *s, mesh_tenant_limit limit)
{
    return s->tenant != NULL ? (uint64_t)s->tenant->limits[limit] : 0;
}

size_t edge_rate_tenant_transfers(const edge_core *core, const char *user)
{
    char name[MESH_TENANT_MAX + 1];
    if (!mesh_conf_in_family(core->conf, user)) {
        return SIZE_MAX;
    }
    name_of(user, name);
    return sockets_of(core, name);
}
