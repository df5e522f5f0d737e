/* Replaces a replica's Raft log with a new single-voter group that has the same rows. Salvage does this to its copy.
 * The only store of a shard does it at startup if log entries that it has already applied are damaged. */
#ifndef STORE_REFOUND_H
#define STORE_REFOUND_H

#include "mesh/conf/conf.h"
#include "store/consensus/consensus.h"
#include "store/kv/kv.h"

typedef struct store_refounded {
    uint64_t proven, unproven; /* numbers of unapplied command entries that were, and were not, provably committed */
    uint64_t index;            /* the last applied entry */
} store_refounded;

/* Reads the applied index from the rows and calls store_consensus_inspect with it. Errors: as
 * store_consensus_inspect. */
MESH_MUST mesh_err store_refound_inspect(store_kv *kv, store_raft_summary *summary, char *why, size_t why_size);
/* Applies the provably committed entries and, unless cut is set, the rest of the log. Then deletes the log and founds
 * a new group with self as its only voter. Errors: MESH_CORRUPT if an entry is missing; as store_fsm_new and
 * store_kv_error. */
MESH_MUST mesh_err store_refound(const mesh_conf *conf, mesh_peer self, const store_raft_summary *summary, bool cut,
                                 store_kv *kv, store_refounded *n, char *why, size_t why_size);
/* Repairs the closed database of a shard's only store if nothing but log entries that its rows already reflect is
 * damaged, or if the empty last log file is missing. Logs the repair. Errors: MESH_NO_SPACE; MESH_CORRUPT if the
 * database has other damage. */
MESH_MUST mesh_err store_refound_damaged_log(const mesh_conf *conf, mesh_peer self, const char *path,
                                             store_kv_options options);

#endif
