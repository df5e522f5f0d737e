/* Finds the rows of the due index (store/apply/retention/due_index.h) whose time has come. Runs on the shard leader.
 *
 * The leader remembers the earliest time in each slot, and reads the index only when one of these times has passed.
 * Slots take turns, and only one step is in the Raft log at a time, so a backlog does not block other requests. */
#ifndef STORE_DUE_SCHEDULE_H
#define STORE_DUE_SCHEDULE_H

#include "store/apply/model/fsm_state.h"

#define STORE_DUE_STEP_ROWS 256 /* maximum Due messages per step, and maximum slots that a step reads */
#define STORE_DUE_STEP_MS 10    /* minimum time between two steps */

/* A new leader starts with all fields zero, which makes it look at every slot. */
typedef struct store_due_schedule {
    mesh_ms first[MESH_SLOTS]; /* wall time before which the slot has no row; MESH_NEVER if it has none at all */
    mesh_ms earliest;          /* the minimum of `first` */
    mesh_slot slot;            /* where the next step starts */
    mesh_ms next_step;         /* monotonic time before which no step starts */
    size_t logged;             /* Due messages that are in the log but not applied yet */
} store_due_schedule;

/* Fills `due` with the messages that the caller must log, and returns their number. They borrow from arena. Sets
 * fsm->error if the index is unreadable. */
size_t store_due_schedule_turn(store_due_schedule *s, store_fsm *fsm, mesh_time now, mesh_arena *arena,
                               Mesh__Due due[STORE_DUE_STEP_ROWS]);
mesh_ms store_due_schedule_deadline(const store_due_schedule *s, mesh_time now);
/* Call for each Due message that was applied. */
void store_due_schedule_applied(store_due_schedule *s);
/* Call after each log entry, which may have added rows or slots. */
void store_due_schedule_update(store_due_schedule *s, const store_fsm_entry *entry);

#endif
