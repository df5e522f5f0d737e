/* Sends the response or error for the client request that an edge_ctx describes. */
#include "edge/session/ctx.h"

void edge_ctx_reply(const edge_ctx *ctx, Client__Event *event)
{
    event->id = ctx->id;
    edge_session_put(ctx->turn, ctx->core, ctx->session, event);
}

void edge_ctx_done(const edge_ctx *ctx)
{
    edge_session_done(ctx->turn, ctx->core, ctx->session, ctx->id);
}

void edge_ctx_error(const edge_ctx *ctx, uint32_t fault, const char *detail)
{
    edge_session_error(ctx->turn, ctx->core, ctx->session, ctx->id, fault, detail);
}

void edge_ctx_error_after(const edge_ctx *ctx, uint32_t fault, uint32_t after_ms)
{
    edge_session_error_after(ctx->turn, ctx->core, ctx->session, ctx->id, fault, after_ms);
}
