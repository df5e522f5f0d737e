/* Chooses the user of each path, so that the user's inbox and chat are both stored on the path's shard. */
#ifndef PROBE_PLACEMENT_H
#define PROBE_PLACEMENT_H

#include "command/probe/path.h"

#define PROBE_CANDIDATES_MAX 200000 /* user IDs tried for one path */

typedef struct probe_slot_map {
    uint32_t shard_of[MESH_SLOTS];
} probe_slot_map;

/* Fills in the slot map that a new cluster with this config starts with. */
void probe_placement_initial_map(const mesh_conf *conf, probe_slot_map *map);
/* Requests the current slot map with dir/keys/operator.key, blocking for a few seconds at most. Returns false and
 * leaves the map unchanged if the leader of shard 0 does not supply it. */
bool probe_placement_fetch_map(const char *dir, probe_slot_map *map);
/* Returns the user for a path. The same inputs give the same user, so a restarted probe creates no new users. If the
 * shard has very few slots, the search may settle for a user whose inbox is on the shard but whose chat is not. Returns
 * an empty ID if the shard has no slots. */
mesh_qid probe_placement_user(const mesh_hash_key *key, const probe_slot_map *map, const probe_path *path);

#endif
