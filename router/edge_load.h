/* router/edge_load.h: how full each edge is. Edges say it every few seconds and ask for the others'
 * (edge/handler/discovery.h), which they name to clients. When an edge comes, drains or is gone, the router tells all
 * edges at once. */
#ifndef ROUTER_EDGE_LOAD_H
#define ROUTER_EDGE_LOAD_H

#include "router/state.h"

typedef struct router_edge { /* by peer */
    bool open;               /* it takes new clients */
    uint32_t used;           /* thousandths of its sockets */
} router_edge;

void router_edge_load_take(const mesh_turn *turn, router_core *core, mesh_peer from, const Mesh__EdgeState *state);
void router_edge_load_down(const mesh_turn *turn, router_core *core, mesh_peer edge);

#endif
