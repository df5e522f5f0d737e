/* Enforces the tenant's policies for what users may do (edge/limit/tenant_policy.h).
 *
 * Each `allows` function returns true if the request may proceed. Otherwise it responds with an error. */
#ifndef EDGE_POLICY_H
#define EDGE_POLICY_H

#include "edge/session/ctx.h"

#define EDGE_POLICY_CREATE_DENIED "Only the application's backend may create chats."

bool edge_policy_allows_create(const edge_ctx *ctx);
/* Checks a `send` that names a recipient (`to`). Such a request creates the direct chat if there is none yet, but only
 * the store knows whether the chat exists. If the user is a guest, or users may not create chats, this function
 * therefore sets msg->begin->existing_only, which the store enforces. Call this after edge_daily_quota_begin, which
 * replaces msg->begin. */
void edge_policy_limit_direct(const edge_ctx *ctx, Mesh__Msg *msg);
bool edge_policy_allows_rename(const edge_ctx *ctx);
bool edge_policy_allows_reaction(const edge_ctx *ctx, const char *reaction);
bool edge_policy_allows_event(const edge_ctx *ctx);
bool edge_policy_allows_stream(const edge_ctx *ctx);
bool edge_policy_allows_timer(const edge_ctx *ctx, uint32_t disappear_s); /* also checks the range */
/* Returns true if the requester may only lengthen the retention period of the chat, whose ID has no tenant. The store
 * enforces this, because only it knows the current period. */
bool edge_policy_protects_history(const edge_ctx *ctx, const char *chat);
bool edge_policy_allows_encryption(const edge_ctx *ctx);
bool edge_policy_allows_listing(const edge_ctx *ctx, Client__Switch listed);
/* Checks the field `locks`, which may be NULL and requires an API key. Stores it in *to as a set of mesh_lock. */
bool edge_policy_allows_locks(const edge_ctx *ctx, const Client__ChatLocks *locks, uint32_t *to);
/* Checks a field that only the backend may set. */
bool edge_policy_allows_backend_field(const edge_ctx *ctx, const char *field);

#endif
