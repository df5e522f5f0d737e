/* The server's retention periods: `store.keep_days` in each shard, and `media.keep_days` in shard 0.
 *
 * Danger: an operator may mistype a period, and deleted data cannot be restored. From level 16, the setting therefore
 * only proposes a period, and a row holds the one that is *in effect*. Without a row, the period is unlimited.
 * - A longer period applies at once, and cancels a pending one.
 * - A shorter period is *pending* for STORE_RETENTION_RULES_GRACE_MS of the retention clock. It takes effect if it is
 *   still proposed after that time, or when the operator applies it. Another shorter period starts the wait again.
 * - The first period of a new cluster, or of data from below level 16, applies at once. A shard that is added later
 *   starts unlimited, because it receives messages that the other shards may still be protecting.
 *
 * The leader proposes its setting in a RetentionSet (store/leader/retention_scan.h). Edges propose theirs in each
 * OwnerCheck, and delete files by the period in its verdict. */
#ifndef STORE_RETENTION_PERIOD_H
#define STORE_RETENTION_PERIOD_H

#include "store/apply/model/fsm_state.h"
#include "store/apply/validate.h"

store_fsm_handler store_retention_period_set, store_retention_period_apply;
store_field_validator store_retention_period_validate_apply;

/* Returns true if a ring of this level is the shard's first from level 16 on. The first period must then follow it. */
bool store_retention_period_starts_with(const store_fsm *fsm, uint32_t ring_level);

/* Proposes an edge's setting, and returns the resulting period in fsm->arena. Returns NULL below level 16. */
Mesh__RetentionPeriod *store_retention_period_propose_files(store_fsm *fsm, uint32_t days);

/* Returns the shard's period for messages. Below level 16, that is this store's setting, so log entry handlers must
 * not call this function. An unreadable row sets fsm->error, and counts as unlimited. */
Mesh__RetentionPeriod store_retention_period_of_messages(store_fsm *fsm, mesh_arena *arena);
/* Returns true if proposing `days` now would change the period. */
bool store_retention_period_is_outdated(const store_fsm *fsm, const Mesh__RetentionPeriod *period, uint32_t days);

/* Reads a period outside the state machine. A missing or unreadable row counts as unlimited. */
Mesh__RetentionPeriod store_retention_period_read(store_kv *kv, Mesh__RetentionKind kind);
/* Adds writes to `batch` that cancel the pending periods. Their wait then starts again with the next proposal. */
void store_retention_period_cancel_pending(store_kv *kv, store_kv_batch *batch);

#endif
