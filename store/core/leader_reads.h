/* Linearizable reads.
 *
 * A leader that was suspended or partitioned may not know that it has been replaced. Its writes cannot reach a majority
 * and are never acknowledged, but its reads could miss newer writes. A read therefore waits for a log entry that was
 * submitted after the read arrived. If that entry commits, this replica was still the leader when the read arrived. The
 * read then sees every write that was acknowledged before the read was sent.
 *
 * All reads that arrive in one event loop iteration wait for the same entry, which also carries that iteration's
 * writes. A group with one voter cannot have another leader, so it serves reads immediately. */
#ifndef STORE_LEADER_READS_H
#define STORE_LEADER_READS_H

#include "store/core/held.h"

typedef struct store_queued_read store_queued_read;

typedef struct store_leader_reads { /* initially zero */
    store_queued_read *first, *last;
    store_queued_read *unconfirmed, *unstamped; /* the first such read, or NULL */
    size_t n_confirmed, bytes;
} store_leader_reads;

/* Serves a read, or queues it until this replica has confirmed that it is still the leader. Errors: MESH_FULL if the
 * queue would exceed STORE_READS_MAX bytes. */
mesh_err store_leader_reads_add(store_core *core, const store_request *request);
/* Returns true if a queued read still needs a new Raft log entry, whose commit will prove that this replica is still
 * the leader. */
bool store_leader_reads_unstamped(const store_leader_reads *reads);
/* Call after submitting the Raft log entry at `index`. The reads queued since the previous call will wait for this
 * entry. */
void store_leader_reads_stamp(store_leader_reads *reads, uint64_t index);
/* Call after applying the entry at `index`, which this leader has submitted. */
void store_leader_reads_confirm(store_leader_reads *reads, uint64_t index);
/* Serves confirmed reads for one phase of the turn (store/core/overload.h), and drops those that have expired. Returns
 * the next deadline. */
mesh_ms store_leader_reads_turn(store_core *core);
size_t store_leader_reads_ready(const store_leader_reads *reads); /* the number of confirmed reads */
/* Rejects all waiting reads with FAULT_NOT_LEADER. */
void store_leader_reads_refuse(store_core *core);
/* Cancels the responses to a peer that is down. */
void store_leader_reads_cancel_peer(store_leader_reads *reads, mesh_peer peer);
void store_leader_reads_fini(store_leader_reads *reads);

#endif
