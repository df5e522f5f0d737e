/* How far a node's peers are. The link measures that (mesh_link_measure), and the cores allow for it, so that they do
 * not take distance for overload. */
#ifndef MESH_DISTANCES_H
#define MESH_DISTANCES_H

#include "mesh/conf/conf.h"

#define MESH_DISTANCE_MAX_MS 1000

typedef struct mesh_distances {
    /* By peer: the lowest recent round-trip time if the peer is in another region, and otherwise 0. */
    uint16_t ms[MESH_NODES_MAX];
} mesh_distances;

/* `distances` may be NULL. */
static inline uint32_t mesh_distances_to(const mesh_distances *distances, mesh_peer peer)
{
    return distances != NULL && peer < MESH_NODES_MAX ? distances->ms[peer] : 0;
}

#endif
