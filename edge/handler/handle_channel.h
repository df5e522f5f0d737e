/* Validation of the chat rules that control admission and notices. */
#ifndef EDGE_HANDLE_CHANNEL_H
#define EDGE_HANDLE_CHANNEL_H

#include "edge/session/ctx.h"

/* Validates the rules `join`, `read`, `grow`, `notify` and slow mode, and copies them to `to`. If they are invalid,
 * responds with an error and returns false. */
bool edge_handle_channel_rules(const edge_ctx *ctx, const Client__ChatRules *rules, Mesh__Rules *to);

#endif
