/* State of each router's stream of hints. Hints are best-effort updates of presence, typing indicators and read counts.
 * edge/presence/hints.h uses this state to detect lost frames and routers that have stopped sending. */
#ifndef EDGE_HINT_SOURCE_H
#define EDGE_HINT_SOURCE_H

#include "edge/common/types.h"
#include "mesh/base/clock.h"
#include "mesh/conf/conf.h"

/* A session with more bytes than this in its send queue gets no presence, typing or read count updates. */
#define EDGE_HINTS_QUEUE_MAX (64u * 1024)

typedef struct edge_hint_source {
    uint64_t boot; /* boot ID of the router; 0 while its link is down */
    /* Sequence number and hash ring version (epoch) of the last frame received. `number` is 0 until the first frame. */
    uint64_t number, epoch;
    mesh_ms checked_at; /* time of the last frame or silence check */
    mesh_ms frame_at;
    mesh_ms silent_ms;
    mesh_ms resubscribe_at;  /* when to resend the subscriptions; MESH_NEVER if not needed */
    mesh_ms resubscribed_at; /* when the subscriptions were last resent */
} edge_hint_source;

/* Returns an array indexed by peer. The caller frees it. */
edge_hint_source *edge_hint_source_new(const mesh_conf *conf);
/* Restarts the timers that detect when a router has stopped sending. Called when the first subscription is created,
 * because routers send no hints to an edge without subscriptions. */
void edge_hint_source_begin(edge_core *core, mesh_time now);

#endif
