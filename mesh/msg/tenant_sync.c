/* Announces, pulls and serves the tenant table. */
#include "mesh/msg/tenant_sync.h"

Mesh__Ring *mesh_tenant_sync_announce(const mesh_tenant_table *table, const mesh_ring *own, mesh_arena *arena)
{
    Mesh__Ring *ring = mesh_ring_message(own, arena);
    const Mesh__TenantVersion *version = mesh_tenant_table_version(table);
    if (version->number != 0 || version->epoch != ring->epoch) {
        ring->tenants = mesh_arena_alloc(arena, sizeof *ring->tenants);
        *ring->tenants = *version;
    }
    return ring;
}

static Mesh__TenantVersion announced(const Mesh__Ring *ring)
{
    Mesh__TenantVersion empty = MESH__TENANT_VERSION__INIT;
    empty.epoch = ring->epoch;
    return ring->tenants != NULL ? *ring->tenants : empty;
}

mesh_err mesh_tenant_sync_serve(const mesh_turn *turn, const mesh_tenant_table *table, const mesh_ring *own,
                                mesh_peer from, const Mesh__TenantPull *pull)
{
    if (pull->n_digests != MESH_TENANT_TABLE_BUCKETS) {
        return MESH_MALFORMED;
    }
    if (mesh_ring_epoch(own) > 0 && mesh_tenant_table_is_complete(table)) {
        MESH_MSG(msg, TENANT_DIFF, tenant_diff, mesh_tenant_table_diff(table, pull, turn->arena));
        msg.epoch = mesh_ring_epoch(own);
        mesh_out_put(turn->out, from, &msg);
    }
    return MESH_OK;
}

static void send_pull(const mesh_turn *turn, mesh_tenant_sync *sync, const mesh_tenant_table *table,
                      const mesh_ring *own)
{
    sync->retry_at = turn->now.mono + MESH_TENANT_SYNC_RETRY_MS;
    sync->again = false;
    sync->digest = mesh_tenant_table_digest(table);
    MESH_MSG(msg, TENANT_PULL, tenant_pull, mesh_tenant_table_pull(table, turn->arena));
    msg.epoch = mesh_ring_epoch(own);
    mesh_out_put(turn->out, sync->source, &msg);
}

static bool may_follow(const mesh_tenant_table *table, const mesh_ring *own, const Mesh__TenantVersion *version)
{
    return !mesh_tenant_table_is_newer(table, version) && !mesh_ring_is_epoch_jump(own, version->epoch);
}

void mesh_tenant_sync_on_ring(const mesh_turn *turn, mesh_tenant_sync *sync, const mesh_tenant_table *table,
                              const mesh_ring *own, mesh_peer from, const Mesh__Ring *ring)
{
    const Mesh__TenantVersion version = announced(ring);
    if (!may_follow(table, own, &version) || version.digest == mesh_tenant_table_digest(table)) {
        return;
    }
    sync->source = from;
    if (turn->now.mono < sync->retry_at) {
        sync->again = true;
    } else {
        send_pull(turn, sync, table, own);
    }
}

void mesh_tenant_sync_confirm(mesh_tenant_table *table, const mesh_ring *own, const Mesh__Ring *ring)
{
    const Mesh__TenantVersion version = announced(ring);
    if (may_follow(table, own, &version) && version.digest == mesh_tenant_table_digest(table)) {
        mesh_tenant_table_set_version(table, version.epoch, version.number);
    }
}

bool mesh_tenant_sync_is_loading(const mesh_tenant_table *table, const mesh_ring *own, const Mesh__Ring *ring)
{
    const bool has_table = mesh_tenant_table_version(table)->epoch > 0 && mesh_tenant_table_is_complete(table);
    return mesh_ring_epoch(own) == 0 && ring->tenants != NULL && !has_table;
}

mesh_err mesh_tenant_sync_check(const mesh_tenant_sync *sync, const mesh_tenant_table *table, const mesh_ring *own,
                                const Mesh__TenantDiff *diff)
{
    if (!mesh_tenant_table_diff_valid(diff) || mesh_ring_is_epoch_jump(own, diff->version->epoch)) {
        return MESH_MALFORMED;
    }
    return sync->retry_at == 0 || mesh_tenant_table_is_newer(table, diff->version) ? MESH_STALE : MESH_OK;
}

void mesh_tenant_sync_on_applied(const mesh_turn *turn, mesh_tenant_sync *sync, const mesh_tenant_table *table,
                                 const mesh_ring *own)
{
    sync->retry_at = 0;
    /* Without progress, wait for an announcement, so that a faulty peer causes no loop. */
    const bool has_changed = mesh_tenant_table_digest(table) != sync->digest;
    if (sync->again || (has_changed && !mesh_tenant_table_is_complete(table))) {
        send_pull(turn, sync, table, own);
    }
}
