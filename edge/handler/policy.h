/* The tenant's policies for what users may do (docs/guides/policies.md). They do not apply to the backend: an API key,
 * even on behalf of a user, or a token with the claim `app`.
 *
 * Each function returns true if the request may proceed. Otherwise it responds with an error. */
#ifndef EDGE_POLICY_H
#define EDGE_POLICY_H

#include "edge/session/ctx.h"

#define EDGE_POLICY_CREATE_DENIED "Only the application's backend may create chats."

bool edge_policy_allows_create(const edge_ctx *ctx);
/* Checks a `send` that names a recipient (`to`), which creates the direct chat if it does not exist. Only the store
 * knows whether it exists. If users may not create chats, this therefore sets msg->begin->existing_only for the
 * store to enforce. Call this after edge_daily_quota_begin, which replaces msg->begin. */
bool edge_policy_allows_direct(const edge_ctx *ctx, Mesh__Msg *msg);
bool edge_policy_allows_rename(const edge_ctx *ctx);
bool edge_policy_allows_reaction(const edge_ctx *ctx, const char *reaction);
bool edge_policy_allows_event(const edge_ctx *ctx);

#endif
