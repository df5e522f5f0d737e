/* Log retention for lagging replicas: prevents compaction of entries that another replica still needs.
 *
 * A lagging replica needs the log entries after some index, normally the last index in its own log. While fetching a
 * snapshot (store/replica/fetch.h), the replica instead needs the entries after the snapshot. The replica sends the
 * index to every store of its shard in a StateHold message, called a hold. It repeats the hold every
 * STORE_LOG_RETENTION_SEND_MS, also after installing the snapshot. Once it has caught up, it sends index 0.
 *
 * Without holds, a busy shard would compact exactly the entries that the receiver needs after a long snapshot
 * transfer. Every store therefore retains its log above the lowest index that it has received. Followers do so too,
 * because any of them may be the leader when the transfer completes.
 *
 * A hold expires after STORE_TRANSFER_GRACE_MS. A hold below the start of this store's log is ignored, because those
 * entries are already gone. store/core/snapshot.c drops a hold if the retained log exceeds store.log_hold_mib or
 * STORE_LOG_RETENTION_ENTRIES, or if disk space is low. The log is then compacted.
 *
 * A replica that fetches a snapshot also saves the newer entries itself (store/replica/tail.h). Its hold has a
 * second index, `tail`: the last entry that it has saved. A store that cannot retain the whole requested log retains
 * only the entries after `tail`. The replica has to start over with a new snapshot only if those entries are
 * compacted too. */
#ifndef STORE_LOG_RETENTION_H
#define STORE_LOG_RETENTION_H

#include "mesh/base/clock.h"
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
 * request. While a replica is rebuilt from a snapshot, it saves the newer entries separately (store/replica/tail.h).
 * `tail` is the index of the last one saved, or 0. Set `copies` while fetching a snapshot that will be installed at
 * `index`. A change of that flag makes the request due immediately. `up` is indexed by peer and is 0 for a link that is
 * down. Returns the next deadline. */
mesh_ms store_log_retention_send(store_log_retention *retain, uint64_t index, uint64_t tail, bool copies,
                                 const uint64_t *up, mesh_time now, mesh_out *out);

/* ---- on the other stores ---- */

/* Records a peer's request to keep the log entries after some index. `first` is the lowest index from which a
 * replica can still catch up using this store's log. Errors: MESH_MALFORMED if peer is not another store of this
 * shard or the message is for another shard. */
mesh_err store_log_retention_receive(store_log_retention *retain, mesh_peer peer, const Mesh__StateHold *msg,
                                     uint64_t first, mesh_time now);
/* Returns true if a log of this size may be retained for lagging replicas. limit is in bytes. */
bool store_log_retention_fits(uint64_t bytes, uint64_t entries, uint64_t limit);

typedef struct store_log_hold {
    uint64_t index; /* the peer asks this store to keep the log entries after `index` */
    /* If that is too much to keep, the entries after `tail` are enough, because the peer has saved the earlier ones
     * itself. Never less than `index`. */
    uint64_t tail;
} store_log_hold;
/* Fills `holds` with the log range that each lagging peer needs, in config order, and returns the count. `first` is the
 * lowest index from which a replica can still catch up using this store's log. If a peer asked for an `index` below
 * `first`, its `index` is raised to its `tail`. The peer is omitted if its `tail` is also below `first`, or if its
 * request has expired. */
size_t store_log_retention_holds(const store_log_retention *retain, uint64_t first, mesh_time now,
                                 store_log_hold holds[MESH_REPLICAS_MAX]);

#endif
