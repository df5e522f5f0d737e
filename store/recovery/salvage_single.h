/* Turns a copy of one replica into a new single-voter Raft group. Used only by `parley store salvage`. */
#ifndef STORE_SALVAGE_SINGLE_H
#define STORE_SALVAGE_SINGLE_H

#include "store/consensus/consensus.h"
#include "store/recovery/salvage.h"

/* Applies the Raft log entries that are known to be committed and, unless r->cut is set, all later ones, but none
 * from r->before on. Then deletes the log and creates a new Raft group with self as its only voter. Errors: as
 * store_salvage_replay_replica. */
mesh_err store_salvage_single(const store_salvage_replica *r, mesh_peer self, const store_raft_summary *summary,
                              store_kv *kv, char *why, size_t why_size);

#endif
