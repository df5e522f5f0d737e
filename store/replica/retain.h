/* store/replica/retain.h: which part of the log this store keeps because another replica still needs it.
 *
 * A replica needs the log from some index on until it follows its leader. That index is its own last entry or, while
 * it fetches a copy of the rows (store/replica/fetch.h), the entry that the copy will be installed at. It sends the
 * index (StateHold) to every store of its shard: at once, then every STORE_RETAIN_SEND_MS, also after it has switched
 * to the copy. When it follows its leader, it sends 0.
 *
 * Danger: while a long copy is made, a shard under load would trim exactly the entries that the receiver needs next.
 * So every store keeps its log above the lowest index it received. Followers keep it too, because any of them may
 * lead when the copy is complete.
 *
 * A received index counts for STORE_TRANSFER_GRACE_MS.
 * An index below the start of this store's log changes nothing: those entries are gone already.
 * store/snapshot.c drops what passes the limits (store.log_hold_mib, STORE_RETAIN_ENTRIES, too little free space): the
 * log is trimmed, and the replica that needed it begins again with another copy. */
#ifndef STORE_RETAIN_H
#define STORE_RETAIN_H

#include "mesh/clock.h"
#include "mesh/conf/conf.h"
#include "mesh/msg/out.h"

#define STORE_RETAIN_SEND_MS 1000
#define STORE_RETAIN_ENTRIES 2000000 /* log entries kept for replicas that are behind: each costs some memory */
#define STORE_RETAIN_NONE UINT64_MAX

typedef struct store_retain store_retain;

/* conf is borrowed. */
store_retain *store_retain_new(const mesh_conf *conf, mesh_peer self);
void store_retain_destroy(store_retain **retain_p);

/* ---- at a replica that is behind ---- */

/* Send the index to the other stores, if it is time.
 * index: this replica needs the log after it; 0: it needs none.
 * copies: index is where a copy will be installed. A change of copies is sent at once.
 * up: by peer, 0: the link is down. Returns the next deadline. */
mesh_ms store_retain_send(store_retain *retain, uint64_t index, bool copies, const uint64_t *up, mesh_time now,
                          mesh_out *out);

/* ---- at the other stores ---- */

/* Remember the index that peer sent. first: the lowest index after which this store's log can continue.
 * Errors: MESH_MALFORMED peer is not another store of this shard, or the message is about another shard. */
MESH_MUST mesh_err store_retain_receive(store_retain *retain, mesh_peer peer, const Mesh__StateHold *msg,
                                        uint64_t first, mesh_time now);
/* May so much log be kept for replicas that are behind? limit: in bytes. */
bool store_retain_fits(uint64_t bytes, uint64_t entries, uint64_t limit);
/* The indexes that count now, in the order of the config; none is below first. Returns how many. */
size_t store_retain_indexes(const store_retain *retain, uint64_t first, mesh_time now,
                            uint64_t indexes[MESH_REPLICAS_MAX]);

#endif
