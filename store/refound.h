/* Turns a replica into a new single-voter group that keeps the replica's rows but not its Raft log. `parley store
 * salvage` does this to the database that it recovers. In a single-store shard, the store also does it at startup if
 * its log is damaged but all damaged entries were already applied. */
#ifndef STORE_REFOUND_H
#define STORE_REFOUND_H

#include "mesh/conf/conf.h"
#include "store/consensus/consensus.h"
#include "store/kv/kv.h"

typedef struct store_refounded {
    /* These two count the log entries that were still unapplied when store_refound was called. `proven` counts those
     * known to be committed, and `unproven` counts the rest. */
    uint64_t proven, unproven;
    uint64_t index; /* the last applied entry */
} store_refounded;

/* Adds outbox rows to the batch that founds the group. Each row takes the next index after *index_p, and advances
 * it. */
typedef mesh_err store_refound_repair(store_kv *kv, store_kv_batch *batch, uint64_t *index_p);

/* Reads the index of the last applied log entry from `kv`, and calls store_consensus_inspect with that index. Errors:
 * as store_consensus_inspect. */
mesh_err store_refound_inspect(store_kv *kv, store_raft_summary *summary, char *why, size_t why_size);
/* Applies the Raft log entries that are known to be committed and, unless `cut` is set, all later ones. Then deletes
 * the log and creates a new Raft group with self as its only voter. `repair` may be NULL. Errors: MESH_CORRUPT if an
 * entry is missing; as store_fsm_new, `repair` and store_kv_error. */
mesh_err store_refound(const mesh_conf *conf, mesh_peer self, const store_raft_summary *summary, bool cut,
                       store_refound_repair *repair, store_kv *kv, store_refounded *n, char *why, size_t why_size);
/* Repairs the closed database of a store that is the only one of its shard. Two kinds of damage can be repaired:
 * damaged log entries that were already applied to the rows, and the loss of the last log file if that file was empty.
 * Logs the repair. Errors: MESH_NO_SPACE; MESH_CORRUPT if the database has other damage. */
mesh_err store_refound_damaged_log(const mesh_conf *conf, mesh_peer self, const char *path, store_kv_options options);

#endif
