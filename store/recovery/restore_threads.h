/* Reconciles the two sides of followed threads during a restore (docs/internals/threads.md). Private to restore.
 *
 * The chat's shard is right by definition, so nothing is compared. Each follow that either side knows of causes a
 * THREAD_CHECK request, and the restored cluster's answer replaces the user's row. */
#ifndef STORE_RESTORE_THREADS_H
#define STORE_RESTORE_THREADS_H

#include "mesh.pb-c.h"
#include "store/recovery/restore_repair.h"

/* Adds a copy of the notice to the outbox of the shard that is being repaired. */
typedef void restore_notice_fn(void *ctx, Mesh__Marks *marks);

/* Adds corrections to shards[at].extra, and passes that shard's requests to `queue`. Errors: MESH_CORRUPT, MESH_IO. */
MESH_MUST mesh_err restore_threads_repair(const mesh_ring *ring, restore_shard *shards, size_t at,
                                          restore_notice_fn *queue, void *ctx);

#endif
