/* Deletes what a slot move leaves behind (store/apply/model/slot_move_state.h), one bounded batch per call. The
 * functions set fsm->error if a row is unreadable. */
#ifndef STORE_SLOT_CLEANUP_H
#define STORE_SLOT_CLEANUP_H

#include "store/apply/model/fsm_state.h"

store_fsm_handler store_apply_slot_gone;

/* A new era means that the source shard has lost log entries, for example in a salvage. The rows received so far may
 * then differ from its rows in ways that its journal does not list. Deletes a batch of them. Once none is left, the
 * copy starts again with the rows of `era`. */
void store_slot_cleanup_discard(store_fsm *fsm, mesh_slot slot, uint64_t era);

/* Removes the entries from the next batch of this shard's copies for a slot that has arrived. */
void store_slot_cleanup_copies(store_fsm *fsm, mesh_slot slot);

#endif
