/* `parley archive adopt`: makes the archive continue with this cluster's history.
 *
 * Without `--force`, one shard must have the ID of any of its runs (mesh/msg/generation.h). A restore or a salvage
 * keeps the ID, and a first start creates a new one. Shards from before level 12 have no lasting ID. Such a shard must
 * have been restored or salvaged, and have the hash key of the newest config.
 *
 * The archiver adopts by itself after a restore of the archive's newest state. That restore stores a FINGERPRINT in
 * each shard (store/apply/archive_mark.h), which is a hash of the lease and of the shard's end in the archive. While
 * the fingerprints match, the cluster has all that the archive has, and no other archiver has run since. Each adoption
 * changes them, so a restore permits only one. */
#ifndef CMD_ADOPT_H
#define CMD_ADOPT_H

#include "command/archive/source.h"

/* Without `force`, it refuses while another archiver is writing to the archive, and if the archive has another
 * cluster's history. Returns the exit status. */
int cmd_adopt_run(const char *data, bool force);
/* Returns true if the leader's shard is the archived one, or was restored or salvaged from it. `has_same_key` says
 * whether the archive's newest config has this cluster's cluster.hash_key. */
bool cmd_adopt_is_related(const store_shipper_state *archived, const Mesh__TailSource *leader, bool has_same_key);

/* `owner` may be NULL. The result is never 0. */
uint64_t cmd_adopt_fingerprint(const Store__ArchiveOwner *owner, const store_shipper_state *end);
/* Reads the archive again, and adopts it if the leaders' fingerprints match. The source's shippers must have no state,
 * and their leaders must have responded. Errors, which `storage` explains: MESH_CONFLICT if the fingerprints differ;
 * MESH_AGAIN until the lease has ended; as cmd_source_open_archive. */
mesh_err cmd_adopt_after_restore(const cmd_source *source, cmd_storage *storage);

#endif
