/* A set of nodes, as a bitmap over their positions in the config. A zeroed set is empty. */
#ifndef MESH_PEER_SET_H
#define MESH_PEER_SET_H

#include "mesh/conf/conf.h"

typedef struct mesh_peer_set {
    uint8_t bits[MESH_NODES_MAX / 8];
} mesh_peer_set;

static inline void mesh_peer_set_add(mesh_peer_set *set, size_t peer)
{
    set->bits[peer / 8] |= (uint8_t)(1u << peer % 8);
}

static inline void mesh_peer_set_remove(mesh_peer_set *set, size_t peer)
{
    set->bits[peer / 8] &= (uint8_t) ~(1u << peer % 8);
}

static inline bool mesh_peer_set_has(const mesh_peer_set *set, size_t peer)
{
    return (set->bits[peer / 8] & 1u << peer % 8) != 0;
}

/* Returns how many bytes of `bits` the nodes of this config occupy. */
static inline size_t mesh_peer_set_bytes(const mesh_conf *conf)
{
    return (mesh_conf_nodes(conf) + 7) / 8;
}

#endif
