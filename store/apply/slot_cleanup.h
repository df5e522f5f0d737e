/* Deletes what a slot move leaves behind (store/apply/model/slot_move_state.h), one bounded batch per call. The
 * functions set fsm->error if a row is unreadable. */
#ifndef STORE_SLOT_CLEANUP_H
#define STORE_SLOT_CLEANUP_H

#include "store/apply/model/fsm_state.h"

store_fsm_handler store_apply_slot_gone;

/* Discards the rows received so far for a slot that is moving to this shard. Call it when the source shard's history ID
 * (era) changes. A new era means that the source has lost Raft log entries, for example during disaster recovery, so
 * the received rows may differ from its rows in unrecorded ways. Each call deletes one batch. Once no rows are left,
 * the transfer starts again, with `era` as the source's era. */
void store_slot_cleanup_discard(store_fsm *fsm, mesh_slot slot, uint64_t era);

/* Call after a slot has moved to this shard. Inboxes here can now read the slot's original chat entries, so they no
 * longer need copies. Each call removes the content from the next batch of copies. */
void store_slot_cleanup_copies(store_fsm *fsm, mesh_slot slot);

#endif
