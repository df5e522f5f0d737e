/* Pulls the tenant table from the routers. */
#include "edge/core/tenant_sync.h"

#include <stdlib.h>

#include "edge/common/metrics.h"
#include "edge/limit/rate_tenant.h"
#include "edge/limit/suspension.h"
#include "edge/session/core_state.h"
#include "mesh/base/alloc.h"
#include "mesh/msg/tenant_sync.h"

struct edge_tenant_sync {
    mesh_tenant_sync sync;
    mesh_buf first_ring; /* the packed Ring that waits for the table */
};

typedef struct changes {
    edge_core *core;
    bool suspends; /* a tenant that has sessions was suspended */
} changes;

void edge_tenant_sync_init(edge_core *core)
{
    core->tenant_table = mesh_tenant_table_new(mesh_conf_hash_key(core->conf));
    core->tenant_sync = mesh_alloc(sizeof *core->tenant_sync);
}

void edge_tenant_sync_fini(edge_core *core)
{
    mesh_tenant_table_destroy(&core->tenant_table);
    mesh_buf_fini(&core->tenant_sync->first_ring);
    free(core->tenant_sync);
}

bool edge_tenant_sync_on_ring(const mesh_turn *turn, edge_core *core, mesh_peer from, const Mesh__Ring *ring)
{
    struct edge_tenant_sync *t = core->tenant_sync;
    mesh_tenant_sync_confirm(core->tenant_table, core->ring, ring);
    mesh_tenant_sync_on_ring(turn, &t->sync, core->tenant_table, core->ring, from, ring);
    if (!mesh_tenant_sync_is_loading(core->tenant_table, core->ring, ring)) {
        return true;
    }
    mesh_buf_clear(&t->first_ring);
    mesh_wire_pack(ring, &t->first_ring);
    return false;
}

static void on_change(void *arg, const char *name)
{
    changes *c = arg;
    if (edge_rate_tenant_update(c->core, name) > 0 && edge_suspension_covers(c->core, name)) {
        c->suspends = true;
    }
}

const Mesh__Ring *edge_tenant_sync_on_diff(const mesh_turn *turn, edge_core *core, const Mesh__TenantDiff *diff)
{
    struct edge_tenant_sync *t = core->tenant_sync;
    changes c = { .core = core };
    mesh_err err = mesh_tenant_sync_check(&t->sync, core->tenant_table, core->ring, diff);
    if (err == MESH_OK) {
        err = mesh_tenant_table_apply(core->tenant_table, diff, on_change, &c);
    }
    if (err != MESH_OK) {
        mesh_stats_add(core->stats, err == MESH_MALFORMED ? EDGE_METRIC_MESH_MALFORMED : EDGE_METRIC_LATE, 1);
        return NULL;
    }
    if (c.suspends) {
        edge_suspension_close_sessions(turn, core);
    }
    mesh_tenant_sync_on_applied(turn, &t->sync, core->tenant_table, core->ring);
    ProtobufCMessage *ring;
    if (mesh_ring_epoch(core->ring) > 0 || t->first_ring.size == 0 ||
        !mesh_tenant_table_is_complete(core->tenant_table) ||
        mesh_wire_unpack(&mesh__ring__descriptor, mesh_buf_slice(&t->first_ring), turn->arena, &ring) != MESH_OK) {
        return NULL;
    }
    return (const Mesh__Ring *)ring;
}
