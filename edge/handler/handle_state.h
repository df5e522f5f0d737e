/* Helper shared by the handlers that change per-user state. */
#ifndef EDGE_HANDLE_STATE_H
#define EDGE_HANDLE_STATE_H

#include "edge/session/ctx.h"

/* Sends a StateSet to the user's store. On success, the client gets `done`. */
void edge_handle_state_set(const edge_ctx *ctx, Mesh__StateSet *to);

#endif
