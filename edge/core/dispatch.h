/* Dispatches client requests to their handlers. */
#ifndef EDGE_DISPATCH_H
#define EDGE_DISPATCH_H

#include "edge/session/ctx.h"

/* Checks the session's state, the request's ID and the permissions, and then calls the handler. If a check fails, the
 * client gets an error and nothing changes. */
void edge_dispatch(const mesh_turn *turn, edge_core *core, edge_session *s, const Client__Request *request);
/* Calls the handler without the checks of edge_dispatch. Used for HTTP requests that need no token. */
void edge_dispatch_to_handler(const edge_ctx *ctx, const Client__Request *request);
/* Runs the requests that waited for the revocation check of the session's token (edge/session/auth_gate.h). Call this
 * after a successful attach, because the store performs that check as part of the attach. Does nothing if the session
 * has switched to another token since then. Resets turn->arena. */
void edge_dispatch_held(const mesh_turn *turn, edge_core *core, edge_session *s);

#endif
