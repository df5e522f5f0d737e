/* A slot has *departed* if it left this shard in a move that the shard's own log lacks, because the shard was recovered
 * from older data. The rows that remain here are stale, so the shard stops serving them and deletes them. Unlike after
 * a move, it hands over no pending deliveries and keeps no entries for its inboxes.
 *
 * The proof of a departure is a later move of the slot, which another shard reports (store/core/slot_audit.h) or
 * starts. The slot map is no proof, because a recovered shard 0 has an old one. Needs STORE_GROUP_LEVEL_V2_1. */
#ifndef STORE_SLOT_DEPARTURE_H
#define STORE_SLOT_DEPARTURE_H

#include "store/apply/model/fsm_state.h"

/* Stops serving the slot, which has been on another shard since this move. SlotGone then deletes its rows. */
void store_slot_departure_record(store_fsm *fsm, mesh_slot slot, uint64_t move);
/* Returns the first departed slot that still has to be deleted, or MESH_SLOTS. */
mesh_slot store_slot_departure_first(const store_fsm *fsm);

/* Returns true if this part starts a move to a shard that still has rows of the slot from an earlier time. */
bool store_slot_departure_blocks_arrival(store_fsm *fsm, const Mesh__SlotRows *part);
/* Clears is_empty[slot] for each slot that has rows here. Reads only the slots for which it is set. */
void store_slot_departure_find_rows(store_fsm *fsm, bool is_empty[MESH_SLOTS]);

/* A slot can also have left and returned since the older data. The shard then serves it with a move number that is too
 * low: other shards would treat its next move as finished, and an earlier move as a later one. These three
 * functions prevent that, once the pause of a recovered shard has ended. */
/* Raises the slot's move number above all lost ones. Call it before a move starts, and save the slot. */
void store_slot_departure_skip_lost_moves(store_fsm *fsm, mesh_slot slot);
/* Handles recovery_done: ends the pause, and gives a move that was copying in the older data a new number. */
store_fsm_handler store_slot_departure_end_pause;
/* Returns true if another shard claims a slot that shard 0 still serves. All valid claims came during the pause. */
bool store_slot_departure_is_stale_claim(const store_fsm *fsm, const Mesh__MapSet *set);

store_fsm_handler store_slot_departure_apply; /* handles slots_departed */
bool store_slot_departure_validate(const Mesh__Msg *msg);

#endif
