/* Converts the routers' best-effort updates (hints) to `typing` and `read_by` events. Also detects lost frames and
 * routers that have stopped sending. */
#include "edge/presence/hints.h"

#include <string.h>

#include "edge/common/metrics.h"
#include "edge/presence/chat_event.h"
#include "edge/presence/focus.h"
#include "edge/presence/presence.h"
#include "edge/session/client_event.h"
#include "edge/session/core_state.h"
#include "edge/session/hint_source.h"
#include "mesh/base/alloc.h"
#include "mesh/base/num.h"

void edge_hints_up(edge_core *core, mesh_peer router, uint64_t boot, mesh_time now)
{
    core->hint_sources[router] = (edge_hint_source){ .boot = boot,
                                                     .checked_at = now.mono,
                                                     .frame_at = now.mono,
                                                     .silent_ms = EDGE_HINTS_SILENT_MS,
                                                     .resubscribe_at = MESH_NEVER };
}

/* ---- to clients ---- */

/* Queues a `typing` or `read_by` event for paced delivery to the client. It replaces any undelivered event of the
 * same kind for this chat. */
static void queue_hint(edge_core *core, edge_focus *f, edge_hint_kind kind, const Client__Event *event)
{
    mesh_buf_clear(&f->hints[kind]);
    edge_codec_put_event(f->session->codec, event, &f->hints[kind]);
    if (!f->has_hints) {
        f->has_hints = true;
        TAILQ_INSERT_TAIL(&core->focuses->notify_queue, f, notify_queue);
        core->focuses->n_notify++;
    }
}

static void deliver_batch(const mesh_turn *turn, edge_core *core)
{
    size_t n = edge_pacer_take(&core->focuses->pacer, core->focuses->n_notify, turn->now.mono);
    edge_focus *f;
    for (; n > 0 && (f = TAILQ_FIRST(&core->focuses->notify_queue)) != NULL; n--) {
        mesh_buf ready = { 0 };
        edge_session *s = f->session;
        for (int i = 0; i < EDGE_HINT_KINDS; i++) {
            mesh_buf_put(&ready, f->hints[i].data, f->hints[i].size);
            mesh_stats_add(core->stats, EDGE_METRIC_HINTS, f->hints[i].size > 0);
        }
        edge_focus_drop_hints(core, f);
        edge_session_put_ready_delayed(turn, core, s, mesh_buf_slice(&ready));
        mesh_buf_fini(&ready);
    }
}

/* Queues a `typing` event with the users who are typing in the chat. The session's own user is listed only if they
 * are typing on another device. */
static void put_typing(const mesh_turn *turn, edge_core *core, edge_focus *f, const Mesh__TypingNow *now)
{
    Client__TypingNow typing = CLIENT__TYPING_NOW__INIT;
    typing.chat = edge_client_event_bare(f->chat);
    typing.users = mesh_arena_alloc(turn->arena, (now->n_users + 1) * sizeof *typing.users);
    for (size_t i = 0; i < now->n_users; i++) {
        bool known = now->sessions[i] == f->id;
        for (size_t j = 0; j < typing.n_users; j++) {
            known = known || strcmp(typing.users[j], edge_client_event_bare(now->users[i])) == 0;
        }
        if (!known) {
            typing.users[typing.n_users++] = edge_client_event_bare(now->users[i]);
        }
    }
    if (typing.n_users == 0 && !f->shown) {
        return;
    }
    f->shown = typing.n_users > 0;
    Client__Event event = CLIENT__EVENT__INIT;
    event.body_case = CLIENT__EVENT__BODY_TYPING;
    event.typing = &typing;
    queue_hint(core, f, EDGE_HINT_TYPING, &event);
}

static void put_read_by(edge_core *core, edge_focus *f, const Mesh__ReadBy *from)
{
    Client__ReadBy read_by = CLIENT__READ_BY__INIT;
    read_by.chat = edge_client_event_bare(f->chat);
    read_by.seq = from->seq;
    read_by.count = from->count;
    Client__Event event = CLIENT__EVENT__INIT;
    event.body_case = CLIENT__EVENT__BODY_READ_BY;
    event.read_by = &read_by;
    queue_hint(core, f, EDGE_HINT_READ_BY, &event);
}

/* Returns the session's subscription to the chat. Returns NULL if the subscription has ended, or if the client's
 * send queue is too long for best-effort updates. */
static edge_focus *find_subscriber(edge_core *core, edge_session_id id, const char *chat)
{
    const edge_session *s = edge_session_find(core, id);
    edge_focus *f = s != NULL ? edge_focus_find(s, chat) : NULL;
    if (f == NULL || f->removed) {
        return NULL;
    }
    if (edge_sendq_size(&s->queue) > EDGE_HINTS_QUEUE_MAX && !f->shown) {
        mesh_stats_add(core->stats, EDGE_METRIC_HINTS_DROPPED, 1);
        return NULL;
    }
    return f;
}

