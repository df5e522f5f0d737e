/* Reconciles the two sides of followed threads during a restore or a salvage (docs/internals/threads.md).
 *
 * The chat's shard is right by definition, so nothing is compared. Each follow that a shard knows of causes a
 * THREAD_CHECK request in its outbox, and the chat's answer replaces the user's row. */
#ifndef STORE_RESTORE_THREADS_H
#define STORE_RESTORE_THREADS_H

#include "store/recovery/restore_repair.h"

/* Adds corrections and requests to shards[at].extra. Errors: MESH_CORRUPT, MESH_IO. */
mesh_err restore_threads_repair(const mesh_ring *ring, restore_shard *shards, size_t at);
/* Adds only requests to shard->extra, for a shard that rejoins a running cluster. Errors: MESH_CORRUPT, MESH_IO. */
mesh_err restore_threads_rejoin(restore_shard *shard);

#endif
