/* The leader's part in the reconciliation after a recovery or a restore (docs/internals/generations.md). Its
 * progress is in rows (store/apply/reconcile/reconciliation.h), so the next leader continues it.
 *
 * The paused shard polls every shard, including itself, through a router. A polled shard
 *   1. records the generation, which stops its slot moves and the earlier generation's deliveries;
 *   2. reports that it is settled, once no slot of it is in transit;
 *   3. runs the phases, once all shards are settled and the paused one has given up its departed slots;
 *   4. reports that it is done, once its devices resync and its notices from before that have reached the paused shard.
 * The last report ends the pause.
 *
 * A recovered shard may have lost its own reconciliation with a shard that was recovered earlier. Each response
 * therefore also counts as a poll.
 *
 * A restore of several shards pauses all of them. Each then scans its tables once, in rounds that have a step for every
 * shard (store/apply/reconcile/phases.h). */
#ifndef STORE_RECONCILER_H
#define STORE_RECONCILER_H

#include "store/core/core.h"

#define STORE_RECONCILER_POLL_MS 100
#define STORE_RECONCILER_TRY_MS 2000 /* timeout of a request to another shard */
/* The phases wait while the outbox has this many items, because they add to it. */
#define STORE_RECONCILER_BACKLOG_MAX 100000

typedef enum store_peer_progress { STORE_PEER_UNKNOWN, STORE_PEER_SETTLED, STORE_PEER_DONE } store_peer_progress;
typedef enum store_step_stage { STORE_STEP_NONE, STORE_STEP_ASKED, STORE_STEP_LOGGED } store_step_stage;

typedef struct store_reconciler { /* all zeros at the start of a leadership */
    mesh_ms poll_at;
    mesh_ms step_at; /* when the next round starts, unless a step is still in the log */
    mesh_ms pause_ms;
    unsigned halvings; /* of the size of a round, in search of an item that needs a bad row */
    unsigned percent;  /* of the phase of the last round */
    bool has_skipped_epochs;
    mesh_peer via;                    /* the router of the last request */
    uint8_t progress[MESH_NODES_MAX]; /* by shard: a store_peer_progress */
    uint8_t stages[MESH_NODES_MAX];   /* by shard: the store_step_stage of its step in this round */
    bool is_followed[MESH_NODES_MAX]; /* by shard: it has reported, and any phases with it have started */
} store_reconciler;

/* Call these functions only on a ready leader. */
bool store_reconciler_refuses(const store_core *core, const Mesh__Msg *write);
/* Handles a valid recovery_status, recovery_report or reconcile_step. */
void store_reconciler_message(store_core *core, mesh_peer from, const Mesh__Msg *msg);
void store_reconciler_applied(store_core *core, const Mesh__ReconcileStep *step);
/* Call before shard 0 makes a ring. If it is paused, the epochs after its own may belong to lost rings, which nodes
 * would not replace with an equal one. It therefore skips a random number of them. */
void store_reconciler_skip_epochs(store_core *core);
mesh_ms store_reconciler_turn(store_core *core); /* returns the next deadline */

void store_reconciler_count(store_core *core); /* updates the metrics of any replica */

#endif
