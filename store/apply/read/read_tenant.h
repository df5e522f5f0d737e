/* Lists a tenant's bans or reports, for its backend (TenantScan in proto/mesh.proto).
 *
 * Rows are ordered by hash slot and then by ID, so a tenant's rows form one key range in each slot. A request visits
 * only the slots that the tenant index names. The pagination cursor in a response never reveals an ID that belongs to
 * another tenant. */
#ifndef STORE_READ_TENANT_H
#define STORE_READ_TENANT_H

#include "store/apply/model/fsm_state.h"

#define STORE_READ_TENANT_STEPS 2000         /* rows and slots visited per request */
#define STORE_READ_TENANT_BYTES (32u * 1024) /* a page ends when its rows reach this size */

bool store_read_tenant_validate(const Mesh__Msg *msg);
store_fsm_reader store_read_tenant;

/* What a request reads. Shared by the handler and its predictor. */
typedef struct store_tenant_list {
    char table, index_kind;
    mesh_slice tenant; /* the tenant's ID prefix, including the slash */
    mesh_slot first_slot;
    mesh_slice after; /* the position in first_slot */
    size_t limit;
} store_tenant_list;

store_tenant_list store_read_tenant_list(const store_fsm *fsm, const Mesh__Msg *msg); /* borrows from msg */
/* Builds the prefix of the tenant's rows in a slot, and the lowest key that the request reads there. */
void store_read_tenant_range(const store_tenant_list *list, uint32_t slot, store_key *prefix, store_key *from);
/* Decodes a UserBan or a ReportItem. Errors: MESH_NOT_FOUND if the list omits the row; MESH_CORRUPT. */
mesh_err store_read_tenant_item(const store_fsm *fsm, const store_tenant_list *list, mesh_arena *arena,
                                mesh_slice value, void **item_p);

#endif
