/* store/replica/transfer.h: the giving side of a copy, and what both sides must agree on. Any replica gives its rows,
 * chunk by chunk, to another replica of the shard or to an operator who makes a backup. The receiving side is
 * store/replica/fetch.h.
 *
 * The receiver requests a chunk (StateAsk), puts it on its disk, and requests the next one. A session is a view of the
 * database (store/kv/kv.h) and how far it was read. So a receiver gets the rows of one moment however long the copy
 * takes, and writes continue meanwhile. A repeated request for the last chunk is answered with the same bytes, so
 * requests and chunks may be lost, doubled and late.
 *
 * A copy is the applied row (\0A), which has the log index that the rows stand for, then all tables. The other rows
 * whose key begins with 0x00 belong to this replica alone and are not given. Each chunk has a checksum. The last chunk
 * also has the digest, which chains all checksums: so no chunk can be missing, doubled or from another session.
 *
 * What goes wrong, and is answered with a Fault:
 *   the receiver is neither a store of this shard nor an operator, or of another cluster -> FAULT_DENIED
 *   this replica's rows are older than what is wanted, or cannot be read -> FAULT_UNAVAILABLE
 *   STORE_TRANSFER_SESSIONS are open -> FAULT_BUSY
 *   the session was idle, its receiver began another, or this store restarted -> FAULT_NOT_FOUND
 * A malformed request is counted and dropped. */
#ifndef STORE_TRANSFER_H
#define STORE_TRANSFER_H

#include "mesh/clock.h"
#include "mesh/conf/conf.h"
#include "mesh/msg/out.h"
#include "store/kv/kv.h"

#define STORE_TRANSFER_CHUNK (256u * 1024) /* bytes of rows in a chunk, or one row if that is larger */
/* No row is so large: an entry comes in a message of STORE_MSG_MAX. With the rest it fits into MESH_MSG_MAX. */
#define STORE_TRANSFER_ROWS_MAX (1010u * 1024)
#define STORE_TRANSFER_SESSIONS 2   /* at a time, of different receivers */
#define STORE_TRANSFER_IDLE_MS 5000 /* a session without requests for so long is closed */
/* A receiver that has all rows still needs the log after them: that log is kept for so long. */
#define STORE_TRANSFER_GRACE_MS 30000
#define STORE_TRANSFER_RATE_MIN (256u * 1024) /* a lower rate counts as this one: receivers would give up */
#define STORE_TRANSFER_NONE UINT64_MAX        /* no receiver needs the log */
#define STORE_TRANSFER_SUM 32                 /* bytes of a checksum and of the digest (BLAKE2b) */

typedef struct store_transfer store_transfer;

typedef struct store_transfer_conf {
    const mesh_conf *conf; /* borrowed for the object's life */
    mesh_peer self;        /* a store */
    uint64_t boot;         /* another one in each process: session ids grow from it */
    uint64_t rate;         /* bytes a second, all sessions together; 0 = no limit */
} store_transfer_conf;

typedef struct store_transfer_counts {
    uint64_t sessions;      /* opened */
    uint64_t chunks, again; /* given; again: of these, repeated ones */
    uint64_t bytes;         /* of rows given */
    uint64_t refused, bad;  /* requests answered with a fault; malformed ones, dropped */
} store_transfer_counts;

/* kv is borrowed; destroy this before it is closed. */
store_transfer *store_transfer_new(const store_transfer_conf *conf, store_kv *kv);
void store_transfer_destroy(store_transfer **transfer_p);

/* Is msg for store_transfer_message? (StateAsk, StateDone.) */
bool store_transfer_takes(const Mesh__Msg *msg);
/* One such message from peer. Faults go to out at once, chunks in store_transfer_turn. msg is borrowed for the call. */
void store_transfer_message(store_transfer *transfer, mesh_peer from, const Mesh__Msg *msg, mesh_time now,
                            mesh_out *out);
/* Give one chunk at most, if one is due; close idle sessions. Returns the next deadline: now, if another chunk is due
 * already; MESH_NEVER, if there is none. */
mesh_ms store_transfer_turn(store_transfer *transfer, mesh_time now, mesh_out *out);

/* The receivers of copies need the log above this index: the lowest one that the rows of an open session stand for, or
 * of a session that was given completely in the last STORE_TRANSFER_GRACE_MS. A backup needs no log.
 * STORE_TRANSFER_NONE: there is no such session. Messages and turns change it. */
uint64_t store_transfer_oldest(const store_transfer *transfer);
store_transfer_counts store_transfer_counted(const store_transfer *transfer);

/* ---- what both sides agree on ---- */

/* The checksum of a chunk: of everything in it but sum and digest. */
void store_transfer_sum(const Mesh__StateChunk *chunk, uint8_t sum[STORE_TRANSFER_SUM]);
/* Add a chunk's checksum to the digest, which is all 0 at first. */
void store_transfer_chain(uint8_t digest[STORE_TRANSFER_SUM], const uint8_t sum[STORE_TRANSFER_SUM]);
/* May this row be copied? The applied row and all tables; nothing else that begins with 0x00. */
bool store_transfer_copies(mesh_slice key);
/* The index in a value of the applied row. Errors: MESH_MALFORMED. */
MESH_MUST mesh_err store_transfer_applied(mesh_slice value, uint64_t *index_p);
/* Is peer another store of self's shard? */
bool store_transfer_is_replica(const mesh_conf *conf, mesh_peer self, mesh_peer peer);

#endif
