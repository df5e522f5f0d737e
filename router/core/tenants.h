/* The router's copy of the tenant table, which it pulls from shard 0 and serves to the edges and the other shards
 * (mesh/msg/tenant_sync.h). They can therefore restart while shard 0 is down. router/core/lease.c sends and receives
 * the rings that announce it. */
#ifndef ROUTER_TENANTS_H
#define ROUTER_TENANTS_H

#include "router/state/state.h"

struct router_tenants *router_tenants_new(const mesh_conf *conf);
void router_tenants_destroy(struct router_tenants **tenants_p);

/* Handles a ring from shard 0. Returns false if the router must load the table before it adopts the ring. */
bool router_tenants_on_ring(const mesh_turn *turn, router_core *core, mesh_peer from, const Mesh__Ring *ring);
void router_tenants_on_diff(const mesh_turn *turn, router_core *core, mesh_peer from, const Mesh__TenantDiff *diff);
void router_tenants_on_pull(const mesh_turn *turn, router_core *core, mesh_peer from, const Mesh__TenantPull *pull);

/* Returns the router's ring with the version of its table. */
Mesh__Ring *router_tenants_ring(const router_core *core, mesh_arena *arena);
/* Returns true if that ring is due to be sent again, and schedules the next time. */
bool router_tenants_take_announcement(router_core *core, mesh_time now);

#endif
