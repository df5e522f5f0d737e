/* Salvage: creates a usable copy of a damaged database or of the last surviving replica. store/kv/files/kv_files.h
 * describes damage at the file level. */
#ifndef STORE_SALVAGE_H
#define STORE_SALVAGE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include "mesh/base/err.h"
#include "mesh/conf/conf.h"
#include "store/kv/key.h"
#include "store/kv/kv.h"

/* A callback that applies the remaining Raft log entries to the copied database in `path`. */
typedef mesh_err store_salvage_replay(void *arg, const char *path, char *why, size_t why_size);
/* Describes the replica from which the copy was made. */
typedef struct store_salvage_replica {
    const mesh_conf *conf; /* the cluster's config; borrowed */
    /* The store's name. If NULL, it is read from the copy or, failing that, derived from the path `from`. */
    const char *node;
    const char *from;      /* a path whose last component starts with the store's name; may be NULL */
    bool cut;              /* discard possibly uncommitted entries instead of applying them */
    FILE *report;          /* receives one line per finding and action; may be NULL */
    uint64_t before;       /* if not 0, discard this log entry and all later ones, even if they are committed */
    const store_key *drop; /* rows to delete before the log is applied; borrowed; no key is empty */
    size_t n_drop;
} store_salvage_replica;

/* A store_salvage_replay callback. `arg` is a store_salvage_replica, and `path` holds the copy of its database.
 *   1. Deletes the rows `drop`, and applies the Raft log entries that are known to be committed. If the replica was the
 *      only voter, that is all of them. Any later entries are applied too, unless the `cut` field is set. No entry from
 *      `before` on is applied.
 *   2. Turns the copy into a new single-voter group with a new Raft ID and no log. The shard's other stores must
 *      start empty; they then join the group and fetch a snapshot.
 *   3. Runs the store's logic (store/core/core.h) on the copy until it becomes the leader.
 *   4. Makes the shard reject routers that have an outdated ring (store_salvage_raise_epoch).
 * Errors: as store_core_new; MESH_MALFORMED if the store is not in the config or cannot be identified; MESH_CONFLICT if
 * node belongs to a different shard than the copy; MESH_CORRUPT if the log has a gap, an entry cannot be applied or the
 * copy has no rows; MESH_IO if the log could not be applied; MESH_MALFORMED if `before` is no unapplied entry of the
 * log, or `drop` has a row that must not be dropped; MESH_NOT_FOUND if a row of `drop` does not exist. */
mesh_err store_salvage_replay_replica(void *arg, const char *path, char *why, size_t why_size);
/* Like store_salvage_replay_replica, but arg is only a const mesh_conf. For tests. */
mesh_err store_salvage_replay_core(void *arg, const char *path, char *why, size_t why_size);

/* Creates a usable copy of a database:
 *   1. Copies the files from `from`, which is only read and must not be open, to `to`, which must not exist.
 *   2. Truncates a torn record at the end of the copy's newest log file.
 *   3. Opens the copy with all checks, and verifies the checksums of its tables.
 *      If `replay` is not NULL, calls it.
 *   4. Checks that the Raft log, the chats and the inboxes have no gaps, and that every referenced entry exists. The
 *      optional file `acks` lists acknowledged messages, which must also exist, as lines "chat seq". A chat ID
 *      without a tenant means default/chat.
 *   5. Gives the copy a new history ID (era), which makes all clients resync, and a new generation. Without `replay`,
 *      it first calls store_salvage_detach.
 *
 * Writes one line to `report` for each missing entry: "missing chat=… seq=…" or "missing user=… inbox_seq=…". The
 * last line is "salvaged: N rows, M missing". If the end of the log is lost and `acks` is NULL, M is "an unknown
 * number". A row that cannot be decoded is kept, and reported as "undecodable: table=… key=…". It is an error only if
 * a store needs it to start, or to apply a log entry.
 *
 * Only two kinds of damage can be repaired: a torn last write, and damage to Raft log entries that were already
 * applied. Errors: MESH_CORRUPT for any other damage (`report` names the file and offset, and the copy is left as it
 * is); MESH_CONFLICT if `to` exists or `from` is open; MESH_MALFORMED for an invalid line in `acks`; MESH_IO;
 * MESH_NO_SPACE. */
mesh_err store_salvage_run(const char *from, const char *to, store_salvage_replay *replay, void *arg, FILE *acks,
                           FILE *report);

/* The amount by which salvage raises the ring's version (epoch). The salvaged database may be out of date, so this must
 * exceed the number of ring changes that it can have missed. Each router change and each slot move is one ring
 * change. */
#define STORE_SALVAGE_EPOCHS 1000000

/* Prepares a salvaged database to rejoin a running cluster, whose ring may have a newer version (epoch). Ensures
 * that no two rings share an epoch, and that the store rejects routers that have an older ring.
 *   - Shard 0: the ring's epoch increases by STORE_SALVAGE_EPOCHS, past any epoch in use. Pass false for `whole` if
 *     the database may be missing log entries. The ring's list of routers is then cleared too. The first router to
 *     renew its membership (lease) starts the next ring, and every session attaches again.
 *   - Other shards: the ring is unchanged, because shard 0 owns it. The store receives the newest ring at startup.
 *   - Every shard: each slot's fence (its lowest accepted epoch) is raised to the highest epoch in the database.
 * Sets *epoch_p to that highest epoch, or to 0 if the shard never had a ring. Errors: MESH_CORRUPT; kv's own error
 * if kv has failed. */
mesh_err store_salvage_raise_epoch(store_kv *kv, uint32_t shard, bool whole, uint64_t *epoch_p);

/* Gives the database in path a new history ID (era), which invalidates all client cursors. It also raises the
 * generation, and makes the replica the only voter of its group. The database must not be open.
 * Use it on any copy that replaces a store's data: clients may have cursors beyond the end of the copy, and
 * must resync. A salvaged copy already has a new era. Errors: MESH_NOT_FOUND if path has no store database; others
 * as store_kv_open. why contains the reason. */
mesh_err store_salvage_new_era(const char *path, uint64_t *era_p, char *why, size_t why_size);
/* Sets the history ID (era) of an open database, and raises its generation, also above the one that is recorded next to
 * store_path. Errors: MESH_NOT_FOUND, MESH_CORRUPT, or store_kv_error if the database has failed. */
mesh_err store_salvage_put_era(store_kv *kv, uint64_t era, const char *store_path);
/* Calls store_consensus_detach, unless the database is empty. Errors: as that function. */
mesh_err store_salvage_detach(store_kv *kv, char *why, size_t why_size);
/* Adds to batch the rows that set a new history ID (era), and deletes the stored unread totals. The batch must be
 * written to a database that has the same rows as kv. cluster is the new cluster name, or NULL to keep it. Errors:
 * MESH_NOT_FOUND if kv is not a store database; MESH_CORRUPT. */
mesh_err store_salvage_era_row(store_kv *kv, uint64_t era, const char *cluster, store_kv_batch *batch);

#endif
