/* Delivers hints (typing indicators and read counts) to the sessions that focus a chat (edge/presence/focus.h).
 *
 * Each router numbers the hint frames that it sends to this edge. Duplicate and out-of-order frames are dropped. After
 * a gap, or when the router's ring epoch changes, the edge resubscribes and gets the current state. After an epoch
 * change, the edge renews presence subscriptions only for the slots that the router has gained.
 *
 * A router with focused chats sends a frame at least once per second. After EDGE_HINTS_SILENT_MS without one, the edge
 * clears the typing indicators of that router's chats and resubscribes. */
#ifndef EDGE_HINTS_H
#define EDGE_HINTS_H

#include "edge/session/session.h"

/* Time without a frame after which the edge resubscribes at a router. It doubles each time that it expires. */
#define EDGE_HINTS_SILENT_MS 5000
#define EDGE_HINTS_SILENT_MAX_MS 300000 /* upper limit of that timeout, reached if a router never sends any frame */
/* Like EDGE_HINTS_SILENT_MS, the time without a frame after which the edge resubscribes at a router. This longer value
 * applies if the edge has only presence subscriptions there, because the router then sends a frame only every 5 s. */
#define EDGE_HINTS_IDLE_MS 12000
#define EDGE_HINTS_RESUBSCRIBE_MS 2000 /* minimum interval between resubscriptions at a router */

void edge_hints_up(edge_core *core, mesh_peer router, uint64_t boot, mesh_time now);
void edge_hints_down(const mesh_turn *turn, edge_core *core, mesh_peer router);
void edge_hints_take(const mesh_turn *turn, edge_core *core, mesh_peer from, const Mesh__Hints *hints);
/* delivers queued events and checks for silent routers; returns the next deadline */
mesh_ms edge_hints_turn(const mesh_turn *turn, edge_core *core);

#endif
