/* Validates the `metadata` of messages, chats and users. */
#ifndef EDGE_METADATA_H
#define EDGE_METADATA_H

#include "edge/session/ctx.h"
#include "mesh/fault.h"

/* Stores the canonical form of `text` in *out. The result is valid until ctx->turn->arena is reset. Leaves *out
 * unchanged if `text` is empty. Returns NULL on success. Otherwise returns the error message. */
const char *edge_metadata_convert(const edge_ctx *ctx, const char *text, char **out);

/* Like edge_metadata_convert, but responds with the error and returns false. */
bool edge_metadata_accept(const edge_ctx *ctx, const char *text, char **out);

#endif
