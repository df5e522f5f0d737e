/* edge/presence/activity.h: whether the people behind the sockets use them: active, away or inactive (client.proto).
 * The router of the user is told with each attach, and of a change at once, but of one in EDGE_ACTIVITY_MS at most: the
 * last one wins. Heartbeats stay here. */
#ifndef EDGE_ACTIVITY_H
#define EDGE_ACTIVITY_H

#include "edge/session/session.h"

#define EDGE_ACTIVITY_MS 2000 /* between two changes of a session that its router is told */

Mesh__ActivityState edge_activity_of(Client__Activity state);
void edge_activity_set(const mesh_turn *turn, edge_core *core, edge_session *s, Client__Activity state);
void edge_activity_attach(const mesh_turn *turn, edge_session *s, Mesh__Attach *attach); /* the attach tells it */
/* The session is closed. If it was silent, its router learns since when: it is told of the end only with the socket's,
 * for which nobody knows how long it takes. */
void edge_activity_end(const mesh_turn *turn, edge_core *core, edge_session *s);
void edge_activity_forget(edge_core *core, edge_session *s);
mesh_ms edge_activity_turn(const mesh_turn *turn, edge_core *core); /* returns when to come again */

#endif
