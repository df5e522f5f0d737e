/* Adds the users and chats that predate the tenant index to it (store/apply/tenant/tenant_index.h). Runs on the shard
 * leader, which scans the rows in paced steps and logs what it finds, so the followers read nothing. The position is
 * part of each log entry, and a new leader continues from there. */
#ifndef STORE_TENANT_INDEXER_H
#define STORE_TENANT_INDEXER_H

#include "store/apply/model/fsm_state.h"

typedef struct store_tenant_indexer { /* all zeros for a new leader */
    bool is_waiting;                  /* for the last step to be applied */
    mesh_ms next_step;
} store_tenant_indexer;

/* Returns true if a step was due. The caller must then log *fill, which borrows from arena. */
bool store_tenant_indexer_turn(store_tenant_indexer *x, store_fsm *fsm, mesh_time now, mesh_arena *arena,
                               Mesh__TenantIndexFill *fill);
void store_tenant_indexer_applied(store_tenant_indexer *x);
mesh_ms store_tenant_indexer_deadline(const store_tenant_indexer *x, const store_fsm *fsm);

#endif
