/* Validation of the optional fields of `send`: replies, mentions and forwarding. */
#ifndef EDGE_HANDLE_EDIT_H
#define EDGE_HANDLE_EDIT_H

#include "edge/session/ctx.h"

/* Validates the reply, mention and forward fields of `send` and copies them to `to`, whose chat is already set. Returns
 * the error message for the client, or NULL if they are valid. */
const char *edge_handle_send_options(const edge_ctx *ctx, const Client__Send *send, Mesh__Send *to);
bool edge_handle_has_more(const Client__Send *send);

#endif
