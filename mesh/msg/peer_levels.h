/* The feature levels (mesh/version.h) that a node's peers have stated in their hellos. They are the input to the
 * cluster level, which store/leases.h computes.
 *
 * A peer's level is remembered while its link is down, so an old node that restarts keeps the cluster level down. */
#ifndef MESH_PEER_LEVELS_H
#define MESH_PEER_LEVELS_H

#include "mesh/clock.h"
#include "mesh/conf/conf.h"

/* Edges and push nodes may be configured without running. They have this long after a node's start to connect to it. */
#define MESH_PEER_LEVELS_SETTLE_MS 5000

typedef struct mesh_peer_levels {
    const mesh_conf *conf;
    mesh_ms started_at;
    bool stated[MESH_NODES_MAX];
    uint32_t level[MESH_NODES_MAX];
} mesh_peer_levels;

void mesh_peer_levels_init(mesh_peer_levels *levels, const mesh_conf *conf, mesh_time now); /* conf is borrowed */
/* Records a peer's level. Operators are ignored, because they are not part of the cluster. */
void mesh_peer_levels_set(mesh_peer_levels *levels, mesh_peer peer, uint32_t level);
/* Returns the lowest of this release's level and all stated levels. */
uint32_t mesh_peer_levels_lowest(const mesh_peer_levels *levels);
/* Returns true if a configured node with this role has not stated its level. Edges and push nodes count only for
 * MESH_PEER_LEVELS_SETTLE_MS. */
bool mesh_peer_levels_missing(const mesh_peer_levels *levels, mesh_role role, mesh_time now);

#endif
