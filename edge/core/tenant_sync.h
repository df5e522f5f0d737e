/* Keeps the edge's copy of the tenant table current (mesh/msg/tenant_sync.h), and applies each change to the tenant's
 * limits and sessions. */
#ifndef EDGE_TENANT_SYNC_H
#define EDGE_TENANT_SYNC_H

#include "edge/session/session.h"

void edge_tenant_sync_init(edge_core *core);
void edge_tenant_sync_fini(edge_core *core);

/* Returns false if the edge must load the table before it adopts the ring. The ring is then kept. */
bool edge_tenant_sync_on_ring(const mesh_turn *turn, edge_core *core, mesh_peer from, const Mesh__Ring *ring);
/* Returns the kept ring, allocated from turn->arena, if the diff has completed the table. Otherwise returns NULL. */
const Mesh__Ring *edge_tenant_sync_on_diff(const mesh_turn *turn, edge_core *core, const Mesh__TenantDiff *diff);

#endif
