/* The two rows that record generations (mesh/msg/generation.h).
 *
 *   eg    The history that the rows belong to. Snapshots and backups include it. Without it, they are in generation 1.
 *   \0G   The best history that this replica knows of each shard.
 *
 * Danger: a new generation is written outside the Raft log. The log must then no longer begin at entry 1, or a joining
 * replica would catch up without a snapshot and miss the row.
 *
 * Errors: MESH_CORRUPT, MESH_IO. A missing row is no error. */
#ifndef STORE_GENERATION_ROWS_H
#define STORE_GENERATION_ROWS_H

#include "mesh/msg/generation.h"
#include "store/kv/kv.h"

mesh_err store_generation_rows_get_own(store_kv *kv, mesh_generation *own); /* all zeros if missing */
/* `recovery` is RECOVERY_PAUSED if the other shards keep their data (store/apply/reconcile/reconciliation.h). */
void store_generation_rows_put_own(store_kv_batch *batch, mesh_generation own, Mesh__RecoveryState recovery);
mesh_err store_generation_rows_get_known(store_kv *kv, mesh_generations *known); /* merges into `known` */
void store_generation_rows_put_known(store_kv_batch *batch, const mesh_generations *known);
/* Adds the row that puts a copy of kv's rows into a new generation. That is above `above` and both of kv's rows. */
mesh_err store_generation_rows_raise(store_kv *kv, uint64_t above, mesh_ms wall, uint64_t random,
                                     Mesh__RecoveryState recovery, store_kv_batch *batch);

#endif
