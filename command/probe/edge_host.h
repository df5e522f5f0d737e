/* Finds the host of an edge that has no `url`. `parley init --hosts` sets none, because edges advertise their URLs to
 * clients, and the hosts' addresses are usually private. */
#ifndef PROBE_EDGE_HOST_H
#define PROBE_EDGE_HOST_H

#include "mesh/conf/conf.h"
#include "mesh/net/host.h"

/* Sets host->name from the bundle in `dir` that holds the edge's key, or else from the endpoints in the edge's zone.
 * Returns false if the host is unknown, or if edge.host is not a wildcard address. */
bool probe_edge_host_find(const mesh_conf *conf, const char *dir, const mesh_node_conf *edge, mesh_host *host);

#endif
