/* Handler for `unread`, which returns the user's total unread counts. The user's store responds with the totals that
 * it knows, and lists the chats for which it has no exact count, such as subscribed channels. The edge gets the
 * counts of those chats with a `heads` request and adds them. */
#include <string.h>

#include "edge/session/client_event.h"
#include "edge/session/core_state.h"
#include "edge/session/handlers.h"
#include "edge/upstream/pending.h"
#include "edge/upstream/upstream.h"

/* How many times the edge repeats its request while the store is still loading the user's chats. This is enough for
 * 100,000 chats. If the edge gives up, the store keeps its progress, so the next `unread` request continues the
 * load. */
#define LOAD_STEPS_MAX 256

static void reply(const edge_ctx *ctx, Client__UnreadTotals *totals)
{
    Client__Event event = CLIENT__EVENT__INIT;
    event.body_case = CLIENT__EVENT__BODY_UNREAD;
    event.unread = totals;
    edge_ctx_reply(ctx, &event);
}

static bool on_heads(const edge_ctx *ctx, const Mesh__Msg *response, mesh_slice saved)
{
    if (response->body_case == MESH__MSG__BODY_FAULT) {
        return false;
    }
    Client__UnreadTotals totals;
    memcpy(&totals, saved.data, sizeof totals);
    for (size_t i = 0; i < response->chat_list->n_chats; i++) {
        const Mesh__Summary *chat = response->chat_list->chats[i];
        totals.approximate = totals.approximate || chat->unavailable;
        if (edge_client_event_is_listed(ctx->session, chat)) {
            totals.unread += chat->unread;
            totals.mentions += chat->mentions;
            totals.chats += chat->unread > 0;
        }
    }
    reply(ctx, &totals);
    return true;
}

static void verify(const edge_ctx *ctx, const Mesh__UnreadTotals *from, const Client__UnreadTotals *totals)
{
    Mesh__Heads to = MESH__HEADS__INIT;
    to.user = ctx->session->user;
    to.chats = mesh_arena_alloc(ctx->turn->arena, from->n_to_verify * sizeof *to.chats);
    for (; to.n_chats < from->n_to_verify; to.n_chats++) {
        Mesh__HeadAsk *ask = to.chats[to.n_chats] = mesh_arena_alloc(ctx->turn->arena, sizeof *ask);
        mesh__head_ask__init(ask);
        ask->chat = from->to_verify[to.n_chats];
    }
    MESH_MSG(msg, HEADS, heads, &to);
    msg.follow_up = true;
    edge_request *r = edge_upstream_send(ctx, &msg, to.user, MESH__MSG__BODY_CHAT_LIST);
    if (r != NULL) {
        r->on_response = on_heads;
        mesh_buf_put(&r->saved, totals, sizeof *totals);
    }
}

static edge_on_response on_totals;

/* Requests the unread totals from the user's store. The edge repeats the request while the store is still loading the
 * user's chats, and `step` counts the repeats. Only the first request is charged to the rate limit. */
static void ask_store(const edge_ctx *ctx, unsigned step)
{
    Mesh__UnreadAsk to = MESH__UNREAD_ASK__INIT;
    to.user = ctx->session->user;
    MESH_MSG(msg, UNREAD_ASK, unread_ask, &to);
    msg.follow_up = step > 0;
    edge_request *r =
        (step == 0 ? edge_upstream : edge_upstream_send)(ctx, &msg, to.user, MESH__MSG__BODY_UNREAD_TOTALS);
    if (r != NULL) {
        r->on_response = on_totals;
        mesh_buf_put(&r->saved, &step, sizeof step);
    }
}

static bool on_totals(const edge_ctx *ctx, const Mesh__Msg *response, mesh_slice saved)
{
    if (response->body_case == MESH__MSG__BODY_FAULT) {
        return false;
    }
    const Mesh__UnreadTotals *from = response->unread_totals;
    Client__UnreadTotals totals = CLIENT__UNREAD_TOTALS__INIT;
    totals.unread = from->unread;
    totals.mentions = from->mentions;
    totals.chats = from->chats;
    totals.threads = from->threads;
    totals.thread_mentions = from->thread_mentions;
    totals.approximate = from->approximate;
    unsigned step;
    memcpy(&step, saved.data, sizeof step);
    if (from->loading) {
        step < LOAD_STEPS_MAX ? ask_store(ctx, step + 1) : edge_upstream_busy(ctx);
    } else if (from->n_to_verify > 0) {
        verify(ctx, from, &totals);
    } else {
        reply(ctx, &totals);
    }
    return true;
}

void edge_unread_totals_handle(const edge_ctx *ctx, const Client__Unread *unread)
{
    (void)unread;
    /* Unread totals require the chat's shard to tell the user's shard which messages the user has read. Below feature
     * level 8, it does so only if read receipts are on. */
    if (!ctx->core->receipts) {
        edge_ctx_error(ctx, FAULT_UNSUPPORTED, "Unread totals require the setting edge.receipts = 1.");
    } else {
        ask_store(ctx, 0);
    }
}
