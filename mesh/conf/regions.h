/* A cluster that spans regions (docs/operations/regions.md). cluster.home_regions lists the regions that may hold the
 * leaders and the ring, in order of preference. */
#ifndef MESH_REGIONS_H
#define MESH_REGIONS_H

#include "mesh/conf/conf.h"

/* Returns the number of home regions. 0 means that regions have no effect on the leaders and the ring. */
size_t mesh_regions_homes(const mesh_conf *conf);
/* Returns the position of the node's region among the home regions, or their number if it is none of them. */
size_t mesh_regions_rank(const mesh_conf *conf, const mesh_node_conf *node);
/* Returns true if both nodes have a region, and not the same one. */
bool mesh_regions_differ(const mesh_node_conf *a, const mesh_node_conf *b);
/* The part of mesh_conf_check that covers cluster.home_regions. If that is set, the cluster must survive the loss of
 * any one region. */
size_t mesh_regions_check(const mesh_conf *conf, mesh_conf_problem *problem, void *arg);
/* Without home regions, warns of each such loss instead, provided that the stores are in several regions. */
void mesh_regions_warn(const mesh_conf *conf, mesh_conf_problem *warn, void *arg);

#endif
