/* The replicated state of a reconciliation, which follows a recovery or a restore (docs/internals/generations.md).
 * Needs STORE_GROUP_LEVEL_V2. store/core/reconciler.h drives it.
 *
 * - The recovered shard is paused: its row `eg` says so, and it refuses writes to its chats.
 * - Each shard, including that one, has a row `ec` with its progress through the phases
 *   (store/apply/reconcile/phases.h). The row stays, and rejects deliveries from earlier generations. */
#ifndef STORE_RECONCILIATION_H
#define STORE_RECONCILIATION_H

#include "store/apply/model/fsm_state.h"
#include "store/apply/reconcile/phases.h"

/* Errors: MESH_CORRUPT. */
mesh_err store_reconciliation_load(store_fsm *fsm);

bool store_reconciliation_is_paused(const store_fsm *fsm);
/* Returns a recovered shard in the earliest phase that is running, or MESH_NODES_MAX. */
uint32_t store_reconciliation_unfinished(const store_fsm *fsm);
/* Returns true if no slot may leave, because its rows would miss the reconciliation. */
bool store_reconciliation_blocks_moves(const store_fsm *fsm);
/* Returns the round, without items, for the unfinished shards that are furthest behind. There must be one. */
store_round store_reconciliation_next_round(store_fsm *fsm, mesh_arena *arena);
/* Returns true if the valid step continues at its shard's position. In both, an unreadable row sets fsm->error. */
bool store_reconciliation_is_next(store_fsm *fsm, mesh_arena *arena, const Mesh__ReconcileStep *step);

/* Handles reconcile_step. A step of a newer generation starts over, and any step at another position has no effect. */
store_fsm_handler store_reconciliation_apply_step;
store_fsm_handler store_reconciliation_end_pause; /* handles recovery_done */
store_fsm_reader store_reconciliation_answer;     /* handles reconcile_query */
bool store_reconciliation_validate_step(const Mesh__Msg *msg);
bool store_reconciliation_validate_status(const Mesh__Msg *msg);

#endif
