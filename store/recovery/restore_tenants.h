/* Suspends tenants in the restored shards. Private to store/recovery.
 *
 * Every shard gets the tenant table of shard 0 with the suspensions, so that no leader sends a notification before it
 * has pulled the table. Routers and edges serve nothing until they have it (mesh/msg/tenant_sync.h). */
#ifndef STORE_RESTORE_TENANTS_H
#define STORE_RESTORE_TENANTS_H

#include "store/recovery/restore_rows.h"

/* Call after restore_rows_check. Adds the rows to each shard's `extra`. Errors: MESH_CORRUPT, MESH_IO. */
mesh_err restore_tenants_suspend(restore *r, store_restore_suspension *suspension);

#endif
