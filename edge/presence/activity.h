/* Reports each session's activity state (active, away or inactive) to the user's router.
 *
 * Every attach carries the state. A change is sent immediately, but at most once per EDGE_ACTIVITY_MS; the latest state
 * wins. Heartbeats are not forwarded. */
#ifndef EDGE_ACTIVITY_H
#define EDGE_ACTIVITY_H

#include "edge/session/session.h"

#define EDGE_ACTIVITY_MS 2000 /* minimum interval between two reports for a session */

Mesh__ActivityState edge_activity_of(Client__Activity state);
void edge_activity_set(const mesh_turn *turn, edge_core *core, edge_session *s, Client__Activity state);
/* Sets the activity fields of an attach. */
void edge_activity_attach(const mesh_turn *turn, edge_session *s, Mesh__Attach *attach);
/* Called when s is closed. If s timed out, this reports to the router how long the client has been silent. The report
 * cannot wait for the detach, which is sent only when the socket has closed, possibly much later. */
void edge_activity_end(const mesh_turn *turn, edge_core *core, edge_session *s);
void edge_activity_forget(edge_core *core, edge_session *s);
mesh_ms edge_activity_turn(const mesh_turn *turn, edge_core *core); /* returns the next deadline */

#endif
