/* Handlers for the requests that need no other node: `ack`, `ping` and `state`. */
#include <string.h>

#include "edge/inbox/acks.h"
#include "edge/presence/activity.h"
#include "edge/session/client_event.h"
#include "edge/session/core_state.h"
#include "edge/session/handlers.h"
#include "mesh/msg/level.h"
#include "mesh/wire/fault.h"

void edge_handle_ack(const edge_ctx *ctx, const Client__Ack *ack)
{
    if (ack->inbox_seq > ctx->session->forwarded) {
        edge_ctx_error(ctx, FAULT_ACK_BEYOND, NULL);
        return;
    }
    if (ack->inbox_seq >= ctx->session->acked) {
        edge_acks_put(ctx->turn, ctx->core, ctx->session, ack->inbox_seq, ctx->id != 0);
    }
    edge_ctx_done(ctx);
}

/* Returns NULL if the session has a user's token, or if a reload has removed its key meanwhile. */
static const edge_api_key *api_key_of(const edge_ctx *ctx)
{
    const edge_session *s = ctx->session;
    if (!s->by_key || s->token == NULL) {
        return NULL;
    }
    return edge_api_keys_find(&ctx->core->api_keys, (mesh_slice){ (const uint8_t *)s->token, strlen(s->token) });
}

/* An edge that has no ring yet lists every feature. A request then fails, rather than being skipped. */
static void list_key_features(const edge_ctx *ctx, Client__Pong *pong)
{
    static char *const all[] = { "app_user", "close_tenants", "moderated", "delete_messages", "erase_chats" };
    const mesh_ring *ring = ctx->core->ring;
    pong->key_features = mesh_arena_alloc(ctx->turn->arena, sizeof all);
    for (size_t i = 0; i < sizeof all / sizeof *all; i++) {
        if (mesh_ring_epoch(ring) == 0 || mesh_level_allows(all[i], mesh_ring_level(ring))) {
            pong->key_features[pong->n_key_features++] = all[i];
        }
    }
}

void edge_handle_ping(const edge_ctx *ctx, const Client__Ping *ping)
{
    (void)ping;
    Client__Pong pong = CLIENT__PONG__INIT;
    pong.inbox_head = ctx->session->head;
    pong.server_time_ms = (uint64_t)ctx->turn->now.wall;
    const edge_api_key *key = api_key_of(ctx);
    if (key != NULL) {
        list_key_features(ctx, &pong);
        pong.key_tenant = mesh_arena_strdup(ctx->turn->arena, key->tenant);
        pong.key_user = mesh_arena_strdup(ctx->turn->arena, key->user);
    } else if (ctx->session->web != NULL && !ctx->session->web->long_poll) {
        pong.token_user = edge_client_event_bare(ctx->session->user);
    }
    Client__Event event = CLIENT__EVENT__INIT;
    event.body_case = CLIENT__EVENT__BODY_PONG;
    event.pong = &pong;
    edge_ctx_reply(ctx, &event);
}

void edge_handle_activity(const edge_ctx *ctx, const Client__State *state)
{
    edge_activity_set(ctx->turn, ctx->core, ctx->session, state->state);
    edge_ctx_done(ctx);
}
