/* store/recovery/salvage_single.h: makes the copy of one replica the database of a new group with one voter. Internal
 * to salvage. */
#ifndef STORE_SALVAGE_SINGLE_H
#define STORE_SALVAGE_SINGLE_H

#include "store/consensus/consensus.h"
#include "store/recovery/salvage.h"

/* Call store_consensus_remains with the applied index of the rows. Errors: the same. */
MESH_MUST mesh_err store_salvage_remains(store_kv *kv, store_remains *remains, char *why, size_t why_size);
/* Apply the entries that are proven to be committed, and the rest of the log unless r->cut. Then delete the log, and
 * make a new group whose only voter is self. Errors: as store_salvage_replay_replica. */
MESH_MUST mesh_err store_salvage_single(const store_salvage_replica *r, mesh_peer self, const store_remains *remains,
                                        store_kv *kv, char *why, size_t why_size);

#endif
