/* Reads and changes a tenant's plan and suspension at shard 0. */
#ifndef CMD_TENANT_ROW_H
#define CMD_TENANT_ROW_H

#include "command/operator/user.h"
#include "mesh/msg/tenant_table.h"

mesh_fault cmd_tenant_row_get(cmd_user *u, const char *tenant, mesh_tenant_row *row);
/* Sets *row to the result. Returns FAULT_INVALID if the tenant table is full. */
mesh_fault cmd_tenant_row_set(cmd_user *u, Mesh__TenantSet *set, mesh_tenant_row *row);

#endif
