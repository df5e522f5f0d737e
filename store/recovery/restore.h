/* store/recovery/restore.h: makes the stores of a new cluster from a backup (store/recovery/backup.h).
 *
 * The first store of each shard gets the shard's rows, as a group of one voter. The other stores of the shard begin
 * empty and join that group by themselves. Each shard gets a new era: no old cursor of a client is valid any more, and
 * every device gets a resync.
 *
 * The danger: the shards of a backup are copied one after the other, so rows of two shards may not fit each other.
 * (Rows of one shard always do.) They can differ in one thing: how far the inbox of a member has got the entries of a
 * chat.
 *   - The shard of the inbox was copied later: the inbox has entries that the chat does not have. The chat's next
 *     entries will get the same numbers, and the inbox would refuse them as duplicates. So the inbox's position in the
 *     chat goes back to the last entry that the chat has and the member may read. If there is none, the chat leaves the
 *     member's list. The extra entries stay in the inbox, but nothing reads them after the resync.
 *   - The shard of the chat was copied later: the chat has entries that the inbox does not have, and the outbox has
 *     already forgotten that they are owed. So the last entry that the member may read goes into the outbox again. When
 *     it is delivered, the check of `prev` finds the gap before it, and the missing entries are sent, too.
 *
 * The ring gets the highest epoch that any shard knows, from its ring or from a fence. It has no routers: the first
 * router that renews its lease begins the next ring. */
#ifndef STORE_RESTORE_H
#define STORE_RESTORE_H

#include "store/recovery/backup.h"

typedef struct store_restore_counts {
    uint64_t rows; /* of all shards */
    uint64_t back; /* inbox positions that went back */
    uint64_t left; /* of these: chats that have left a member's list */
    uint64_t owed; /* entries that are in the outbox again */
} store_restore_counts;

/* Check that the shards in dir can be restored together. dir needs no manifest yet. Errors: MESH_CONFLICT slots were
 * moving between shards (store/apply/model/slot.h) while they were copied; MESH_CORRUPT, MESH_NOT_FOUND; as
 * store_kv_open. */
MESH_MUST mesh_err store_restore_fits(const mesh_conf *conf, const char *dir, char *why, size_t why_size);

/* Check that no store of conf, in its store.path, has data. Errors: MESH_CONFLICT one has; MESH_IO. */
MESH_MUST mesh_err store_restore_is_new(const mesh_conf *conf, char *why, size_t why_size);

/* Make the databases of conf's stores, in its store.path, from the backup in dir. The whole backup is read and checked
 * first. why names the reason of an error. Errors:
 *   - as store_backup_load and store_backup_check
 *   - MESH_CONFLICT conf has another hash key or number of shards, a shard is not in the backup, slots were moving, or
 *     a store of conf has data already: nothing was changed
 *   - MESH_UNSUPPORTED the data has another format
 *   - MESH_IO, MESH_NO_SPACE: the next try deletes what is half made */
MESH_MUST mesh_err store_restore_run(const mesh_conf *conf, const char *dir, store_restore_counts *counts, char *why,
                                     size_t why_size);

#endif
