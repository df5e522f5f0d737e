/* Keeps the router's copy of the tenant table. */
#include "router/core/tenants.h"

#include "mesh/base/alloc.h"
#include "mesh/msg/tenant_sync.h"

struct router_tenants {
    mesh_tenant_table *table;
    mesh_tenant_sync sync;
    mesh_ms announce_at; /* MESH_NEVER until the cluster has had a row */
};

struct router_tenants *router_tenants_new(const mesh_conf *conf)
{
    struct router_tenants *tenants = mesh_alloc(sizeof *tenants);
    tenants->table = mesh_tenant_table_new(mesh_conf_hash_key(conf));
    tenants->announce_at = MESH_NEVER;
    return tenants;
}

void router_tenants_destroy(struct router_tenants **tenants_p)
{
    mesh_tenant_table_destroy(&(*tenants_p)->table);
    free(*tenants_p);
    *tenants_p = NULL;
}

bool router_tenants_on_ring(const mesh_turn *turn, router_core *core, mesh_peer from, const Mesh__Ring *ring)
{
    struct router_tenants *t = core->tenants;
    if (ring->tenants != NULL) {
        t->announce_at = mesh_earlier(t->announce_at, turn->now.mono + MESH_TENANT_SYNC_ANNOUNCE_MS);
    }
    mesh_tenant_sync_confirm(t->table, core->ring, ring);
    mesh_tenant_sync_on_ring(turn, &t->sync, t->table, core->ring, from, ring);
    return !mesh_tenant_sync_is_loading(t->table, core->ring, ring);
}

void router_tenants_on_diff(const mesh_turn *turn, router_core *core, mesh_peer from, const Mesh__TenantDiff *diff)
{
    struct router_tenants *t = core->tenants;
    const bool from_owner = mesh_conf_node(core->conf, from)->shard == 0;
    mesh_err err = from_owner ? mesh_tenant_sync_check(&t->sync, t->table, core->ring, diff) : MESH_MALFORMED;
    if (err == MESH_OK) {
        err = mesh_tenant_table_apply(t->table, diff, NULL, NULL);
    }
    if (err != MESH_OK) {
        mesh_stats_add(core->stats, err == MESH_MALFORMED ? ROUTER_STAT_MALFORMED : ROUTER_STAT_LATE, 1);
        return;
    }
    mesh_tenant_sync_on_applied(turn, &t->sync, t->table, core->ring);
    t->announce_at = turn->now.mono;
    if (mesh_ring_epoch(core->ring) == 0 && mesh_tenant_table_is_complete(t->table)) {
        core->next_lease = turn->now.mono; /* its response is the ring that had to wait */
    }
}

void router_tenants_on_pull(const mesh_turn *turn, router_core *core, mesh_peer from, const Mesh__TenantPull *pull)
{
    if (mesh_tenant_sync_serve(turn, core->tenants->table, core->ring, from, pull) != MESH_OK) {
        mesh_stats_add(core->stats, ROUTER_STAT_MALFORMED, 1);
    }
}

Mesh__Ring *router_tenants_ring(const router_core *core, mesh_arena *arena)
{
    return mesh_tenant_sync_announce(core->tenants->table, core->ring, arena);
}

bool router_tenants_take_announcement(router_core *core, mesh_time now)
{
    struct router_tenants *t = core->tenants;
    if (now.mono < t->announce_at || !mesh_tenant_table_is_complete(t->table)) {
        return false;
    }
    t->announce_at = now.mono + MESH_TENANT_SYNC_ANNOUNCE_MS;
    return true;
}
