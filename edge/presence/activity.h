/* Reports each session's activity state (active, away or inactive) to the user's router.
 *
 * The state is part of every inbox subscription request (attach). A change is reported immediately, but at most once
 * per EDGE_ACTIVITY_MS. If it changes several times in that interval, only the latest state is reported. Client
 * heartbeats are not forwarded. */
#ifndef EDGE_ACTIVITY_H
#define EDGE_ACTIVITY_H

#include "edge/session/session.h"

#define EDGE_ACTIVITY_MS 2000 /* minimum interval between two reports for a session */

Mesh__ActivityState edge_activity_of(Client__Activity state);
void edge_activity_set(const mesh_turn *turn, edge_core *core, edge_session *s, Client__Activity state);
/* Copies the session's activity state into an inbox subscription request (attach). */
void edge_activity_attach(const mesh_turn *turn, edge_session *s, Mesh__Attach *attach);
/* Called when the edge ends session s. If the session timed out, reports to the router how long the client has been
 * silent. The report cannot wait until the edge unsubscribes the session, because that requires the socket to finish
 * closing, which can take much longer. */
void edge_activity_end(const mesh_turn *turn, edge_core *core, edge_session *s);
void edge_activity_forget(edge_core *core, edge_session *s);
/* sends the delayed reports; returns the next deadline */
mesh_ms edge_activity_turn(const mesh_turn *turn, edge_core *core);

#endif
