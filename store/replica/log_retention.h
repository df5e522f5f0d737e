/* Log retention for lagging replicas: prevents compaction of entries that another replica still needs.
 *
 * Until a replica has caught up with its leader, it needs the log after some index. Normally that is its own last
 * index. While it fetches a snapshot (store/replica/fetch.h), it is the index at which the snapshot will be installed.
 * The replica sends this index to every store of its shard in a StateHold message, called a hold. It repeats the hold
 * every STORE_LOG_RETENTION_SEND_MS, also after installing the snapshot. Once it has caught up, it sends index 0.
 *
 * Without holds, a busy shard would compact exactly the entries that the receiver needs after a long snapshot
 * transfer. Every store therefore retains its log above the lowest index that it has received. Followers do so too,
 * because any of them may be the leader when the transfer completes.
 *
 * A hold expires after STORE_TRANSFER_GRACE_MS. A hold below the start of this store's log is ignored, because those
 * entries are already gone. store/snapshot.c drops a hold that exceeds a limit (store.log_hold_mib,
 * STORE_LOG_RETENTION_ENTRIES or low disk space). The log is then compacted.
 *
 * A replica that is being rebuilt also stores the new entries itself (store/replica/tail.h). Its hold has a second
 * index, `tail`: the last entry that it has stored. A store that cannot retain the whole requested log retains only the
 * entries after `tail`. The replica has to start over with a new snapshot only if those entries are compacted too. */
#ifndef STORE_LOG_RETENTION_H
#define STORE_LOG_RETENTION_H

#include "mesh/clock.h"
#include "mesh/conf/conf.h"
#include "mesh/msg/out.h"

#define STORE_LOG_RETENTION_SEND_MS 1000
#define STORE_LOG_RETENTION_ENTRIES 2000000 /* maximum entries retained for lagging replicas; each uses some memory */
#define STORE_LOG_RETENTION_NONE UINT64_MAX

typedef struct store_log_retention store_log_retention;

/* conf is borrowed. */
store_log_retention *store_log_retention_new(const mesh_conf *conf, mesh_peer self);
void store_log_retention_destroy(store_log_retention **retain_p);
void store_log_retention_nodes_added(store_log_retention *retain); /* call after nodes were added to the config */

/* ---- on the lagging replica ---- */

/* Asks the other stores to keep their log entries after `index`, if such a request is due. Index 0 withdraws the
 * request. `tail` is the last entry that this replica has stored outside its log (store/replica/tail.h), or 0. `copies`
 * is true if this replica is fetching a snapshot that will be installed at `index`. When `copies` changes, the request
 * is sent immediately. `up` is indexed by peer and is 0 for a link that is down. Returns the next deadline. */
mesh_ms store_log_retention_send(store_log_retention *retain, uint64_t index, uint64_t tail, bool copies,
                                 const uint64_t *up, mesh_time now, mesh_out *out);

/* ---- on the other stores ---- */

/* Records a peer's request to keep the log entries after some index. `first` is the lowest index from which a
 * replica can still catch up using this store's log. Errors: MESH_MALFORMED if peer is not another store of this
 * shard or the message is for another shard. */
MESH_MUST mesh_err store_log_retention_receive(store_log_retention *retain, mesh_peer peer, const Mesh__StateHold *msg,
                                               uint64_t first, mesh_time now);
/* Returns true if a log of this size may be retained for lagging replicas. limit is in bytes. */
bool store_log_retention_fits(uint64_t bytes, uint64_t entries, uint64_t limit);

typedef struct store_log_hold {
    uint64_t index; /* the peer asks for the entries after this index */
    uint64_t tail;  /* if necessary, the peer can do without the entries up to this index; at least `index` */
} store_log_hold;
/* Lists the lagging peers' requests to keep the Raft log, in config order, and returns their number. `first` is the
 * lowest index from which a replica can still catch up using this store's log. If a request's `index` is below `first`,
 * the list has the request's `tail` in its place. A request is skipped if it has expired, or if both `index` and `tail`
 * are below `first`. */
size_t store_log_retention_holds(const store_log_retention *retain, uint64_t first, mesh_time now,
                                 store_log_hold holds[MESH_REPLICAS_MAX]);

#endif
