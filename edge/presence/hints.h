/* Delivers hints (typing indicators and read counts) to the sessions that have a chat open (edge/presence/focus.h).
 *
 * Each router numbers the hint frames that it sends to this edge. Duplicate and out-of-order frames are dropped. After
 * a gap in the numbers, or when the router switches to a new version of the ring, the edge resubscribes and gets the
 * current state. The same frames carry presence updates. After a ring change, the edge renews presence subscriptions
 * only for the users whose slots have moved to that router.
 *
 * While this edge subscribes to any of a router's chats, the router sends a frame at least once per second. After
 * EDGE_HINTS_SILENT_MS without a frame, the edge clears the typing indicators of those chats and resubscribes. */
#ifndef EDGE_HINTS_H
#define EDGE_HINTS_H

#include "edge/session/session.h"

/* If a router sends no frame for this long, the edge resubscribes at that router. The timeout doubles each time it
 * expires. */
#define EDGE_HINTS_SILENT_MS 5000
#define EDGE_HINTS_SILENT_MAX_MS 300000 /* upper limit of that timeout, reached if a router never sends any frame */
/* The timeout that applies instead of EDGE_HINTS_SILENT_MS if the edge has only presence subscriptions at a router. It
 * is longer because the router then sends a frame only every 5 s. */
#define EDGE_HINTS_IDLE_MS 12000
#define EDGE_HINTS_RESUBSCRIBE_MS 2000 /* minimum interval between resubscriptions at a router */

void edge_hints_up(edge_core *core, mesh_peer router, uint64_t boot, mesh_time now);
void edge_hints_down(const mesh_turn *turn, edge_core *core, mesh_peer router);
void edge_hints_take(const mesh_turn *turn, edge_core *core, mesh_peer from, const Mesh__Hints *hints);
/* delivers queued events and checks for silent routers; returns the next deadline */
mesh_ms edge_hints_turn(const mesh_turn *turn, edge_core *core);

#endif
