/* edge/handler/handle_state.h: client requests that change the user's own state, and the question who has read a
 * message; the rest is in edge/handler/handle_message.h. */
#ifndef EDGE_HANDLE_STATE_H
#define EDGE_HANDLE_STATE_H

#include "edge/session/ctx.h"

/* Send a StateSet to the user's store; the client gets `done`. */
void edge_handle_state_set(const edge_ctx *ctx, Mesh__StateSet *to);

#endif
