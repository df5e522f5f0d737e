/* The tenant table has a row for each tenant with a plan, a suspension or an erased name. Shard 0 owns it. Every
 * router, edge and other shard holds a copy in memory, so no request waits for a row. mesh/msg/tenant_sync.h updates
 * the copies.
 *
 * The rows are hashed into buckets, which are stored and transferred whole. Two tables find their differences by
 * comparing a digest of each bucket. A copy therefore catches up from any state, including one that a restore has
 * undone, and a deleted row leaves no marker. */
#ifndef MESH_TENANT_TABLE_H
#define MESH_TENANT_TABLE_H

#include "mesh/conf/conf.h"
#include "mesh/wire/wire.h"

/* Danger: these three values affect how log entries are applied. */
#define MESH_TENANT_TABLE_BUCKETS 256
#define MESH_TENANT_TABLE_ROWS 100000
#define MESH_TENANT_TABLE_BUCKET_ROWS 1024 /* the buckets of a full table have 391 on average */

#define MESH_TENANT_TABLE_DIFF_ROWS 2048 /* in one TenantDiff */

typedef struct mesh_tenant_row {
    char name[MESH_TENANT_MAX + 1];
    char plan[MESH_TENANT_MAX + 1]; /* empty if the tenant has none */
    bool suspended, erasing, erased;
} mesh_tenant_row;

typedef struct mesh_tenant_table mesh_tenant_table;

mesh_tenant_table *mesh_tenant_table_new(const mesh_hash_key *key); /* key is copied */
void mesh_tenant_table_destroy(mesh_tenant_table **table_p);

/* ---- lookups; `tenant` is a name or a qualified ID ---- */

/* Returns NULL if the tenant has no row. The row is valid until the table changes. */
const mesh_tenant_row *mesh_tenant_table_get(const mesh_tenant_table *table, const char *tenant);
/* Returns true if the tenant's users are locked out: it is suspended, being erased, or erased. */
bool mesh_tenant_table_is_suspended(const mesh_tenant_table *table, const char *tenant);
/* Like mesh_conf_tenant_of, but with the tenant's plan. */
int64_t mesh_tenant_table_policy(const mesh_tenant_table *table, const mesh_conf *conf, const char *tenant,
                                 mesh_tenant_limit limit);

/* ---- changes at shard 0 ---- */

/* Applies a change with a valid name and plan, and sets *bucket_p to the index of the row's bucket. The caller then
 * sets the version. Errors: MESH_FULL if there is no room for a new row. */
mesh_err mesh_tenant_table_set(mesh_tenant_table *table, const Mesh__TenantSet *set, uint32_t *bucket_p);
/* Declares the current rows to be this version. */
void mesh_tenant_table_set_version(mesh_tenant_table *table, uint64_t epoch, uint64_t number);

/* ---- copying; the returned messages belong to `arena` ---- */

const Mesh__TenantVersion *mesh_tenant_table_version(const mesh_tenant_table *table);
uint64_t mesh_tenant_table_digest(const mesh_tenant_table *table); /* of the current rows */
/* Returns false while the table has only some of the buckets of its version. */
bool mesh_tenant_table_is_complete(const mesh_tenant_table *table);
bool mesh_tenant_table_is_newer(const mesh_tenant_table *table, const Mesh__TenantVersion *than);

/* Returns the row of the tenant `name`, or an empty one. */
Mesh__TenantRow *mesh_tenant_table_row(const mesh_tenant_table *table, const char *name, mesh_arena *arena);
Mesh__TenantBucket *mesh_tenant_table_bucket(const mesh_tenant_table *table, uint32_t index, mesh_arena *arena);
Mesh__TenantPull *mesh_tenant_table_pull(const mesh_tenant_table *table, mesh_arena *arena);
/* `pull` must have MESH_TENANT_TABLE_BUCKETS digests. */
Mesh__TenantDiff *mesh_tenant_table_diff(const mesh_tenant_table *table, const Mesh__TenantPull *pull,
                                         mesh_arena *arena);
bool mesh_tenant_table_diff_valid(const Mesh__TenantDiff *diff);

/* Called after a tenant's row was added, changed or removed. */
typedef void mesh_tenant_table_on_change(void *arg, const char *name);
/* Adopts the diff's buckets and version. on_change may be NULL. Errors leave the table unchanged: MESH_MALFORMED;
 * MESH_STALE if the table is newer. */
mesh_err mesh_tenant_table_apply(mesh_tenant_table *table, const Mesh__TenantDiff *diff,
                                 mesh_tenant_table_on_change *on_change, void *arg);

#endif
