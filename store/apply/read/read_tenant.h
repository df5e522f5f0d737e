/* Lists a tenant's bans or reports, for its backend (TenantScan in proto/mesh.proto).
 *
 * Rows are ordered by hash slot and then by ID, so a tenant's rows form one key range in each slot. The pagination
 * cursor in a response never reveals an ID that belongs to another tenant. */
#ifndef STORE_READ_TENANT_H
#define STORE_READ_TENANT_H

#include "store/apply/model/fsm_state.h"

#define STORE_READ_TENANT_STEPS 2000         /* rows and slots visited per request */
#define STORE_READ_TENANT_BYTES (32u * 1024) /* a page ends when its rows reach this size */

bool store_read_tenant_validate(const Mesh__Msg *msg);
store_fsm_reader store_read_tenant;

#endif
