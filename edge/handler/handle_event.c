/* Handlers for `chat.event` and `typing`. See edge/presence/chat_event.h. */
#include "edge/handler/moderation.h"
#include "edge/handler/policy.h"
#include "edge/limit/load_shed.h"
#include "edge/limit/rate_user.h"
#include "edge/presence/chat_event.h"
#include "edge/presence/focus.h"
#include "edge/session/core_state.h"
#include "edge/session/handlers.h"
#include "edge/upstream/upstream.h"
#include "mesh/base/id.h"

static void send_event(const edge_ctx *ctx, const char *chat, Mesh__ChatEvent *event)
{
    uint32_t after_ms;
    event->chat = edge_upstream_qualify(ctx, chat);
    event->user = ctx->session->user;
    event->session = ctx->session->id;
    MESH_MSG(msg, CHAT_EVENT, chat_event, event);
    if (event->chat == NULL) {
        edge_upstream_invalid(ctx, edge_field_check_id(ctx, "chat", chat));
    } else if (edge_load_shed_is_slow(ctx->core->load_shed, mesh_ring_shard_of(ctx->core->ring, event->chat),
                                      ctx->turn->now.mono)) {
        edge_upstream_busy(ctx);
    } else if (!edge_rate_user_event(ctx->turn, ctx->core, ctx->session, &after_ms)) {
        edge_session_chat_limited(ctx->turn, ctx->core, ctx->session, ctx->id, after_ms,
                                  "Too many events. Send fewer and larger ones.", "events");
    } else {
        edge_moderation_submit(ctx, &msg);
    }
}

void edge_handle_event_send(const edge_ctx *ctx, const Client__ChatEvent *request)
{
    const char *error = mesh_id_valid(request->name)
                            ? edge_field_check_bytes(ctx, "data", request->data, EDGE_EVENT_DATA_MAX)
                            : edge_field_check_id(ctx, "name", request->name);
    if (error != NULL) {
        edge_upstream_invalid(ctx, error);
        return;
    }
    if (!edge_policy_allows_event(ctx)) {
        return;
    }
    Mesh__ChatEvent event = MESH__CHAT_EVENT__INIT;
    event.name = request->name;
    event.data = request->data;
    send_event(ctx, request->chat, &event);
}

void edge_handle_event_typing(const edge_ctx *ctx, const Client__Typing *typing)
{
    if (ctx->session->web == NULL || ctx->session->web->long_poll) {
        edge_focus_typing(ctx, typing);
        return;
    }
    Mesh__ChatEvent event = MESH__CHAT_EVENT__INIT;
    event.off = typing->off;
    send_event(ctx, typing->chat, &event);
}
