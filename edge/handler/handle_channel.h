/* Helpers for the handlers of requests that need channel support in the whole cluster. */
#ifndef EDGE_HANDLE_CHANNEL_H
#define EDGE_HANDLE_CHANNEL_H

#include "edge/session/ctx.h"

bool edge_handle_channels_enabled(const edge_core *core); /* whether every node supports channels */
/* Like edge_handle_channels_enabled, but also responds with an error if it returns false. */
bool edge_handle_channels_ready(const edge_ctx *ctx);
/* Validates the rules `join`, `read`, `grow`, `notify` and slow mode, and copies them to `to`. If they are invalid,
 * responds with an error and returns false. */
bool edge_handle_channel_rules(const edge_ctx *ctx, const Client__ChatRules *rules, Mesh__Rules *to);

#endif
