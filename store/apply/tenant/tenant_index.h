/* The tenant index names the slots in which each tenant has users or chats. A tenant's rows form one key range in each
 * slot, so a list reads only those ranges, and not all 4,096 slots.
 *
 * An index row is empty. Its key holds the tenant, a kind and the slot, but no ID. A tenant therefore has at most one
 * row per kind and slot, and an erasure has nothing to remove. Each kind is a key range of its own, so a further kind
 * may append an ID to the slot.
 *
 * The invariant: once fsm->has_tenant_index is set, every row of an indexed table in a slot that this shard serves has
 * its index row. A surplus index row only costs a seek. From store level 14 on:
 * - The first row of a user or chat writes the index row, without reading it. Later writes cost nothing.
 * - A slot's new shard derives the index rows from the rows that arrive, and the old shard deletes them with the rows.
 *   The two shards may therefore differ in their level and in the progress of their index.
 * - The leader adds the older rows (store/leader/tenant_indexer.h). It starts again after a restore or a salvage,
 *   which can add or lose rows. */
#ifndef STORE_TENANT_INDEX_H
#define STORE_TENANT_INDEX_H

#include "store/apply/model/fsm_state.h"

/* Danger: these values are stored on disk. */
#define STORE_TENANT_INDEX_CHATS 'c'
#define STORE_TENANT_INDEX_LISTED 'l' /* see store/apply/chat/settings/listing.h */
#define STORE_TENANT_INDEX_USERS 'u'

#define STORE_TENANT_INDEX_FILL_ROWS 256 /* per TenantIndexFill */

/* The letters of the indexed tables, in the order in which the leader scans them. */
extern const char store_tenant_index_tables[];

/* Loads fsm->has_tenant_index, and starts to index what store_rows_index reports. Errors: MESH_CORRUPT, MESH_IO. */
mesh_err store_tenant_index_load(store_fsm *fsm);

char store_tenant_index_kind(char table); /* the table must be indexed */
/* Returns the size of the table, slot, tenant and slash at the start of a row's key, or 0 if the row is not indexed. */
size_t store_tenant_index_range_size(mesh_slice row);
/* These two functions take the key of any row, and ignore one that is not indexed. */
void store_tenant_index_add(store_fsm *fsm, const store_key *row);
void store_tenant_index_remove(store_fsm *fsm, const store_key *row); /* only while the row's whole slot is deleted */
void store_tenant_index_add_chat(store_fsm *fsm, const char *chat);

bool store_tenant_index_validate(const Mesh__Msg *msg);
store_fsm_handler store_tenant_index_apply; /* handles a TenantIndexFill */

/* Visits the slots in which a tenant may have rows, in ascending order, up to the first slot of another shard. Without
 * a complete index, it visits every slot. */
typedef struct store_tenant_slots {
    uint32_t slot; /* the current slot; after the last one, the slot at which to continue, or MESH_SLOTS */
    /* private */
    const store_fsm *fsm;
    store_scan index;
    bool has_started;
} store_tenant_slots;

store_tenant_slots store_tenant_index_open(const store_fsm *fsm, const char *tenant, char kind, mesh_slot first);
bool store_tenant_index_next(store_tenant_slots *slots);
mesh_err store_tenant_index_close(store_tenant_slots *slots, mesh_err err); /* as store_scan_close */

#endif
