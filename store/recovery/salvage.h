/* store/recovery/salvage.h: makes a usable copy of a damaged database, or of the only replica that is left. Damage in
 * the files themselves: store/kv/kv_files.h. */
#ifndef STORE_SALVAGE_H
#define STORE_SALVAGE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include "mesh/conf/conf.h"
#include "mesh/err.h"
#include "store/kv/kv.h"

/* Bring the rows of the copy in path up to the end of its log. */
typedef mesh_err store_salvage_replay(void *arg, const char *path, char *why, size_t why_size);
/* The replica from which a copy was made. */
typedef struct store_salvage_replica {
    const mesh_conf *conf; /* of the cluster; borrowed */
    const char *node;      /* the store's name; NULL: find it out from the copy, or else from `from` */
    const char *from;      /* a path whose last part begins with the store's name; may be NULL */
    bool cut;              /* drop the entries that may not have been committed, instead of applying them */
    FILE *report;          /* gets a line for everything that was found and done; may be NULL */
} store_salvage_replica;

/* A store_salvage_replay. arg: a store_salvage_replica.
 *   1. The log is applied. If the replica was the only voter, all of it is committed. Otherwise its disk proves that
 *      only for a part of the log: the rest is applied, too, unless r->cut.
 *   2. The copy becomes the database of a new group with one voter, with a new raft id and without a log. The shard's
 *      other stores must begin empty; they join the group and copy its rows.
 *   3. A core starts on the copy and leads.
 *   4. The epoch of shard 0's ring and all fences are raised (store_salvage_raise_epoch).
 * Errors: as store_core_new; MESH_MALFORMED the config has no such store, or the copy does not show which one it is
 * from; MESH_CONFLICT node belongs to another shard than the copy; MESH_CORRUPT the log has a hole, an entry cannot be
 * applied, or the copy has no rows at all; MESH_IO the log could not be applied. */
MESH_MUST mesh_err store_salvage_replay_replica(void *arg, const char *path, char *why, size_t why_size);
/* The same, when only the config is known; for tests. arg: a const mesh_conf. */
MESH_MUST mesh_err store_salvage_replay_core(void *arg, const char *path, char *why, size_t why_size);

/* Make a usable copy of a database.
 *   1. Copy the files from `from`, which is only read and must not be open, to `to`, which must not exist.
 *   2. If the newest log file of the copy ends with a torn record, cut that off.
 *   3. Open the copy with all checks, and call replay, which may be NULL.
 *   4. Check that nothing is missing: the Raft log, every chat and every inbox have no holes, and every entry that a
 *      row refers to exists. acks, which may be NULL, has lines "chat seq" of messages that were acknowledged: these
 *      must exist, too. A chat without a tenant there means default/chat.
 *   5. Write a new era.
 *
 * report gets a line "missing chat=… seq=…" or "missing user=… inbox_seq=…" for each missing entry, and at the end
 * "salvaged: N rows, M missing". Errors: MESH_CORRUPT there is damage that is not a torn end: report names file and
 * offset, and the copy stays as it is; MESH_CONFLICT `to` exists, or `from` is open; MESH_MALFORMED a line of acks;
 * MESH_IO; MESH_NO_SPACE. */
MESH_MUST mesh_err store_salvage_run(const char *from, const char *to, store_salvage_replay *replay, void *arg,
                                     FILE *acks, FILE *report);

/* How far the epoch is raised: more than the number of rings that a copy can lack. Each change of the routers and each
 * slot that moves makes one ring. */
#define STORE_SALVAGE_EPOCHS 1000000

/* Raise the epochs of a copy that takes the place of a store's data while routers, edges and other shards go on. Then
 * no two rings share an epoch, and a router with a ring from before cannot decide anything in this shard.
 *   - Shard 0: the ring's epoch rises by STORE_SALVAGE_EPOCHS, above every epoch that anybody can know. If the copy may
 *     lack entries (whole is false), the ring also loses its routers: the first router that renews its lease begins the
 *     next ring, and every session attaches again.
 *   - Other shards: the ring stays, because shard 0 makes it. The store gets the newest one when it starts.
 *   - All fences rise to the highest epoch that the copy then knows.
 * *epoch_p: that epoch; 0: the shard never had a ring. Errors: MESH_CORRUPT; the error that ended the kv. */
MESH_MUST mesh_err store_salvage_raise_epoch(store_kv *kv, uint32_t shard, bool whole, uint64_t *epoch_p);

/* Give the database in path, which must not be open, a new era. Do this with a copy that takes the place of a store's
 * data, because clients may have cursors beyond its end: they then get a resync. A salvaged copy has a new era already.
 * Errors: MESH_NOT_FOUND path has no store's database; as store_kv_open. why names the reason. */
MESH_MUST mesh_err store_salvage_new_era(const char *path, uint64_t *era_p, char *why, size_t why_size);
/* The same for an open database. Errors: MESH_NOT_FOUND, MESH_CORRUPT, the error that ended the kv. */
MESH_MUST mesh_err store_salvage_put_era(store_kv *kv, uint64_t era);
/* Put the rows of a new era into batch, which is for a database with the rows of kv. cluster: the new cluster's name;
 * NULL: it stays. Errors: MESH_NOT_FOUND kv is no store's database; MESH_CORRUPT. */
MESH_MUST mesh_err store_salvage_era_row(store_kv *kv, uint64_t era, const char *cluster, store_kv_batch *batch);

#endif
