/* Counts how much of a shared limit each tenant uses, so that the tenant that has filled it is the one that is
 * rejected.
 *
 * It suits work that cannot wait in a mesh_fair_queue. At the limit, the largest tenant's use does not count against a
 * tenant that uses less than half as much. The total can therefore reach twice the limit, but only until the largest
 * tenant's work ends, because that tenant gets nothing meanwhile. A tenant that is alone has exactly the limit.
 *
 * A tenant is identified by mesh_suspects_tenant. An instance counts either current or recent use, not both. */
#ifndef MESH_TENANT_USAGE_H
#define MESH_TENANT_USAGE_H

#include "mesh/fairness/suspects.h"

#define MESH_TENANT_USAGE_RECENT 256 /* the number of uses that count as recent */

typedef struct mesh_tenant_usage mesh_tenant_usage;

mesh_tenant_usage *mesh_tenant_usage_new(void);
void mesh_tenant_usage_destroy(mesh_tenant_usage **usage_p);

/* ---- current use ---- */

void mesh_tenant_usage_add(mesh_tenant_usage *usage, uint64_t tenant, size_t amount);
void mesh_tenant_usage_remove(mesh_tenant_usage *usage, uint64_t tenant, size_t amount); /* it must have been added */
size_t mesh_tenant_usage_total(const mesh_tenant_usage *usage);
/* Returns true if the tenant uses less than half as much as the largest one, and all but that one are below `limit`. */
bool mesh_tenant_usage_is_exempt(mesh_tenant_usage *usage, uint64_t tenant, size_t limit);
/* Returns true if the total is below `limit`, or the tenant is exempt from it. */
bool mesh_tenant_usage_has_room(mesh_tenant_usage *usage, uint64_t tenant, size_t limit);

/* ---- recent use ---- */

void mesh_tenant_usage_record(mesh_tenant_usage *usage, uint64_t tenant, size_t amount);
/* Returns true if another tenant has over a quarter of the recent use, and over twice as much as this one. */
bool mesh_tenant_usage_is_outweighed(mesh_tenant_usage *usage, uint64_t tenant);

#endif
