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

#include "store/core/core_state.h"

/* Queues a read until this replica has confirmed that it is still the leader. Errors: MESH_FULL if the queue would
 * exceed STORE_READS_MAX bytes. */
MESH_MUST mesh_err store_leader_reads_add(store_core *core, mesh_peer from, mesh_slice packed);
/* Returns true if a queued read still needs a new Raft log entry, whose commit will prove that this replica is still
 * the leader. */
bool store_leader_reads_unstamped(const store_core *core);
/* Call after submitting the Raft log entry at `index`. The reads queued since the previous call will wait for this
 * entry, because its commit proves that this replica is still the leader. */
void store_leader_reads_stamp(store_core *core, uint64_t index);
/* Serves the reads that wait for an entry up to `index`, which was just applied. */
void store_leader_reads_answer(store_core *core, uint64_t index);
/* Rejects all waiting reads with FAULT_NOT_LEADER. */
void store_leader_reads_refuse(store_core *core);
/* Cancels the responses to a peer that is down. */
void store_leader_reads_cancel_peer(store_core *core, mesh_peer peer);

#endif
