/* A leader's part in copying the tenant table (mesh/msg/tenant_sync.h). Shard 0 announces and serves the table. The
 * other shards pull it, and append each diff to their logs. */
#ifndef STORE_CORE_TENANTS_H
#define STORE_CORE_TENANTS_H

#include "store/core/core.h"

/* Returns the ring of shard 0 with the table's version, allocated from core->arena. */
Mesh__Ring *store_core_tenants_ring(store_core *core);
/* At shard 0, sends that ring to the routers if the table no longer has this digest. */
void store_core_tenants_announce_change(store_core *core, uint64_t digest);
/* Handles a router's Ring, TenantPull or TenantDiff. */
void store_core_tenants_message(store_core *core, mesh_peer from, const Mesh__Msg *msg);
/* Call after applying a TenantDiff that this leader has logged. */
void store_core_tenants_applied(store_core *core);

#endif
