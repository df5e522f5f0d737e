/* Load shedding. For each shard, counts the requests in flight and the responses received. Responses are counted in
 * windows of EDGE_LOAD_SHED_MS, and the counts of the current and the previous window are kept. */
#include "edge/limit/load_shed.h"

#include <stdlib.h>

#include "mesh/base/alloc.h"
#include "mesh/base/num.h"
#include "mesh/fairness/tenant_usage.h"

typedef struct shard {
    mesh_tenant_usage *open; /* the requests in flight */
    size_t served;           /* responses in the current window, which began at `since` */
    /* Number of responses in the previous window, smoothed so that the value falls by at most half per window. That
     * smoothing keeps a brief pause, such as a leader failover, from making the shard look slow. */
    size_t served_before;
    mesh_ms since;
    /* Time of the shard's last response. A request sent while no other is in flight also sets this time, so that an
     * idle period does not count as a slow response. */
    mesh_ms heard_at;
    bool slow; /* the last response took longer than EDGE_LOAD_SHED_SLOW */
    mesh_ms distance_ms;
    mesh_ms loaded_until;
    mesh_ms crowded_until; /* no login is admitted before this time */
} shard;

struct edge_load_shed {
    size_t n;
    size_t minimum; /* lower bound of each shard's limit */
    shard shards[];
};

edge_load_shed *edge_load_shed_new(size_t shards)
{
    size_t n = mesh_max(shards, 1);
    edge_load_shed *shed = mesh_alloc(sizeof *shed + n * sizeof *shed->shards);
    shed->n = n;
    shed->minimum = EDGE_LOAD_SHED_MIN;
    for (size_t i = 0; i < n; i++) {
        shed->shards[i].open = mesh_tenant_usage_new();
    }
    return shed;
}

void edge_load_shed_destroy(edge_load_shed **shed_p)
{
    for (size_t i = 0; *shed_p != NULL && i < (*shed_p)->n; i++) {
        mesh_tenant_usage_destroy(&(*shed_p)->shards[i].open);
    }
    free(*shed_p);
    *shed_p = NULL;
}

void edge_load_shed_count_edges(edge_load_shed *shed, const mesh_conf *conf)
{
    size_t edges = 0;
    for (size_t i = 0; i < mesh_conf_nodes(conf); i++) {
        edges += mesh_conf_node(conf, (mesh_peer)i)->role == MESH_EDGE;
    }
    size_t share = EDGE_LOAD_SHED_MIN_TOTAL / mesh_max(edges, 1);
    shed->minimum = mesh_max(mesh_min(share, EDGE_LOAD_SHED_MIN), 1);
}

/* Returns the state of a shard. A shard number beyond the configured range maps to the last shard. */
static shard *find(edge_load_shed *shed, uint32_t number)
{
    return &shed->shards[mesh_min(number, shed->n - 1)];
}

static shard *get(edge_load_shed *shed, uint32_t number, mesh_ms now)
{
    shard *s = find(shed, number);
    mesh_ms passed = (now - s->since) / EDGE_LOAD_SHED_MS;
    if (passed > 0) {
        s->served_before = mesh_max(s->served, s->served_before / 2) >> mesh_earlier(passed - 1, 31);
        s->served = 0;
        s->since = now;
    }
    return s;
}

static size_t limit_of(const edge_load_shed *shed, const shard *s)
{
    const size_t queued = mesh_max(mesh_max(s->served, s->served_before), shed->minimum);
    return queued + queued * (size_t)s->distance_ms / EDGE_LOAD_SHED_MS;
}

/* Returns true if the shard is slow, and 1/`parts` of its limit is in use. */
static bool is_full(edge_load_shed *shed, uint32_t number, size_t parts, mesh_ms now)
{
    const shard *s = get(shed, number, now);
    return edge_load_shed_is_slow(shed, number, now) && parts * mesh_tenant_usage_total(s->open) >= limit_of(shed, s);
}

static bool is_exempt(edge_load_shed *shed, uint32_t number, uint64_t tenant, size_t parts)
{
    const shard *s = find(shed, number);
    return mesh_tenant_usage_is_exempt(s->open, tenant, (limit_of(shed, s) + parts - 1) / parts);
}

bool edge_load_shed_open(edge_load_shed *shed, uint32_t number, uint64_t tenant, bool is_list, mesh_ms now)
{
    const size_t parts = is_list ? 2 : 1;
    if (is_full(shed, number, parts, now) && !is_exempt(shed, number, tenant, parts)) {
        find(shed, number)->crowded_until = now + EDGE_LOAD_SHED_MS;
        return false;
    }
    edge_load_shed_add(shed, number, tenant, now);
    return true;
}

bool edge_load_shed_admits_login(edge_load_shed *shed, uint32_t number, uint64_t tenant, mesh_ms now)
{
    const bool is_crowded = now < find(shed, number)->crowded_until || is_full(shed, number, 2, now);
    return !is_crowded || is_exempt(shed, number, tenant, 2);
}

size_t edge_load_shed_reserved(edge_load_shed *shed, uint32_t number)
{
    return mesh_max(limit_of(shed, find(shed, number)) / EDGE_LOAD_SHED_LOGIN_SHARE, 1);
}

bool edge_load_shed_is_slow(edge_load_shed *shed, uint32_t number, mesh_ms now)
{
    const shard *s = find(shed, number);
    return mesh_tenant_usage_total(s->open) > 0 &&
           (s->slow || now - s->heard_at > EDGE_LOAD_SHED_SLOW + s->distance_ms);
}

void edge_load_shed_add(edge_load_shed *shed, uint32_t number, uint64_t tenant, mesh_ms now)
{
    shard *s = get(shed, number, now);
    if (mesh_tenant_usage_total(s->open) == 0) {
        s->heard_at = now;
    }
    mesh_tenant_usage_add(s->open, tenant, 1);
}

void edge_load_shed_set_distance(edge_load_shed *shed, uint32_t number, mesh_ms distance_ms)
{
    find(shed, number)->distance_ms = distance_ms;
}

void edge_load_shed_served(edge_load_shed *shed, uint32_t number, mesh_ms asked, mesh_ms now)
{
    shard *s = get(shed, number, now);
    s->served++;
    s->heard_at = now;
    const mesh_ms waited_ms = now - asked - s->distance_ms;
    s->slow = waited_ms > EDGE_LOAD_SHED_SLOW;
    s->loaded_until = waited_ms > EDGE_LOAD_SHED_LOADED ? now + EDGE_LOAD_SHED_MS : s->loaded_until;
}

bool edge_load_shed_is_loaded(edge_load_shed *shed, uint32_t number, mesh_ms now)
{
    return now < find(shed, number)->loaded_until;
}

void edge_load_shed_close(edge_load_shed *shed, uint32_t number, uint64_t tenant)
{
    mesh_tenant_usage_remove(find(shed, number)->open, tenant, 1);
}
