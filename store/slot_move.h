/* store/slot_move.h: drives the moves of slots, at the leader of a shard. The steps are in store/apply/model/slot.h.
 *
 * At the shard that a slot leaves: it sends the slot's rows to the new shard, then the new map to shard 0, and has the
 * rows deleted.
 * At the shard that a slot came to: it has the deliveries that came with the slot put into the outbox.
 * It has no state that a later leader would need: the rows and the other shards' answers tell how far a move is.
 *
 * The requests of a move go to any router that is up, one at a time.
 *   no answer -> the same request by way of the next router
 *   refused -> the same request after the time that the fault has
 * It never gives up: a slot that has left must arrive.
 *
 * Danger: shard 0 may be salvaged from an old copy (store/recovery/salvage.h), whose map has the slot at its former
 * shard. That shard does nothing about it, because its part of the move is over. So the leader of the shard that has
 * the slot compares the map every STORE_SLOT_MOVE_MAP_MS, and sends shard 0 a MapSet if the map is wrong. The MapSet
 * has the number of the move, so that an older one changes nothing. */
#ifndef STORE_SLOT_MOVE_H
#define STORE_SLOT_MOVE_H

#include "mesh/msg/out.h"
#include "store/apply/model/fsm_state.h"

#define STORE_SLOT_MOVE_TRY_MS 2000 /* a request waits so long for its answer */
#define STORE_SLOT_MOVE_MAP_MS 5000 /* between two comparisons of the slots that came with the map */
#define STORE_SLOT_MOVE_MAPS 64     /* MapSets that one comparison sends at most */

typedef struct store_slot_move store_slot_move;

store_slot_move *store_slot_move_new(store_fsm *fsm, uint64_t seed); /* fsm is borrowed; seed: of its requests' corr */
void store_slot_move_destroy(store_slot_move **slot_move_p);

/* An entry was applied that may have changed a slot: find out again what is to be done. */
void store_slot_move_applied(store_slot_move *slot_move);
/* Is there a message to put into this shard's own log? Then msg is filled; it borrows from arena. */
bool store_slot_move_next(store_slot_move *slot_move, mesh_arena *arena, Mesh__Msg *msg);
/* Send a request to another shard, if one is due. up: boot by peer, 0: the link is down. Returns the next deadline. */
mesh_ms store_slot_move_turn(store_slot_move *slot_move, const uint64_t *up, mesh_time now, mesh_out *out);
/* An answer that a router brought: slot_taken, done or fault. */
void store_slot_move_answered(store_slot_move *slot_move, const Mesh__Msg *msg, mesh_time now);
void store_slot_move_down(store_slot_move *slot_move, mesh_peer router); /* a request sent by it goes to the next one */

#endif
