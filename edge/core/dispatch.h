/* edge/core/dispatch.h: sorts the requests of clients. How to add one: edge/core/dispatch.c. */
#ifndef EDGE_DISPATCH_H
#define EDGE_DISPATCH_H

#include "edge/session/session.h"

/* Answer the request, or send it on to the mesh; an error is answered and changes nothing. */
void edge_dispatch(const mesh_turn *turn, edge_core *core, edge_session *s, const Client__Request *request);
/* Called after a successful attach. If that attach carried the session's current token, runs the requests that waited
 * for it (edge/session/auth_gate.h). Resets turn->arena. */
void edge_dispatch_held(const mesh_turn *turn, edge_core *core, edge_session *s);

#endif
