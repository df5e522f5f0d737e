/* Handlers for the requests that need only the session's own state: `ack`, `ping` and `state`. */
#include "edge/inbox/acks.h"
#include "edge/presence/activity.h"
#include "edge/session/handlers.h"
#include "mesh/fault.h"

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

void edge_handle_ping(const edge_ctx *ctx, const Client__Ping *ping)
{
    (void)ping;
    Client__Pong pong = CLIENT__PONG__INIT;
    pong.inbox_head = ctx->session->head;
    pong.server_time_ms = (uint64_t)ctx->turn->now.wall;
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
