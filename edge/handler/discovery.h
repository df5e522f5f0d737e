/* edge/handler/discovery.h: which edges clients may use: GET /v1/connect, or the request `connect`.
 *
 * The config names each edge's public URL and region. How full the others are, an edge learns from the routers: each
 * edge tells all of them every EDGE_DISCOVERY_MS how full it is, and asks one of them for what the others have said.
 * That an edge comes, drains or is gone, routers tell by themselves (router/edge_load.h). Without a URL in the config
 * nothing of this is sent. */
#ifndef EDGE_DISCOVERY_H
#define EDGE_DISCOVERY_H

#include "edge/session/ctx.h"

#define EDGE_DISCOVERY_MS 5000
#define EDGE_DISCOVERY_OLD_MS 20000 /* nothing was heard of an edge for so long: it is not named */
#define EDGE_DISCOVERY_MAX 8        /* edges in an answer */
#define EDGE_DISCOVERY_NEAR                                                                                            \
    100 /* thousandths: among edges that differ by less, chance decides, so that not all go to one */

typedef struct edge_other { /* an edge, as a router has described it */
    uint32_t used;          /* thousandths of its sockets */
    bool closed;
    mesh_ms heard_at;
} edge_other;

typedef struct edge_others { /* the core's */
    edge_other *by_peer;     /* NULL: the config has no URLs */
    mesh_ms tell_at;
} edge_others;

void edge_discovery_init(edge_core *core, mesh_time now);
void edge_discovery_fini(edge_core *core);
void edge_discovery_take(const mesh_turn *turn, edge_core *core, const Mesh__EdgeStates *states);
void edge_discovery_soon(edge_core *core, mesh_time now); /* a router has come, or this edge drains: tell it now */
mesh_ms edge_discovery_turn(const mesh_turn *turn, edge_core *core); /* returns when to come again */

#endif
