/* Edge discovery: tells clients which edges to connect to (GET /v1/connect, or the `connect` request).
 *
 * The configuration has each edge's public URL and region. Every EDGE_DISCOVERY_MS, each edge reports its load to all
 * routers and requests the load of the other edges from one of them. Routers also notify the edges when an edge starts,
 * drains or goes down (router/handler/edge_load.h). If no URL is configured, none of these messages are sent. */
#ifndef EDGE_DISCOVERY_H
#define EDGE_DISCOVERY_H

#include "edge/session/ctx.h"

#define EDGE_DISCOVERY_MS 5000
#define EDGE_DISCOVERY_MAX_AGE_MS 20000 /* maximum age of a load report; edges with an older report are not listed */
#define EDGE_DISCOVERY_MAX 8            /* maximum edges in one `connect` response */
/* Upper bound of the random jitter that is added to each edge's load (in thousandths) before ranking. The jitter
 * spreads clients over edges with similar load. */
#define EDGE_DISCOVERY_JITTER 100

typedef struct edge_discovery_load { /* last reported state of an edge */
    uint32_t used;                   /* fraction of the sockets in use, in thousandths */
    bool closed;
    mesh_ms heard_at;
} edge_discovery_load;

typedef struct edge_discovery {   /* discovery state; one instance per edge core */
    edge_discovery_load *by_peer; /* load of each edge, by peer number; NULL if no edge has a public URL */
    mesh_ms report_at;
} edge_discovery;

void edge_discovery_init(edge_core *core, mesh_time now);
void edge_discovery_nodes_added(edge_core *core);
void edge_discovery_fini(edge_core *core);
void edge_discovery_take(const mesh_turn *turn, edge_core *core, const Mesh__EdgeStates *states);
/* Schedules an immediate load report. Called when a router comes up or this edge starts draining. */
void edge_discovery_soon(edge_core *core, mesh_time now);
/* sends the load report if it is due; returns the next deadline */
mesh_ms edge_discovery_turn(const mesh_turn *turn, edge_core *core);

#endif
