/* Delivers presence (online status and last seen time) from routers to the subscribed clients.
 *
 * The edge accepts an update for a user only from the router that owns the user, according to this edge's ring. Each
 * subscriber gets only what it is allowed to see. A hidden user appears as `offline` without a time, exactly like a
 * user who does not exist. While a user's presence is unknown, nothing is sent, and the client keeps showing the last
 * value. */
#ifndef EDGE_PRESENCE_H
#define EDGE_PRESENCE_H

#include "edge/presence/watch.h"
#include "edge/session/ctx.h"

void edge_presence_take(const mesh_turn *turn, edge_core *core, mesh_peer from, const Mesh__Hints *hints);
void edge_presence_privacy_changed(edge_core *core, edge_session *s); /* call when s->hides_last_seen has changed */
void edge_presence_resume(edge_core *core, edge_session *s);          /* call when part of the send queue was written */
mesh_ms edge_presence_turn(const mesh_turn *turn, edge_core *core);   /* returns the next deadline */

#endif
