/* The sending side of a snapshot transfer, and the protocol definitions shared by both sides. Any replica can send its
 * rows, chunk by chunk, to another replica of the shard or to an operator who is taking a backup. The receiving side is
 * store/replica/fetch.h.
 *
 * The receiver requests a chunk (StateAsk), writes it to disk, and requests the next one. A session consists of a view
 * of the database (store/kv/kv.h) and a read position. The receiver therefore gets a consistent point-in-time snapshot
 * however long the transfer takes, while writes continue. A repeated request for the most recent chunk returns the same
 * bytes, so requests and chunks may be lost, duplicated or delayed.
 *
 * A snapshot starts with the row that holds the index of the last applied log entry (key 0x00 'A'). All tables
 * follow. Other rows whose key starts with 0x00 are local to a replica and are not sent. Each chunk has a checksum.
 * The last chunk also has a digest that chains all checksums, which detects chunks that are missing, duplicated or
 * from another session.
 *
 * A request is rejected with:
 *   FAULT_DENIED       the receiver belongs to another cluster, or is neither a store of this shard nor an operator
 *   FAULT_UNAVAILABLE  this replica's rows are older than requested, or cannot be read
 *   FAULT_BUSY         STORE_TRANSFER_SESSIONS sessions are already open, or the archiver must wait for a purge
 *   FAULT_NOT_FOUND    the session timed out, its receiver opened a new one, or this store restarted
 * Malformed requests are counted and dropped. */
#ifndef STORE_TRANSFER_H
#define STORE_TRANSFER_H

#include "mesh/clock.h"
#include "mesh/conf/conf.h"
#include "mesh/msg/out.h"
#include "store/kv/kv.h"

#define STORE_TRANSFER_CHUNK (256u * 1024) /* row bytes per chunk; a larger row is sent alone */
/* Hard limit on the total size of a chunk's rows. A chunk exceeds STORE_TRANSFER_CHUNK only if it holds a single large
 * row. Even the largest row, a chat entry, fits this limit, because it arrived in a request of at most STORE_MSG_MAX
 * bytes. A chunk of this size still fits in MESH_MSG_MAX. The exception is an outbox row with an extreme number of
 * notices, which fails transfers until it is delivered. */
#define STORE_TRANSFER_ROWS_MAX (1010u * 1024)
#define STORE_TRANSFER_SESSIONS 2   /* concurrent sessions, one per receiver */
#define STORE_TRANSFER_IDLE_MS 5000 /* idle timeout of a session */
/* How long the Raft log is kept after a snapshot transfer completes, because the receiver still needs the entries that
 * follow the snapshot. */
#define STORE_TRANSFER_GRACE_MS 30000
#define STORE_TRANSFER_RATE_MIN (256u * 1024) /* minimum bytes per second; at lower rates, receivers would time out */
#define STORE_TRANSFER_NONE UINT64_MAX        /* in place of a log index: no receiver needs the log */
#define STORE_TRANSFER_SUM 32                 /* size of a checksum and of the digest (BLAKE2b) */

typedef struct store_transfer store_transfer;

typedef struct store_transfer_conf {
    const mesh_conf *conf; /* borrowed; must outlive the transfer object */
    mesh_peer self;        /* the store that sends the snapshots */
    uint64_t boot;         /* base for session IDs; must differ between processes */
    uint64_t rate;         /* bytes per second across all sessions; 0 means unlimited */
} store_transfer_conf;

typedef struct store_transfer_counts {
    uint64_t sessions;              /* sessions opened */
    uint64_t chunks, retransmitted; /* chunks sent, and how many of them were retransmissions */
    uint64_t bytes;                 /* row bytes sent */
    uint64_t refused, bad;          /* requests rejected with a fault; malformed requests dropped */
} store_transfer_counts;

/* kv is borrowed. Destroy the transfer object before closing kv. */
store_transfer *store_transfer_new(const store_transfer_conf *conf, store_kv *kv);
void store_transfer_destroy(store_transfer **transfer_p);

/* Returns true if msg is for store_transfer_message: a StateAsk or StateDone. */
bool store_transfer_handles(const Mesh__Msg *msg);
/* Sets the era of the store's rows. A store that has missed a restore, and is cut off from the other replicas, does not
 * know that its rows are outdated. The archiver therefore names the era that it expects. */
void store_transfer_set_era(store_transfer *transfer, uint64_t era);
/* Handles a StateAsk or StateDone message. Faults are sent immediately; chunks are sent by store_transfer_turn. msg is
 * not retained. */
void store_transfer_message(store_transfer *transfer, mesh_peer from, const Mesh__Msg *msg, mesh_time now,
                            mesh_out *out);
/* Sends at most one chunk and closes idle sessions. Returns the next deadline: now if another chunk is due, or
 * MESH_NEVER if there is nothing to wait for. */
mesh_ms store_transfer_turn(store_transfer *transfer, mesh_time now, mesh_out *out);

typedef enum store_transfer_admission {
    STORE_TRANSFER_ADMIT_ALL,
    STORE_TRANSFER_ADMIT_OPEN, /* an open session continues, and new ones are rejected */
    STORE_TRANSFER_ADMIT_NONE  /* also ends an open session */
} store_transfer_admission;

/* Limits the archiver's sessions until the next call. */
void store_transfer_admit_archiver(store_transfer *transfer, store_transfer_admission admission);
bool store_transfer_has_view(const store_transfer *transfer); /* true while any session is open */
/* Returns for how long the archiver has been trying to fetch a complete snapshot from this store, or 0. */
mesh_ms store_transfer_base_ms(const store_transfer *transfer, mesh_ms now);

/* Returns the index after which the Raft log must be kept for replicas that fetch a snapshot from this store. This is
 * the lowest applied index of any snapshot that is being sent, or was completed in the last STORE_TRANSFER_GRACE_MS.
 * Snapshots for backups do not count. Returns STORE_TRANSFER_NONE if there is no such snapshot. Any received message or
 * call of store_transfer_turn can change the result. */
uint64_t store_transfer_oldest(const store_transfer *transfer);
store_transfer_counts store_transfer_counted(const store_transfer *transfer);

/* ---- shared by sender and receiver ---- */

/* Computes the checksum of a chunk, covering all fields except sum and digest. */
void store_transfer_sum(const Mesh__StateChunk *chunk, uint8_t sum[STORE_TRANSFER_SUM]);
/* Folds a chunk's checksum into the digest, which starts as all zeros. */
void store_transfer_chain(uint8_t digest[STORE_TRANSFER_SUM], const uint8_t sum[STORE_TRANSFER_SUM]);
/* Returns true if the row with this key belongs in a snapshot. That applies to all table rows and to the row with
 * the applied index. Other rows whose key starts with 0x00 are local to a replica. */
bool store_transfer_includes(mesh_slice key);
/* Decodes the applied index from the value of the row that stores it (\0A). Errors: MESH_MALFORMED. */
MESH_MUST mesh_err store_transfer_applied(mesh_slice value, uint64_t *index_p);
/* Returns true if peer is another store of self's shard. */
bool store_transfer_is_replica(const mesh_conf *conf, mesh_peer self, mesh_peer peer);

#endif
