/* Validates the `metadata` of messages, chats and users. */
#ifndef EDGE_METADATA_H
#define EDGE_METADATA_H

#include "edge/session/ctx.h"
#include "mesh/wire/fault.h"

/* Stores the canonical form of a message's metadata in *out. The result is valid until ctx->turn->arena is reset.
 * Leaves *out unchanged if `text` is empty. Returns NULL on success. Otherwise returns the error message. */
const char *edge_metadata_convert(const edge_ctx *ctx, const char *text, char **out);

/* Like edge_metadata_convert, but for a chat or user. All `accept` functions respond with the error and return false.
 */
bool edge_metadata_accept(const edge_ctx *ctx, const char *text, char **out);
/* Checks the field metadata_patch, including the permission to use it. */
bool edge_metadata_accept_patch(const edge_ctx *ctx, const char *text, char **out);
/* Checks the field if_metadata, which is `text`, and its combination with the request's other two fields. */
bool edge_metadata_accept_condition(const edge_ctx *ctx, const char *metadata, const char *patch, const char *text,
                                    char **out);
/* Returns the value of Change.by_user and StreamWrite.by_user. A moderated request of a backend has a user's
 * content. */
bool edge_metadata_is_by_user(const edge_ctx *ctx);

#endif
