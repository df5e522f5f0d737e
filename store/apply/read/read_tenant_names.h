/* Lists the tenants in this shard's tenant index, for the console (TenantNames in proto/mesh.proto). */
#ifndef STORE_READ_TENANT_NAMES_H
#define STORE_READ_TENANT_NAMES_H

#include "store/apply/model/fsm_state.h"

#define STORE_READ_TENANT_NAMES_ROWS 2000 /* index rows per request */

/* Builds the prefix of the rows that a request reads, and the key at which it starts. */
void store_read_tenant_names_range(const Mesh__TenantNames *request, store_key *prefix, store_key *from);
bool store_read_tenant_names_validate(const Mesh__Msg *msg);
store_fsm_reader store_read_tenant_names;

#endif
