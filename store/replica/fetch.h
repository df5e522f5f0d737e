/* The receiving side of a snapshot transfer. It fetches the rows of another replica of the shard, chunk by chunk, into
 * the incoming database (<path>/incoming, store/kv/kv.h). The sending side is store/replica/transfer.h.
 *
 * Each chunk is verified and written to disk together with a progress note before it is acknowledged. A receiver that
 * restarts resumes from this note, provided that the sender still has the session.
 *
 * The receiver allows one chunk more in flight than has arrived in the last STORE_FETCH_QUEUE_MS. That fills a fast
 * link with a long round trip, but does not make other messages wait behind many chunks on a slow one.
 *
 * Failure handling:
 *   - No response: retry after STORE_FETCH_TIMEOUT_MS. After STORE_FETCH_TRIES requests, try the next peer. That
 *     discards the progress, so first wait for as long as the session has run, up to store_fetch_conf.patience_ms.
 *   - The peer rejects the request, or its rows are too old: try the next peer.
 *   - The peer has restarted and lost the session: start over with the same peer.
 *   - A checksum, the digest or the rows are invalid: count the error and start over with the next peer.
 *   - All peers have failed: wait for STORE_FETCH_BACKOFF_MS, then start over.
 *   - The local disk fails or is full: stop, and store_fetch_state returns the error. No other failure ends a fetch. */
#ifndef STORE_FETCH_H
#define STORE_FETCH_H

#include "mesh/base/clock.h"
#include "mesh/conf/conf.h"
#include "mesh/msg/out.h"
#include "store/kv/kv.h"

#define STORE_FETCH_TIMEOUT_MS 2000
#define STORE_FETCH_TRIES 5
#define STORE_FETCH_BACKOFF_MS 1000
#define STORE_FETCH_PEERS 16
#define STORE_FETCH_QUEUE_MS 500

typedef struct store_fetch store_fetch;

typedef struct store_fetch_conf {
    const mesh_conf *conf;    /* borrowed; must outlive the fetch */
    mesh_peer self;           /* a store of the shard, or an operator */
    const char *path;         /* directory of the live database; the string is copied */
    store_kv_options options; /* for the incoming database */
    uint64_t seed;            /* seeds the correlation IDs; must differ between processes */
    mesh_ms patience_ms;      /* the longest wait for a silent peer; 0 means STORE_TRANSFER_IDLE_MS */
} store_fetch_conf;

typedef struct store_fetch_counts {
    uint64_t chunks, bytes; /* chunks written to disk, and the size of their rows */
    uint64_t repeated;      /* those of `chunks` whose peer had already started over more than once */
    uint64_t rows_bad;      /* invalid chunks */
    uint64_t requests;      /* requests sent */
    uint64_t begun;         /* times that the fetch started from the first chunk */
    uint64_t resumed;       /* 1 if this fetch resumed the transfer of an earlier process */
} store_fetch_counts;

/* Starts a fetch, or resumes the one that an earlier process left. A partial snapshot that cannot be resumed is
 * deleted. peers lists 1 to STORE_FETCH_PEERS sources in order of preference and is copied. wanted is the minimum
 * applied index of the snapshot and must be above 0. Errors are reported by store_fetch_state. */
store_fetch *store_fetch_new(const store_fetch_conf *conf, const mesh_peer *peers, size_t n, uint64_t wanted,
                             mesh_time now);
/* Adds a newly connected peer to the list of sources, unless it is already listed or the list is full. */
void store_fetch_offer(store_fetch *fetch, mesh_peer peer);
/* Frees the fetch, but keeps the fetched chunks on disk for the next store_fetch_new. To delete them, call
 * store_kv_incoming_discard. */
void store_fetch_destroy(store_fetch **fetch_p);

/* Returns true if msg is for store_fetch_message: a StateChunk, or a Fault in response to the pending request. */
bool store_fetch_handles(const store_fetch *fetch, const Mesh__Msg *msg);
/* Handles a message for which store_fetch_handles returned true. Late and duplicate messages are ignored. Blocks until
 * the chunk is synced to disk. */
void store_fetch_message(store_fetch *fetch, mesh_peer from, const Mesh__Msg *msg, mesh_time now, mesh_out *out);
/* Sends requests and handles timeouts. Returns the next deadline, or MESH_NEVER once the fetch has ended. */
mesh_ms store_fetch_turn(store_fetch *fetch, mesh_time now, mesh_out *out);

/* Returns MESH_AGAIN while the fetch is in progress, and MESH_OK once all rows are verified and on disk; the caller
 * then calls store_fetch_finish. MESH_NO_SPACE, MESH_IO and MESH_CORRUPT mean that the local disk failed: destroy the
 * fetch, discard the partial snapshot, and start over when the disk works again. */
mesh_err store_fetch_state(const store_fetch *fetch);
uint64_t store_fetch_index(const store_fetch *fetch);   /* the snapshot's applied index; 0 before the first chunk */
mesh_peer store_fetch_source(const store_fetch *fetch); /* the peer that sends the snapshot, or has sent it */
/* Returns the last log index that the incoming database covers, either through the snapshot's rows or through the
 * entries stored after them (store/replica/tail.h). Returns 0 before the first chunk, during a backoff and after a
 * failure. */
uint64_t store_fetch_tail_end(const store_fetch *fetch);
/* Stores one row of Raft log entries in the incoming database. The entries must continue from the index that
 * store_fetch_tail_end() returns, which must not be 0, and end at index `last`. Errors are reported by
 * store_fetch_state. */
void store_fetch_tail_put(store_fetch *fetch, mesh_slice key, mesh_slice value, uint64_t last);
/* Writes the batch `extra`, which holds the rows that Raft needs, and marks the snapshot as complete. The batch is
 * cleared for reuse. Call this once, after store_fetch_state has returned MESH_OK; only store_fetch_destroy may follow.
 * The caller then closes the live database, calls store_kv_switch and reopens the database. Any write to the live
 * database after this call is lost in the switch. Errors: as store_kv_incoming_finish. */
mesh_err store_fetch_finish(store_fetch *fetch, store_kv_batch *extra);
/* Returns true if peer has refused because one of its table files is damaged. */
bool store_fetch_is_damaged(const store_fetch *fetch, mesh_peer peer);
store_fetch_counts store_fetch_counted(const store_fetch *fetch);

#endif
