/* Validation of messages, shared by `send` and `chat.import`. */
#ifndef EDGE_HANDLE_MESSAGE_H
#define EDGE_HANDLE_MESSAGE_H

#include "edge/session/ctx.h"
#include "mesh/wire/fault.h"

#define EDGE_PAGE_DEFAULT 50 /* page size for chats and messages if `limit` is 0 */

/* Validates `send` and copies its content to `to`. The caller sets to->user and to->chat first; to->chat is NULL if the
 * client's chat ID was invalid. Returns NULL on success. Otherwise sets *fault and returns the error message, or "" to
 * use the fault's default message. */
const char *edge_handle_message(const edge_ctx *ctx, const Client__Send *send, Mesh__Send *to, mesh_fault *fault);

#endif
