/* Restores a backup (store/recovery/backup.h) into the stores of a new cluster.
 *
 * The first store of each shard receives the shard's rows as a single-voter group. The other stores start empty and
 * join automatically. Each shard gets a new era, which invalidates the inbox positions that devices have saved, so
 * every device resyncs. It also gets a new generation (mesh/msg/generation.h), which stops the old replicas.
 *
 * A backup copies each shard at a different time. Each shard is internally consistent, but two shards may disagree on
 * how many entries of a chat have reached a member's inbox. The restore repairs both possible cases:
 *   - The inbox's shard was copied later, so the inbox has entries that the chat does not. The chat's new entries
 *     would reuse those sequence numbers, and the inbox would reject them as duplicates. The inbox's position in the
 *     chat is therefore rewound to the last existing entry that the member may read. If there is none, the chat is
 *     removed from the member's chat list. The extra entries stay in the inbox but are never read after the resync.
 *     The shard's copies of their content are emptied (store/recovery/restore_copies.h).
 *   - The chat's shard was copied later, so the chat has entries that are in neither the inbox nor the outbox. The
 *     last entry that the member may read is added to the outbox again. If the inbox lacks earlier entries too, it
 *     rejects that delivery and reports the gap. The outbox then sends the missing entries.
 *
 * A chat and a member's state feed may also disagree on the read position. Both get the later position, limited to the
 * entries that exist.
 *
 * Several shards then start paused, and reconcile as after a salvage (store/core/reconciler.h). That repairs the other
 * state that they share, such as blocks (docs/internals/mirrored-state.md). A trial copy gets only the repairs above.
 *
 * The restored ring gets a higher version number (epoch) than any shard has recorded, because a shard can reject
 * requests that carry an older one. The ring starts without routers, and each router joins by renewing its lease. */
#ifndef STORE_RESTORE_H
#define STORE_RESTORE_H

#include "store/recovery/backup.h"

typedef struct store_restore_counts {
    uint64_t rows;          /* total over all shards */
    uint64_t rewound;       /* inbox positions that were ahead of the restored chat and were moved back */
    uint64_t chats_removed; /* chats removed from a member's list because no readable entry was restored */
    uint64_t redelivered;   /* entries added to the outbox again */
    uint64_t unreconciled;  /* rows that were left as they are, because their repair needs a bad row */
    /* webhooks that have pending events but are not in the config; an empty name ends the list */
    char unknown_hooks[MESH_HOOKS_MAX][MESH_NODE_NAME_MAX + 1];
} store_restore_counts;

typedef struct store_restore_suspension { /* the tenants that are suspended in the restored cluster */
    char *const *tenants;
    size_t n_tenants;
    bool all; /* also every tenant that the config names, or that has users or chats */
    /* Called once for each of them, unless it is suspended already. */
    void (*on_suspended)(void *arg, const char *tenant);
    void *arg;
    bool is_table_full; /* a result: the tenant table had no room for some, which are therefore not suspended */
} store_restore_suspension;

/* Checks that the shards in dir can be restored together. dir does not need a manifest yet. Errors: MESH_CONFLICT if
 * slots were moving between shards (store/apply/model/slot_move_state.h) during the backup; MESH_CORRUPT,
 * MESH_NOT_FOUND; others as store_kv_open. */
mesh_err store_restore_fits(const mesh_conf *conf, const char *dir, char *why, size_t why_size);

/* Creates the databases of conf's stores in store.path from the backup in dir. The whole backup is verified first. On
 * error, why contains the reason. Errors:
 *   - those of store_backup_load and store_backup_check
 *   - MESH_CONFLICT if conf has a different hash key or number of shards, a shard is missing from the backup, slots
 *     were moving, or a store already has data; nothing was changed
 *   - MESH_UNSUPPORTED if the data has another format
 *   - MESH_IO, MESH_NO_SPACE; the next attempt deletes the partial result */
mesh_err store_restore_run(const mesh_conf *conf, const char *dir, store_restore_counts *counts, char *why,
                           size_t why_size);
/* Checks only that conf's stores are empty. Errors: MESH_CONFLICT, MESH_IO. */
mesh_err store_restore_check_empty(const mesh_conf *conf, char *why, size_t why_size);
/* The three steps of store_restore_run, for a caller that has work to do in between. store_restore_verify writes
 * nothing, and store_restore_write leaves the stores empty. backup is from store_backup_load or store_backup_combine.
 * `suspension` may be NULL. */
MESH_MUST mesh_err store_restore_verify(const mesh_conf *conf, const store_backup *backup, char *why, size_t why_size);
MESH_MUST mesh_err store_restore_write(const mesh_conf *conf, const store_backup *backup,
                                       store_restore_suspension *suspension, store_restore_counts *counts, char *why,
                                       size_t why_size);
/* With was_interrupted, continues an earlier call. */
mesh_err store_restore_place(const mesh_conf *conf, bool was_interrupted, char *why, size_t why_size);
/* Returns false if a database that store_restore_write has created is gone, so that store_restore_place cannot work. */
bool store_restore_is_written(const mesh_conf *conf);

#endif