static void forward(const mesh_turn *turn, edge_core *core, const Mesh__Hints *hints)
{
    for (size_t i = 0; i < hints->n_typing; i++) {
        const Mesh__TypingNow *now = hints->typing[i];
        for (size_t j = 0; j < now->n_to && now->n_sessions == now->n_users; j++) {
            edge_focus *f = find_subscriber(core, now->to[j], now->chat);
            if (f != NULL) {
                put_typing(turn, core, f, now);
            }
        }
    }
    for (size_t i = 0; i < hints->n_read_by; i++) {
        const Mesh__ReadBy *read_by = hints->read_by[i];
        for (size_t j = 0; j < read_by->n_to; j++) {
            edge_focus *f = find_subscriber(core, read_by->to[j], read_by->chat);
            if (f != NULL) {
                put_read_by(core, f, read_by);
            }
        }
    }
}

/* Clears the typing indicators in all chats that `router` owns. Called when that router is down or silent, and so
 * cannot report that a user has stopped typing. */
static void end_typing(const mesh_turn *turn, edge_core *core, mesh_peer router)
{
    const Mesh__TypingNow nobody = MESH__TYPING_NOW__INIT;
    for (edge_focus *f = TAILQ_FIRST(&core->focuses->all); f != NULL; f = TAILQ_NEXT(f, all)) {
        if (f->router == router && f->session != NULL && f->shown) {
            put_typing(turn, core, f, &nobody);
        }
    }
}

/* ---- from routers ---- */

void edge_hints_down(const mesh_turn *turn, edge_core *core, mesh_peer router)
{
    core->hint_sources[router] = (edge_hint_source){ .resubscribe_at = MESH_NEVER };
    end_typing(turn, core, router);
}

static void schedule_resubscribe(const mesh_turn *turn, edge_hint_source *from)
{
    if (from->resubscribe_at == MESH_NEVER) {
        from->resubscribe_at = mesh_later(turn->now.mono, from->resubscribed_at + EDGE_HINTS_RESUBSCRIBE_MS);
    }
}

void edge_hints_take(const mesh_turn *turn, edge_core *core, mesh_peer from, const Mesh__Hints *hints)
{
    edge_hint_source *source = &core->hint_sources[from];
    bool first = source->number == 0;
    if (source->boot == 0 || hints->boot != source->boot || hints->number <= source->number) {
        mesh_stats_add(core->stats, EDGE_METRIC_HINTS_LATE, 1);
        return;
    }
    if (hints->number != (first ? hints->first : source->number + 1)) {
        mesh_stats_add(core->stats, EDGE_METRIC_HINTS_MISSED, 1);
        edge_watch_missed(core, from);
        schedule_resubscribe(turn, source);
    } else if (!first && hints->epoch != source->epoch) {
        edge_watch_gained(core, from, (mesh_slice){ hints->gained_slots.data, hints->gained_slots.len });
        schedule_resubscribe(turn, source);
    }
    source->number = hints->number;
    source->epoch = hints->epoch;
    source->checked_at = source->frame_at = turn->now.mono;
    source->silent_ms = EDGE_HINTS_SILENT_MS;
    forward(turn, core, hints);
    edge_chat_event_deliver(turn, core, hints);
    edge_presence_take(turn, core, from, hints);
}

/* Returns true if any session is subscribed to a chat that this router owns. */
static bool is_used(const edge_core *core, mesh_peer router)
{
    for (const edge_focus *f = TAILQ_FIRST(&core->focuses->all); f != NULL; f = TAILQ_NEXT(f, all)) {
        if (f->router == router) {
            return true;
        }
    }
    return false;
}

static void check_silence(const mesh_turn *turn, edge_core *core, mesh_peer router)
{
    edge_hint_source *source = &core->hint_sources[router];
    source->checked_at = turn->now.mono;
    bool idle = edge_watch_uses(core, router) && turn->now.mono >= source->frame_at + EDGE_HINTS_IDLE_MS;
    if (is_used(core, router) || idle) {
        source->silent_ms = mesh_earlier(2 * source->silent_ms, EDGE_HINTS_SILENT_MAX_MS);
        end_typing(turn, core, router);
        edge_watch_missed(core, router);
        schedule_resubscribe(turn, source);
    }
}

mesh_ms edge_hints_turn(const mesh_turn *turn, edge_core *core)
{
    mesh_ms next = MESH_NEVER;
    if (TAILQ_EMPTY(&core->focuses->all) && !edge_watch_is_used(core)) {
        return next; /* there are no subscriptions */
    }
    for (mesh_peer i = 0; i < mesh_conf_nodes(core->conf); i++) {
        edge_hint_source *source = &core->hint_sources[i];
        if (source->boot == 0) {
            continue;
        }
        if (turn->now.mono >= source->checked_at + source->silent_ms) {
            check_silence(turn, core, i);
        }
        if (turn->now.mono >= source->resubscribe_at) {
            source->resubscribe_at = MESH_NEVER;
            source->resubscribed_at = turn->now.mono;
            edge_focus_resubscribe(core, i);
            edge_watch_resubscribe(core);
        }
        next = mesh_earlier(next, mesh_earlier(source->resubscribe_at, source->checked_at + source->silent_ms));
    }
    deliver_batch(turn, core);
    return core->focuses->n_notify == 0 ? next : mesh_earlier(next, core->focuses->pacer.next);
}
