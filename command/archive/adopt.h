/* `parley archive adopt`: makes the archive continue with this cluster's history. */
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
