/* `parley archive adopt`: makes the archive continue with this cluster's history.
 *
 * Without `--force`, one shard must have the ID of any of its runs (mesh/msg/generation.h). A restore or a salvage
 * keeps the ID, and a first start creates a new one. Shards from before level 12 have no lasting ID. Such a shard must
 * have been restored or salvaged, and have the hash key of the newest config. */
#ifndef CMD_ADOPT_H
#define CMD_ADOPT_H

#include "store/archive/shipper.h"

/* Without `force`, it refuses while another archiver is writing to the archive, and if the archive has another
 * cluster's history. Returns the exit status. */
int cmd_adopt_run(const char *data, bool force);
/* Returns true if the leader's shard is the archived one, or was restored or salvaged from it. `has_same_key` says
 * whether the archive's newest config has this cluster's cluster.hash_key. */
bool cmd_adopt_is_related(const store_shipper_state *archived, const Mesh__TailSource *leader, bool has_same_key);

#endif
