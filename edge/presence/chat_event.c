/* Delivers custom events and the pieces of streamed messages to the viewers of a chat. */
#include "edge/presence/chat_event.h"

#include <string.h>

#include "edge/common/features.h"
#include "edge/common/metrics.h"
#include "edge/limit/rate_user.h"
#include "edge/presence/focus.h"
#include "edge/session/client_event.h"
#include "edge/session/core_state.h"
#include "mesh/base/id.h"
#include "mesh/fairness/tenant_usage.h"

typedef struct delivery {
    Client__Event event;
    edge_session_id sender;
    edge_feature feature; /* that a viewer needs */
    edge_token_bucket *budget, *reserve;
    mesh_tenant_usage *usage;
    bool may_use_reserve;
    size_t demand; /* the cost for all viewers, including those who miss the event */
    int64_t rate;  /* of `budget`, per second */
    /* The amount charged to `budget` for each viewer that receives this event. */
    int64_t cost;
    mesh_buf encoded[2]; /* indexed by codec; filled on first use */
} delivery;

static bool charge(delivery *d, mesh_ms now)
{
    uint32_t ignored;
    d->demand += (size_t)d->cost;
    return edge_token_bucket_take(d->budget, d->rate, d->rate / 4, d->cost, now, &ignored) ||
           (d->may_use_reserve &&
            edge_token_bucket_take(d->reserve, d->rate / 4, d->rate / 16, d->cost, now, &ignored));
}

static void deliver_to(const mesh_turn *turn, edge_core *core, delivery *d, edge_session *s)
{
    if (s->id == d->sender || (s->features & d->feature) == 0) {
        return;
    }
    if (edge_sendq_size(&s->queue) > EDGE_HINTS_QUEUE_MAX || !charge(d, turn->now.mono)) {
        mesh_stats_add(core->stats, EDGE_METRIC_HINTS_DROPPED, 1);
        return;
    }
    if (d->encoded[s->codec].size == 0) {
        edge_codec_put_event(s->codec, &d->event, &d->encoded[s->codec]);
    }
    mesh_stats_add(core->stats, EDGE_METRIC_HINTS, 1);
    edge_session_put_ready(turn, core, s, mesh_buf_slice(&d->encoded[s->codec]));
}

static delivery of_event(mesh_arena *arena, edge_core *core, const Mesh__ChatEvent *from)
{
    delivery d = { .event = CLIENT__EVENT__INIT,
                   .sender = from->session,
                   .feature = EDGE_FEATURE_EVENTS,
                   .budget = &core->focuses->event_budget,
                   .reserve = &core->focuses->event_reserve,
                   .usage = core->focuses->event_usage,
                   .rate = EDGE_EVENT_DELIVERIES };
    d.event.body_case = CLIENT__EVENT__BODY_CHAT_EVENT;
    Client__ChatEventSent *sent = d.event.chat_event = mesh_arena_alloc(arena, sizeof *sent);
    client__chat_event_sent__init(sent);
    sent->chat = edge_client_event_bare(from->chat);
    sent->user = edge_client_event_bare(from->user);
    sent->name = from->name;
    sent->data = from->data;
    return d;
}

static delivery of_piece(mesh_arena *arena, edge_core *core, const Mesh__ChatEvent *from)
{
    delivery d = { .event = CLIENT__EVENT__INIT,
                   .feature = EDGE_FEATURE_STREAMS,
                   .budget = &core->focuses->piece_budget,
                   .reserve = &core->focuses->piece_reserve,
                   .usage = core->focuses->piece_usage,
                   .rate = EDGE_PIECE_DELIVERIES };
    d.event.body_case = CLIENT__EVENT__BODY_STREAM_PIECE;
    Client__StreamPiece *piece = d.event.stream_piece = mesh_arena_alloc(arena, sizeof *piece);
    client__stream_piece__init(piece);
    piece->chat = edge_client_event_bare(from->chat);
    piece->seq = from->seq;
    piece->index = from->index;
    piece->text = from->data;
    piece->reload = from->reload;
    piece->metadata = from->metadata;
    return d;
}

static void deliver(const mesh_turn *turn, edge_core *core, const Mesh__ChatEvent *from)
{
    delivery d = from->seq != 0 ? of_piece(turn->arena, core, from) : of_event(turn->arena, core, from);
    d.cost =
        (int64_t)(1 + (strlen(from->data) + strlen(from->metadata)) / EDGE_EVENT_BYTES) * EDGE_TOKEN_BUCKET_REQUEST;
    const uint64_t tenant = mesh_suspects_tenant(from->chat);
    d.may_use_reserve = mesh_tenant_usage_is_outweighed(d.usage, tenant);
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
        if (!viewer->silent) {
            deliver_to(turn, core, &d, viewer->session);
        }
    }
    mesh_tenant_usage_record(d.usage, tenant, d.demand);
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
