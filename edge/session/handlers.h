/* Declares the handler of every request type in the table in edge/auth/request_types.h. For example, the table row for
 * `send` produces this declaration:
 *
 *     void edge_handle_send(const edge_ctx *ctx, const Client__Send *body);
 *
 * Only edge/core/dispatch.c calls handlers. A file that defines a handler includes this header, so that the compiler
 * checks the handler's signature.
 *
 * A handler validates the fields, and then either responds itself (edge/session/ctx.h) or sends a message to the mesh
 * (edge/upstream/upstream.h). The body is valid only during the call. */
#ifndef EDGE_HANDLERS_H
#define EDGE_HANDLERS_H

#include "edge/auth/request_types.h"
#include "edge/session/ctx.h"

#define EDGE_HANDLERS_DECLARE(TYPE, member, handler, ...)                                                              \
    void handler(const edge_ctx *ctx, const __typeof__(*((Client__Request *)0)->member) *body);
EDGE_REQUEST_TYPES(EDGE_HANDLERS_DECLARE)
#undef EDGE_HANDLERS_DECLARE

#endif
