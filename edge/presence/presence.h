/* edge/presence/presence.h: how people are, from the routers to the clients that look at them.
 *
 * Only the router that owns a person by this edge's ring is believed. Each client gets what its user may know: who may
 * know nothing is told `offline` without a time, as of somebody who does not exist. Of whom nothing is known, nothing
 * is said, and the client keeps what it shows. */
#ifndef EDGE_PRESENCE_H
#define EDGE_PRESENCE_H

#include "edge/presence/watch.h"
#include "edge/session/ctx.h"

void edge_presence_take(const mesh_turn *turn, edge_core *core, mesh_peer from, const Mesh__Hints *hints);
void edge_presence_hides(edge_core *core, edge_session *s); /* its user hides when they were last seen, or no more */
void edge_presence_go_on(edge_core *core, edge_session *s); /* the client has taken what was queued */
mesh_ms edge_presence_turn(const mesh_turn *turn, edge_core *core); /* returns when to come again */

#endif
