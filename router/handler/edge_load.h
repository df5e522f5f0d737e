/* Tracks the load of each edge, for edge discovery (edge/handler/discovery.h).
 *
 * Every few seconds, an edge reports its own load and requests the load of the other edges, so that it can advertise
 * those edges to clients. When an edge starts, drains or goes down, the router notifies all edges at once. */
#ifndef ROUTER_EDGE_LOAD_H
#define ROUTER_EDGE_LOAD_H

#include "router/state/state.h"

typedef struct router_edge { /* the load that one edge last reported */
    bool open;               /* accepts new clients */
    uint32_t used;           /* sockets in use, in thousandths of its capacity */
} router_edge;

void router_edge_load_handle(const mesh_turn *turn, router_core *core, mesh_peer from, const Mesh__EdgeState *state);
void router_edge_load_down(const mesh_turn *turn, router_core *core, mesh_peer edge);

#endif
