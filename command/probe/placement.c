/* Reads the slot map, and searches for user IDs that hash to a given shard. */
#include "command/probe/placement.h"

#include <stdio.h>

#include "command/operator/operator.h"
#include "command/operator/view.h"
#include "mesh/msg/ring.h"
#include "mesh/os/log.h"

void probe_placement_initial_map(const mesh_conf *conf, probe_slot_map *map)
{
    mesh_arena *arena = mesh_arena_new();
    Mesh__RingSet set = MESH__RING_SET__INIT;
    mesh_ring_even_map((uint32_t)mesh_conf_shards(conf), arena, &set);
    *map = (probe_slot_map){ 0 };
    for (size_t i = 0; i < set.n_map; i++) {
        for (uint32_t slot = set.map[i]->first; slot <= set.map[i]->last; slot++) {
            map->shard_of[slot] = set.map[i]->shard;
        }
    }
    mesh_arena_destroy(&arena);
}

bool probe_placement_fetch_map(const char *dir, probe_slot_map *map)
{
    mesh_level level = (mesh_level)atomic_load(&mesh_log_threshold);
    cmd_operator *op = cmd_operator_open(dir);
    mesh_log_level(level); /* restores the process-wide log level, which cmd_operator_open changed */
    if (op == NULL) {
        return false;
    }
    cmd_view *view = cmd_view_new(cmd_operator_conf(op), cmd_operator_poll(op));
    bool known = cmd_view_shard_of(view, 0) != CMD_VIEW_NO_SHARD;
    for (unsigned slot = 0; known && slot < MESH_SLOTS; slot++) {
        map->shard_of[slot] = cmd_view_shard_of(view, (mesh_slot)slot);
    }
    cmd_view_destroy(&view);
    cmd_operator_close(&op);
    return known;
}

static bool has_slots(const probe_slot_map *map, uint32_t shard)
{
    for (unsigned slot = 0; slot < MESH_SLOTS; slot++) {
        if (map->shard_of[slot] == shard) {
            return true;
        }
    }
    return false;
}

mesh_qid probe_placement_user(const mesh_hash_key *key, const probe_slot_map *map, const probe_path *path)
{
    mesh_qid user, chat, fallback = { "" };
    unsigned candidates = has_slots(map, path->shard) ? PROBE_CANDIDATES_MAX : 0;
    for (unsigned i = 0; i < candidates; i++) {
        snprintf(user.s, sizeof user.s, "%s/" MESH_PROBE_USER ":%s:%s:%u", path->settings->tenant, path->settings->name,
                 path->edge, i);
        if (map->shard_of[mesh_id_slot(key, user.s)] != path->shard) {
            continue;
        }
        mesh_id_direct(user.s, user.s, &chat);
        if (map->shard_of[mesh_id_slot(key, chat.s)] == path->shard) {
            return user;
        }
        fallback = user;
    }
    return fallback;
}
