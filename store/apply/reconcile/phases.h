/* The phases of a reconciliation (store/apply/reconcile/reconciliation.h). Most scan one table, in steps:
 *
 *   1. The leader selects the next rows that concern the recovered shard, as items.
 *   2. If the phase needs it, the recovered shard adds its side to each item.
 *   3. The leader logs the step, and each replica applies its items. Applying thus reads no other shard.
 *
 * A *round* is one such selection. It serves all recovered shards that have reached the same row, with one step each.
 *
 * An item that needs a bad row on either shard is left out and logged, so that it cannot prolong the pause. */
#ifndef STORE_PHASES_H
#define STORE_PHASES_H

#include "store/apply/model/fsm_state.h"

typedef struct store_round {
    Mesh__ReconcileStep *steps; /* at least one; they differ only in their shard, generation and items */
    size_t n_steps;
    /* The position of the next shard that is ahead in this phase, or empty. The round ends there, so that the following
     * one serves that shard too. */
    mesh_slice limit;
    /* The shards were restored together with this one. That restore has corrected the copies and begun the era, so
     * devices may be reading their inboxes already, and do not resync again. */
    bool is_restore;
    size_t rows; /* that store_phases_select has read */
} store_round;

/* Fills `last` and the items of the round's steps. Reads no further row once they have `enough` items in all, which is
 * at most STORE_SELECTION_FULL. Returns the time until the next round may start. */
mesh_ms store_phases_select(store_fsm *fsm, mesh_arena *arena, store_round *round, size_t enough);
/* Estimates how much of its phase precedes the step. */
unsigned store_phases_percent(const store_fsm *fsm, const Mesh__ReconcileStep *step);
void store_phases_log_skip(const store_fsm *fsm, const char *id, const char *other_id);
bool store_phases_needs_answer(const Mesh__ReconcileStep *step);
bool store_phases_validate(const Mesh__ReconcileStep *step);
/* These two functions need a valid step. */
Mesh__ReconcileStep *store_phases_answer(store_fsm *fsm, mesh_arena *arena, const Mesh__ReconcileStep *query);
void store_phases_apply(store_fsm *fsm, const Mesh__ReconcileStep *step);

#endif
