/* Deletes what a slot move leaves behind (store/apply/model/slot_move_state.h), one bounded batch per call. The
 * functions set fsm->error if a row is unreadable. */
#ifndef STORE_SLOT_CLEANUP_H
#define STORE_SLOT_CLEANUP_H

#include "store/apply/model/fsm_state.h"

store_fsm_handler store_apply_slot_gone;

/* Call when the history ID (era) of the source shard changes during a move. A new era means that the source has lost
 * log entries, for example in a salvage. The rows received so far may differ from the source's rows in ways that the
 * source's journal does not list, so they must be discarded. Each call deletes one batch of them. Once none is left,
 * the transfer starts again, with `era` as the source's era. */
void store_slot_cleanup_discard(store_fsm *fsm, mesh_slot slot, uint64_t era);

/* After a slot has arrived, this shard's copies of the slot's chat entries are redundant. Each call removes the entry
 * content from the next batch of those copies. */
void store_slot_cleanup_copies(store_fsm *fsm, mesh_slot slot);

#endif
