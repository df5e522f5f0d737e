/* Enforces the tenant's policies. */
#include "edge/handler/policy.h"

#include <stdio.h>

#include "edge/common/unicode.h"
#include "edge/limit/rate_tenant.h"
#include "edge/upstream/upstream.h"
#include "mesh/msg/content_check.h"
#include "mesh/version.h"

static bool is_backend(const edge_session *s)
{
    return s->by_key || s->app_claim;
}

static bool is_restricted(const edge_session *s, mesh_tenant_limit policy, uint64_t restrictive_value)
{
    return !is_backend(s) && s->tenant != NULL && edge_rate_tenant_limit(s, policy) == restrictive_value;
}

Client__Policies *edge_policy_describe(mesh_arena *arena, const edge_session *s)
{
    Client__Policies *policies = mesh_arena_alloc(arena, sizeof *policies);
    client__policies__init(policies);
    policies->create_chats = is_restricted(s, MESH_TENANT_BACKEND_CREATES, 1) ? "backend" : "anyone";
    policies->encrypt_chats = is_restricted(s, MESH_TENANT_BACKEND_ENCRYPTS, 1) ? "backend" : "anyone";
    policies->stream_messages = is_restricted(s, MESH_TENANT_BACKEND_STREAMS, 1) ? "backend" : "anyone";
    policies->change_name = is_restricted(s, MESH_TENANT_CHANGE_NAME, 0) ? "off" : "on";
    policies->reactions = is_restricted(s, MESH_TENANT_EMOJI_ONLY, 1) ? "emoji" : "any";
    policies->custom_events = is_restricted(s, MESH_TENANT_CUSTOM_EVENTS, 0) ? "off" : "on";
    policies->disappearing_messages = is_restricted(s, MESH_TENANT_DISAPPEARING, 0) ? "off" : "on";
    return policies;
}

bool edge_policy_allows_create(const edge_ctx *ctx)
{
    if (is_restricted(ctx->session, MESH_TENANT_BACKEND_CREATES, 1)) {
        edge_ctx_error(ctx, FAULT_DENIED, EDGE_POLICY_CREATE_DENIED);
        return false;
    }
    return true;
}

void edge_policy_limit_direct(const edge_ctx *ctx, Mesh__Msg *msg)
{
    if (!ctx->session->guest && !is_restricted(ctx->session, MESH_TENANT_BACKEND_CREATES, 1)) {
        return;
    }
    if (msg->begin == NULL) {
        msg->begin = mesh_arena_alloc(ctx->turn->arena, sizeof *msg->begin);
        mesh__begin__init(msg->begin);
    }
    msg->begin->existing_only = true;
}

bool edge_policy_allows_rename(const edge_ctx *ctx)
{
    if (is_restricted(ctx->session, MESH_TENANT_CHANGE_NAME, 0)) {
        edge_ctx_error(ctx, FAULT_DENIED, "Only the application's backend may change display names.");
        return false;
    }
    return true;
}

bool edge_policy_allows_reaction(const edge_ctx *ctx, const char *reaction)
{
    if (is_restricted(ctx->session, MESH_TENANT_EMOJI_ONLY, 1) && !edge_unicode_is_emoji(reaction)) {
        edge_upstream_invalid(ctx, "reaction: must be exactly one emoji");
        return false;
    }
    return true;
}

bool edge_policy_allows_event(const edge_ctx *ctx)
{
    if (is_restricted(ctx->session, MESH_TENANT_CUSTOM_EVENTS, 0)) {
        edge_ctx_error(ctx, FAULT_DENIED, "Only the application's backend may send custom events.");
        return false;
    }
    return true;
}

bool edge_policy_allows_stream(const edge_ctx *ctx)
{
    if (is_restricted(ctx->session, MESH_TENANT_BACKEND_STREAMS, 1)) {
        edge_ctx_error(ctx, FAULT_DENIED, "Only the application's backend may stream messages.");
        return false;
    }
    return edge_upstream_require_level(ctx, STORE_GROUP_LEVEL_V1, "stream");
}

bool edge_policy_allows_backend_field(const edge_ctx *ctx, const char *field)
{
    if (!is_backend(ctx->session)) {
        char message[100];
        (void)snprintf(message, sizeof message, "%s: requires an API key, or a token with the claim `app`", field);
        edge_ctx_error(ctx, FAULT_DENIED, message);
        return false;
    }
    return edge_upstream_require_level(ctx, STORE_GROUP_LEVEL_V1_1, field);
}

bool edge_policy_allows_timer(const edge_ctx *ctx, uint32_t disappear_s)
{
    if (!mesh_content_timer_valid(disappear_s)) {
        edge_upstream_invalid(ctx, "disappear_s: must be from 5 to 2,419,200 seconds (4 weeks)");
        return false;
    }
    if (is_restricted(ctx->session, MESH_TENANT_DISAPPEARING, 0)) {
        edge_ctx_error(ctx, FAULT_DENIED, "Only the application's backend may turn on disappearing messages.");
        return false;
    }
    return true;
}

bool edge_policy_allows_locks(const edge_ctx *ctx, const Client__ChatLocks *locks, uint32_t *to)
{
    if (locks == NULL) {
        return true;
    }
    if (!ctx->session->by_key) {
        edge_ctx_error(ctx, FAULT_DENIED, "locks: only an API key may set the locks of a chat");
        return false;
    }
    *to = (locks->chat_metadata ? MESH_LOCK_METADATA : 0u) | (locks->editing ? MESH_LOCK_EDITING : 0u) |
          (locks->deleting ? MESH_LOCK_DELETING : 0u) | (locks->leaving ? MESH_LOCK_LEAVING : 0u);
    return edge_upstream_require_level(ctx, STORE_GROUP_LEVEL_V1, "locks");
}

bool edge_policy_allows_encryption(const edge_ctx *ctx)
{
    if (is_restricted(ctx->session, MESH_TENANT_BACKEND_ENCRYPTS, 1)) {
        edge_ctx_error(ctx, FAULT_DENIED, "Only the application's backend may turn on end-to-end encryption.");
        return false;
    }
    return true;
}
