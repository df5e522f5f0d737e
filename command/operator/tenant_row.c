/* Sends tenant_get and tenant_set. */
#include "command/operator/tenant_row.h"

#include <stdio.h>

static void on_row(void *arg, const Mesh__Msg *answer)
{
    mesh_tenant_row *row = arg;
    if (answer->body_case == MESH__MSG__BODY_TENANT_ROW) {
        (void)snprintf(row->name, sizeof row->name, "%s", answer->tenant_row->name);
        (void)snprintf(row->plan, sizeof row->plan, "%s", answer->tenant_row->plan);
        row->suspended = answer->tenant_row->suspended;
        row->erasing = answer->tenant_row->erasing;
        row->erased = answer->tenant_row->erased;
    }
}

mesh_fault cmd_tenant_row_get(cmd_user *u, const char *tenant, mesh_tenant_row *row)
{
    Mesh__TenantRow get = MESH__TENANT_ROW__INIT;
    get.name = (char *)(uintptr_t)tenant;
    MESH_MSG(msg, TENANT_GET, tenant_get, &get);
    *row = (mesh_tenant_row){ 0 };
    return cmd_user_request(u, &msg, on_row, row);
}

mesh_fault cmd_tenant_row_set(cmd_user *u, Mesh__TenantSet *set, mesh_tenant_row *row)
{
    MESH_MSG(msg, TENANT_SET, tenant_set, set);
    *row = (mesh_tenant_row){ 0 };
    return cmd_user_request(u, &msg, on_row, row);
}
