/* State of the hint stream from each router. edge/presence/hints.h uses it to detect lost frames and silent routers. */
#ifndef EDGE_HINT_SOURCE_H
#define EDGE_HINT_SOURCE_H

#include "edge/common/types.h"
#include "mesh/clock.h"
#include "mesh/conf/conf.h"

#define EDGE_HINTS_QUEUE_MAX (64u * 1024) /* a session with more bytes queued gets no hints */

typedef struct edge_hint_source {
    uint64_t boot;          /* boot ID of the router; 0 while its link is down */
    uint64_t number, epoch; /* number and ring epoch of the last frame; number is 0 before the first */
    mesh_ms checked_at;     /* time of the last frame or silence check */
    mesh_ms frame_at;
    mesh_ms silent_ms;
    mesh_ms resubscribe_at;  /* when to resend the subscriptions; MESH_NEVER if not needed */
    mesh_ms resubscribed_at; /* when the subscriptions were last resent */
} edge_hint_source;

/* Returns an array indexed by peer. The caller frees it. */
edge_hint_source *edge_hint_source_new(const mesh_conf *conf);
/* Restarts the silence timers of all routers. Called when the first subscription is created. */
void edge_hint_source_begin(edge_core *core, mesh_time now);

#endif
