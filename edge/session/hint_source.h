/* edge/session/hint_source.h: how well the edge hears the hints of each router. edge/presence/hints.h judges it. */
#ifndef EDGE_HINT_SOURCE_H
#define EDGE_HINT_SOURCE_H

#include "edge/common/types.h"
#include "mesh/clock.h"
#include "mesh/conf/conf.h"

#define EDGE_HINTS_QUEUE_MAX (64u * 1024) /* bytes that wait for a session; with more it gets no hints */

typedef struct edge_hint_source { /* a router, as the edge hears it */
    uint64_t boot;                /* of the router whose link is up; 0: none is */
    uint64_t number, epoch;       /* of its last frame; number 0: there was none */
    mesh_ms heard_at;             /* its last frame came, or its silence was noticed */
    mesh_ms frame_at;
    mesh_ms silent_ms;
    mesh_ms again_at; /* tell it again then; MESH_NEVER: no need */
    mesh_ms told_at;  /* when that was done last */
} edge_hint_source;

edge_hint_source *edge_hint_source_new(const mesh_conf *conf); /* by peer; free() it */
void edge_hint_source_begin(edge_core *core,
                            mesh_time now); /* the first chat is opened: from now on routers are expected */

#endif
