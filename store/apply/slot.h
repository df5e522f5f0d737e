/* Loads, saves and exports the slots that move between shards. The protocol is described in store/apply/model/slot.h.
 */
#ifndef STORE_SLOT_H
#define STORE_SLOT_H

#include "store/apply/model/fsm_state.h"

/* Read the slots' rows. Errors: MESH_CORRUPT. */
MESH_MUST mesh_err store_slot_load(store_fsm *fsm);
void store_slot_save(store_fsm *fsm, mesh_slot slot);

/* The slot that is leaving; MESH_SLOTS: none is. Slots leave one after the other. */
mesh_slot store_slot_leaving(const store_fsm *fsm);

/* This log entry changes the slot: look at it in store_slot_settle and store_slot_forget. */
void store_slot_touch(store_fsm *fsm, mesh_slot slot);

/* At the end of a log entry, before its rows are queued. A slot that has arrived belongs to this shard now. For a slot
 * that begins to leave, copy what the outbox owes into its rows 'w'. Sets fsm->error if rows do not read back. */
void store_slot_settle(store_fsm *fsm);

/* After the rows were queued: drop everything of these slots from memory. */
void store_slot_forget(store_fsm *fsm);

/* Is this the key of a row that moves with the slot? */
bool store_slot_has(mesh_slot slot, mesh_slice key);

/* The next part for the new shard: the slot's rows with keys above `after`, ascending, up to STORE_SLOT_PART. Inbox
 * rows have the whole entry. *last: no rows follow. Errors: MESH_CORRUPT. */
MESH_MUST mesh_err store_slot_part(store_fsm *fsm, mesh_arena *arena, mesh_slot slot, mesh_slice after, mesh_buf *rows,
                                   bool *last);

#endif
