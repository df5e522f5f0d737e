/* Stores the tenant table (mesh/msg/tenant_table.h) as one row per bucket and one for the version. Shard 0 applies
 * TenantSet. The other shards apply the diffs that their leaders pull (store/core/core_tenants.h), so a new leader
 * already has the table, and a log entry may depend on a suspension. It may not depend on a plan's policies, which come
 * from the config. */
#ifndef STORE_TENANT_ROWS_H
#define STORE_TENANT_ROWS_H

#include "mesh/msg/tenant_table.h"
#include "store/apply/model/fsm_state.h"

/* Fills an empty table. Errors: MESH_CORRUPT, or that of the database. */
mesh_err store_tenant_rows_load(store_kv *kv, mesh_tenant_table *table);

/* `qid` is a user or a chat of the tenant. */
bool store_tenant_rows_is_suspended(const store_fsm *fsm, const char *qid);
bool store_tenant_rows_is_erasing(const store_fsm *fsm, const char *qid);
int64_t store_tenant_rows_policy(const store_fsm *fsm, const char *qid, mesh_tenant_limit policy);

bool store_tenant_rows_validate_get(const Mesh__Msg *msg);
bool store_tenant_rows_validate_set(const Mesh__Msg *msg);
bool store_tenant_rows_validate_diff(const Mesh__Msg *msg);
store_fsm_reader store_tenant_rows_get;
store_fsm_handler store_tenant_rows_set;
store_fsm_handler store_tenant_rows_apply_diff;

#endif
