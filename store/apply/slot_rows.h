/* Loads, saves and exports the slots that move between shards. The protocol is described in
 * store/apply/model/slot_move_state.h.
 */
#ifndef STORE_SLOT_ROWS_H
#define STORE_SLOT_ROWS_H

#include "store/apply/model/fsm_state.h"

/* Loads the state of all slots. Errors: MESH_CORRUPT. */
mesh_err store_slot_load(store_fsm *fsm);
void store_slot_save(store_fsm *fsm, mesh_slot slot);
void store_slot_set_after(store_slot *s, mesh_slice key);

/* Returns true if the slot is being copied to another shard while this shard still serves it. */
bool store_slot_is_copying(const store_slot *s);
/* The moves of a slot between shards are numbered. Returns the number of the move that is taking the slot away from
 * this shard. */
uint64_t store_slot_outgoing_move(const store_slot *s);

/* Returns the slot that is moving from this shard to another, whether or not this shard still serves it. Returns
 * MESH_SLOTS if there is none. A shard moves out only one slot at a time. */
mesh_slot store_slot_leaving(const store_fsm *fsm);

/* Marks the slot as changed by the current log entry, for store_slot_settle and store_slot_evict. */
void store_slot_touch(store_fsm *fsm, mesh_slot slot);

/* Completes the slot move steps of the current Raft log entry. Call it after applying that entry, before its writes are
 * queued. If a slot's last rows have arrived, this shard starts serving the slot. If this shard has just stopped
 * serving a slot, the slot's pending deliveries are copied from the outbox to table 'w', which moves to the new shard.
 * Sets fsm->error if a row is unreadable. */
void store_slot_settle(store_fsm *fsm);

/* Evicts the changed slots from all caches. Call it after the rows are queued. */
void store_slot_evict(store_fsm *fsm);

/* Returns true if moving `slot` to another shard also moves the row with this key. */
bool store_slot_has(mesh_slot slot, mesh_slice key);

/* Converts a row's value to the form in which it is sent to the new shard. *value may then point into `whole`. Errors:
 * MESH_CORRUPT. */
mesh_err store_slot_export_row(store_fsm *fsm, mesh_arena *arena, mesh_slice key, mesh_slice *value, mesh_buf *whole);

/* Builds the next part for the new shard: the slot's rows with keys above `after`, in ascending order, up to
 * STORE_SLOT_PART bytes. Inbox rows contain their full entry. Sets *last if no rows remain. Errors: MESH_CORRUPT. */
mesh_err store_slot_part(store_fsm *fsm, mesh_arena *arena, mesh_slot slot, mesh_slice after, mesh_buf *rows,
                         bool *last);

/* Returns true if a slot in this state is completely where the slot map puts it. `mapped_here` is the map's answer.
 * The rows of a departed slot do not matter, because a restored shard continues to delete them. */
static inline bool store_slot_is_settled(unsigned state, bool mapped_here)
{
    const bool has_left = state == STORE_SLOT_GONE || state == STORE_SLOT_DEPARTED;
    return state == STORE_SLOT_BY_MAP || (mapped_here ? state == STORE_SLOT_HELD : has_left);
}

#endif
