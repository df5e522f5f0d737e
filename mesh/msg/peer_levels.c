/* Remembers the feature level of each peer. */
#include "mesh/msg/peer_levels.h"

#include "mesh/version.h"

void mesh_peer_levels_init(mesh_peer_levels *levels, const mesh_conf *conf, mesh_time now)
{
    *levels = (mesh_peer_levels){ .conf = conf, .started_at = now.mono };
}

void mesh_peer_levels_set(mesh_peer_levels *levels, mesh_peer peer, uint32_t level)
{
    if (mesh_conf_node(levels->conf, peer)->role != MESH_OPERATOR) {
        levels->stated[peer] = true;
        levels->level[peer] = level;
    }
}

uint32_t mesh_peer_levels_lowest(const mesh_peer_levels *levels)
{
    uint32_t lowest = STORE_GROUP_LEVEL;
    for (size_t i = 0; i < mesh_conf_nodes(levels->conf); i++) {
        if (levels->stated[i] && levels->level[i] < lowest) {
            lowest = levels->level[i];
        }
    }
    return lowest;
}

bool mesh_peer_levels_missing(const mesh_peer_levels *levels, mesh_role role, mesh_time now)
{
    if ((role == MESH_EDGE || role == MESH_PUSH) && now.mono >= levels->started_at + MESH_PEER_LEVELS_SETTLE_MS) {
        return false;
    }
    for (size_t i = 0; i < mesh_conf_nodes(levels->conf); i++) {
        if (!levels->stated[i] && mesh_conf_node(levels->conf, (mesh_peer)i)->role == role) {
            return true;
        }
    }
    return false;
}
