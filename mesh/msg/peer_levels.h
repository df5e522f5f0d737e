/* The feature levels (mesh/version.h) that a node's peers have reported in their hellos. store/leader/leases.h uses
 * them to compute the cluster level, which is the feature level that all nodes support. A peer's level is remembered
 * while its link is down. Otherwise the cluster level could rise while a node with an old release is restarting. */
#ifndef MESH_PEER_LEVELS_H
#define MESH_PEER_LEVELS_H

#include "mesh/base/clock.h"
#include "mesh/conf/conf.h"

/* After a node starts, it waits this long for edges and push nodes to report their feature levels (mesh/version.h). The
 * wait is limited because such nodes may be in the config without running. */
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
/* Returns the lowest feature level among this node and all peers that have reported one. */
uint32_t mesh_peer_levels_lowest(const mesh_peer_levels *levels);
/* Returns true if a configured node with this role has not reported its level yet. Missing edges and push nodes are
 * ignored after MESH_PEER_LEVELS_SETTLE_MS. */
bool mesh_peer_levels_missing(const mesh_peer_levels *levels, mesh_role role, mesh_time now);

#endif
