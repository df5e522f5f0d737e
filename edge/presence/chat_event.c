/* Handlers for `chat.event` and `typing`, and delivery of the events to viewers. */
#include "edge/presence/chat_event.h"

#include <string.h>

#include "edge/common/features.h"
#include "edge/common/metrics.h"
#include "edge/limit/load_shed.h"
#include "edge/limit/rate_user.h"
#include "edge/presence/focus.h"
#include "edge/session/client_event.h"
#include "edge/session/core_state.h"
#include "edge/session/handlers.h"
#include "edge/upstream/upstream.h"
#include "mesh/id.h"
#include "mesh/version.h"

/* ---- from clients ---- */

static void send_event(const edge_ctx *ctx, const char *chat, Mesh__ChatEvent *event)
{
    uint32_t after_ms;
    event->chat = edge_upstream_qualify(ctx, chat);
    event->user = ctx->session->user;
    event->session = ctx->session->id;
    MESH_MSG(msg, CHAT_EVENT, chat_event, event);
    if (event->chat == NULL) {
        edge_upstream_invalid(ctx, edge_field_check_id(ctx, "chat", chat));
    } else if (mesh_ring_level(ctx->core->ring) < STORE_GROUP_LEVEL_CHANNELS) {
        edge_ctx_error(ctx, FAULT_UNAVAILABLE, "This request is available once every node of the cluster is upgraded.");
    } else if (edge_load_shed_is_slow(ctx->core->load_shed, mesh_ring_shard_of(ctx->core->ring, event->chat),
                                      ctx->turn->now.mono)) {
        edge_upstream_busy(ctx);
    } else if (!edge_rate_user_event(ctx->turn, ctx->core, ctx->session, &after_ms)) {
        edge_session_chat_limited(ctx->turn, ctx->core, ctx->session, ctx->id, after_ms,
                                  "Too many events. Send fewer and larger ones.", "events");
    } else {
        edge_upstream(ctx, &msg, event->chat, MESH__MSG__BODY_DONE);
    }
}

void edge_chat_event_take(const edge_ctx *ctx, const Client__ChatEvent *request)
{
    const char *error = mesh_id_valid(request->name)
                            ? edge_field_check_bytes(ctx, "data", request->data, EDGE_EVENT_DATA_MAX)
                            : edge_field_check_id(ctx, "name", request->name);
    if (error != NULL) {
        edge_upstream_invalid(ctx, error);
        return;
    }
    Mesh__ChatEvent event = MESH__CHAT_EVENT__INIT;
    event.name = request->name;
    event.data = request->data;
    send_event(ctx, request->chat, &event);
}

void edge_chat_event_typing(const edge_ctx *ctx, const Client__Typing *typing)
{
    if (ctx->session->web == NULL || ctx->session->web->long_poll) {
        edge_focus_typing(ctx, typing);
        return;
    }
    Mesh__ChatEvent event = MESH__CHAT_EVENT__INIT;
    event.off = typing->off;
    send_event(ctx, typing->chat, &event);
}

/* ---- to clients ---- */

typedef struct delivery {
    Client__Event event;
    edge_session_id sender;
    int64_t cost;        /* per viewer */
    mesh_buf encoded[2]; /* indexed by codec; filled on first use */
} delivery;

static void deliver_to(const mesh_turn *turn, edge_core *core, delivery *d, edge_session *s)
{
    if (s->id == d->sender || (s->features & EDGE_FEATURE_EVENTS) == 0) {
        return;
    }
    uint32_t ignored;
    if (edge_sendq_size(&s->queue) > EDGE_HINTS_QUEUE_MAX ||
        !edge_token_bucket_take(&core->focuses->event_budget, EDGE_EVENT_DELIVERIES, EDGE_EVENT_DELIVERIES / 4, d->cost,
                                turn->now.mono, &ignored)) {
        mesh_stats_add(core->stats, EDGE_METRIC_HINTS_DROPPED, 1);
        return;
    }
    if (d->encoded[s->codec].size == 0) {
        edge_codec_put_event(s->codec, &d->event, &d->encoded[s->codec]);
    }
    mesh_stats_add(core->stats, EDGE_METRIC_HINTS, 1);
    edge_session_put_ready(turn, core, s, mesh_buf_slice(&d->encoded[s->codec]));
}

static void deliver(const mesh_turn *turn, edge_core *core, const Mesh__ChatEvent *from)
{
    Client__ChatEventSent sent = CLIENT__CHAT_EVENT_SENT__INIT;
    sent.chat = edge_client_event_bare(from->chat);
    sent.user = edge_client_event_bare(from->user);
    sent.name = from->name;
    sent.data = from->data;
    delivery d = { .event = CLIENT__EVENT__INIT, .sender = from->session };
    d.cost = (int64_t)(1 + strlen(from->data) / EDGE_EVENT_BYTES) * EDGE_TOKEN_BUCKET_REQUEST;
    d.event.body_case = CLIENT__EVENT__BODY_CHAT_EVENT;
    d.event.chat_event = &sent;
    for (size_t i = 0; i < from->n_to; i++) {
        edge_session *s = edge_session_find(core, from->to[i]);
        const edge_focus *f = s != NULL ? edge_focus_find(s, from->chat) : NULL;
        if (f != NULL && !f->removed) {
            deliver_to(turn, core, &d, s);
        }
    }
    edge_channel *channel = from->channel ? edge_channel_find_current(core, from->chat, from->removals) : NULL;
    for (edge_viewer *viewer = channel != NULL ? TAILQ_FIRST(&channel->viewers[EDGE_VIEWER_ACTIVE]) : NULL, *next;
         viewer != NULL; viewer = next) {
        next = TAILQ_NEXT(viewer, link);
        deliver_to(turn, core, &d, viewer->session);
    }
    mesh_buf_fini(&d.encoded[EDGE_JSON]);
    mesh_buf_fini(&d.encoded[EDGE_PROTOBUF]);
}

void edge_chat_event_deliver(const mesh_turn *turn, edge_core *core, const Mesh__Hints *hints)
{
    for (size_t i = 0; i < hints->n_events; i++) {
        if (mesh_qid_chat_valid(hints->events[i]->chat) && mesh_qid_valid(hints->events[i]->user)) {
            deliver(turn, core, hints->events[i]);
        }
    }
}
