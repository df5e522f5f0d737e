/* edge/presence/hints.h: hints from routers, for the sessions that have their chats open (edge/presence/focus.h).
 *
 * Each router numbers its frames for this edge. A frame that was seen before, or comes behind a later one, is dropped.
 * At a missing number, and when the router has another ring, the edge tells it again what is open, and gets the present
 * state. From a router where anything is open a frame comes at least every second: after EDGE_HINTS_SILENT_MS without
 * one nobody types there any more, as far as clients are told, and the router is told again. */
#ifndef EDGE_HINTS_H
#define EDGE_HINTS_H

#include "edge/session/session.h"

#define EDGE_HINTS_SILENT_MS 5000       /* doubled each time, up to ... */
#define EDGE_HINTS_SILENT_MAX_MS 300000 /* ... this: a router may be unable to send any */
#define EDGE_HINTS_IDLE_MS 12000        /* the same where clients only look at people: frames come every 5 s */
#define EDGE_HINTS_AGAIN_MS 2000        /* a router is not told again more often */

void edge_hints_up(edge_core *core, mesh_peer router, uint64_t boot, mesh_time now);
void edge_hints_down(const mesh_turn *turn, edge_core *core, mesh_peer router);
void edge_hints_take(const mesh_turn *turn, edge_core *core, mesh_peer from, const Mesh__Hints *hints);
mesh_ms edge_hints_turn(const mesh_turn *turn, edge_core *core); /* returns when to come again */

#endif
