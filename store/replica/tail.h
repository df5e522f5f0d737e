/* The log tail: the committed entries that follow the snapshot from which a replica is being rebuilt.
 *
 * A large snapshot takes hours to fetch, and the other replicas cannot retain their logs for that long. The receiver
 * therefore fetches the new entries at the same time and stores them with the snapshot's rows. After it has switched to
 * the snapshot's database, the receiver applies those entries. It keeps fetching and applying until the next entry that
 * it needs is still in the leader's log. Only the receiver's disk limits the length of the tail. store/core/snapshot.c
 * drives these steps.
 *
 * The tail is outside Raft. It contains only committed commands, so any replica can serve it, and storing it
 * acknowledges nothing. Each response is stored as one row:
 *   \0Q u64be index of the last entry   Mesh__TailEntries
 * The rows form a chain: `after` in each row is the snapshot's index or the key of another row.
 *
 * After the receiver has switched to the new database, there are two cases (store/core/snapshot_tail.c):
 * - The leader still has all log entries that follow the snapshot. Raft sends those entries, and the receiver deletes
 *   the unused log tail.
 * - The leader has trimmed those entries and offers a second, newer snapshot. The receiver does not fetch it. Instead,
 *   it applies the log tail, and then further entries from any replica, up to the second snapshot's index. Its rows now
 *   match that snapshot, so it replaces only its log. The receiver handles each further offer this way, until the
 *   leader's log contains the next entry that it needs. */
#ifndef STORE_TAIL_H
#define STORE_TAIL_H

#include "mesh/base/clock.h"
#include "mesh/conf/conf.h"
#include "mesh/msg/out.h"
#include "store/consensus/consensus.h"
#include "store/kv/key.h"

#define STORE_TAIL_BYTES (256u * 1024) /* entry bytes per response; a larger entry is sent alone */
/* wait before the next request, after a response that reached the end of the log */
#define STORE_TAIL_POLL_MS 100
#define STORE_TAIL_TIMEOUT_MS 2000
#define STORE_TAIL_TRIES 5 /* a peer counts as failed after this many unanswered requests */

/* ---- serving ---- */

/* Responds with the committed commands after index ask->after. Only commands that this replica has already passed to
 * its state machine are included. If log compaction has removed the requested commands, the response has `gone` set
 * instead. `cons` is NULL if this replica has no data. `arena` is scratch memory. */
void store_tail_serve(store_consensus *cons, mesh_peer to, uint64_t corr, const Mesh__TailAsk *ask, mesh_arena *arena,
                      mesh_out *out);
/* Fills in the entries after body->after, and the flags, for a caller that sends the response itself. */
void store_tail_read(store_consensus *cons, mesh_arena *arena, Mesh__TailEntries *body);
bool store_tail_is_valid(const Mesh__TailEntries *body);

/* ---- fetching ---- */

typedef struct store_tail_request { /* all zeros before the first use */
    uint64_t corr;                  /* correlation ID of the pending request; 0 if there is none */
    uint64_t after;
    mesh_peer peer;
    uint64_t sent; /* number of requests sent */
    size_t source; /* selects the peer; advances after each response without entries */
    /* Failures since entries last arrived. A timeout adds 1. If a peer responds that it does not have the entries, that
     * adds STORE_TAIL_TRIES, the whole allowance for one peer. */
    unsigned failures;
    mesh_ms due; /* when the pending request times out, or the next one is sent */
} store_tail_request;

/* Requests the entries after index `after` from one of n peers, if a request is due. n must not be 0. Returns the next
 * deadline. */
mesh_ms store_tail_ask(store_tail_request *request, const mesh_peer *peers, size_t n, uint64_t after, mesh_time now,
                       mesh_out *out);
/* Handles a response to store_tail_ask. Returns MESH_OK if the response contains the next log entries after index
 * `after`, which the caller must then store. Errors: MESH_AGAIN if the response is late or empty, or the peer does not
 * have the entries; MESH_MALFORMED. */
mesh_err store_tail_receive(store_tail_request *request, mesh_peer from, const Mesh__Msg *msg, uint64_t after,
                            mesh_time now);
/* Returns true if the caller should give up on the n peers. That is the case once request->failures, a total over all
 * peers, reaches n * STORE_TAIL_TRIES. */
bool store_tail_exhausted(const store_tail_request *request, size_t n);

/* ---- the stored rows ---- */

/* Encodes a list of log entries as one database row, in `key` and `value`. store_tail_receive must have accepted the
 * list. Returns the index of the last log entry. */
uint64_t store_tail_row(const Mesh__TailEntries *entries, store_key *key, mesh_buf *value);
/* Returns the index of the last log entry in the rows written with store_tail_row, or 0 if there are no such rows. A
 * read error puts kv into the failed state. */
uint64_t store_tail_end(store_kv *kv);
/* Finds the stored row that holds the first log entries after index `applied`, and passes these entries to the
 * callback. Errors: MESH_NOT_FOUND if there is no such row; MESH_CORRUPT; MESH_IO. */
mesh_err store_tail_replay(store_kv *kv, uint64_t applied, mesh_arena *arena, store_committed *committed, void *arg);
/* Deletes one batch of rows that are no longer needed. Each row holds several log entries, and its key is the index of
 * the last one. Deletes rows with keys from `from` up to `applied`. Returns the key of the next remaining row, or 0 if
 * there is none. */
uint64_t store_tail_drop(store_kv *kv, uint64_t from, uint64_t applied);

#endif
