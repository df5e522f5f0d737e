/* Handlers for the requests `focus` and `typing`. With `focus`, a session subscribes to a chat that the client has
 * open. Both requests wait in a queue here until they are sent to the chat's router. edge/presence/hints.c handles the
 * typing indicators and read counts that the routers send back. */
#include "edge/presence/focus.h"

#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include "edge/limit/rate_user.h"
#include "edge/session/core_state.h"
#include "edge/session/handlers.h"
#include "edge/session/hint_source.h"
#include "edge/upstream/pending.h"
#include "edge/upstream/upstream.h"
#include "mesh/base/alloc.h"
#include "mesh/fairness/tenant_usage.h"

enum { SEND_FOCUS = 1, SEND_TYPING = 2, SEND_OFF = 4 };

static edge_viewer_changed on_channel_change;

void edge_focus_init(edge_core *core)
{
    edge_channel_init(core, on_channel_change);
    edge_focuses *all = core->focuses = mesh_alloc(sizeof *all);
    TAILQ_INIT(&all->all);
    TAILQ_INIT(&all->queue);
    TAILQ_INIT(&all->notify_queue);
    all->event_usage = mesh_tenant_usage_new();
    all->piece_usage = mesh_tenant_usage_new();
}

static void destroy(edge_focuses *all, edge_focus *f)
{
    if (f->to_send != 0) {
        TAILQ_REMOVE(&all->queue, f, queue);
    }
    TAILQ_REMOVE(&all->all, f, all);
    free(f);
}

void edge_focus_fini(edge_core *core)
{
    edge_focuses *all = core->focuses;
    while (!TAILQ_EMPTY(&all->all)) {
        destroy(all, TAILQ_FIRST(&all->all));
    }
    mesh_tenant_usage_destroy(&all->event_usage);
    mesh_tenant_usage_destroy(&all->piece_usage);
    free(all);
    edge_channel_fini(core);
}

static void enqueue(edge_core *core, edge_focus *f, unsigned what)
{
    if (f->to_send == 0) {
        TAILQ_INSERT_TAIL(&core->focuses->queue, f, queue);
    }
    f->to_send |= what;
}

/* Called when an open chat turns out to be a channel, or stops being one. Routers track which sessions have a group
 * open, but not which have a channel open. So this queues an update that unregisters the session at the router if the
 * chat is now a channel, and registers it again otherwise. */
static void on_channel_change(edge_core *core, edge_viewer *viewer)
{
    edge_focus *f = (edge_focus *)(void *)((char *)viewer - offsetof(edge_focus, viewer));
    if (!viewer->in_channel || f->router != MESH_NO_PEER) {
        enqueue(core, f, SEND_FOCUS);
    }
}

/* ---- client requests ---- */

edge_focus *edge_focus_find(const edge_session *s, const char *chat)
{
    for (edge_focus *f = TAILQ_FIRST(&s->focuses); f != NULL; f = TAILQ_NEXT(f, of_session)) {
        if (strcmp(f->chat, chat) == 0) {
            return f;
        }
    }
    return NULL;
}

static edge_focus *add(edge_core *core, edge_session *s, const char *chat)
{
    size_t chat_size = strlen(chat) + 1;
    size_t user_size = strlen(s->user) + 1;
    edge_focus *f = mesh_alloc(sizeof *f + chat_size + user_size);
    memcpy(f->chat, chat, chat_size);
    memcpy(f->chat + chat_size, s->user, user_size);
    f->user = f->chat + chat_size;
    f->session = s;
    f->id = s->id;
    f->router = MESH_NO_PEER;
    TAILQ_INSERT_TAIL(&s->focuses, f, of_session);
    TAILQ_INSERT_TAIL(&core->focuses->all, f, all);
    s->n_focuses++;
    return f;
}

void edge_focus_drop_hints(edge_core *core, edge_focus *f)
{
    if (f->has_hints) {
        TAILQ_REMOVE(&core->focuses->notify_queue, f, notify_queue);
        core->focuses->n_notify--;
        f->has_hints = false;
    }
    for (int i = 0; i < EDGE_HINT_KINDS; i++) {
        mesh_buf_fini(&f->hints[i]);
        f->hints[i] = (mesh_buf){ 0 };
    }
}

static void end(edge_core *core, edge_focus *f)
{
    edge_focus_drop_hints(core, f);
    edge_channel_leave(core, &f->viewer);
    f->session->n_focuses--;
    TAILQ_REMOVE(&f->session->focuses, f, of_session);
    f->session = NULL;
    if (f->router == MESH_NO_PEER) {
        destroy(core->focuses, f); /* no router knows this subscription, so none needs to be notified */
    } else {
        enqueue(core, f, SEND_OFF);
    }
}

void edge_focus_forget(edge_core *core, edge_session *s)
{
    while (s->n_focuses > 0) {
        end(core, TAILQ_FIRST(&s->focuses));
    }
}

/* Charges a `focus` request to the user's rate limit, because it causes a store read. */
static bool charge(const edge_ctx *ctx, char *chat)
{
    Mesh__Focus to = MESH__FOCUS__INIT;
    to.chat = chat;
    MESH_MSG(msg, FOCUS, focus, &to);
    uint32_t after_ms;
    bool paid = edge_rate_user_charge(ctx->turn, ctx->core, ctx->session, &msg, &after_ms);
    if (!paid) {
        edge_rate_user_refuse(ctx->turn, ctx->core, ctx->session, ctx->id, EDGE_TOKEN_BUCKET_REQUEST, after_ms);
    }
    return paid;
}

void edge_focus_take(const edge_ctx *ctx, const Client__Focus *focus)
{
    char *chat = edge_upstream_qualify(ctx, focus->chat);
    if (chat == NULL) {
        edge_upstream_invalid(ctx, edge_field_check_id(ctx, "chat", focus->chat));
        return;
    }
    if (!focus->off && !charge(ctx, chat)) {
        return;
    }
    edge_focus *f = edge_focus_find(ctx->session, chat);
    /* If the session is already subscribed to this chat, end that subscription first. A repeated `focus` must subscribe
     * again, because the user may have joined the chat in the meantime. */
    if (f != NULL) {
        end(ctx->core, f);
    }
    if (!focus->off) {
        if (ctx->session->n_focuses == EDGE_FOCUS_MAX) {
            end(ctx->core, TAILQ_FIRST(&ctx->session->focuses));
        }
        if (TAILQ_EMPTY(&ctx->core->focuses->all)) {
            edge_hint_source_begin(ctx->core, ctx->turn->now);
        }
        f = add(ctx->core, ctx->session, chat);
        f->viewer.known = focus->known;
        edge_channel_watch(ctx->core, &f->viewer, ctx->session, chat);
        if (!f->viewer.in_channel) {
            enqueue(ctx->core, f, SEND_FOCUS);
        }
    }
    edge_ctx_done(ctx);
}

void edge_focus_typing(const edge_ctx *ctx, const Client__Typing *typing)
{
    char *chat = edge_upstream_qualify(ctx, typing->chat);
    edge_focus *f = chat != NULL ? edge_focus_find(ctx->session, chat) : NULL;
    if (f == NULL) {
        edge_upstream_invalid(ctx, chat == NULL ? edge_field_check_id(ctx, "chat", typing->chat)
                                                : "chat: send `focus` for this chat before `typing`");
        return;
    }
    f->typing = !typing->off;
    enqueue(ctx->core, f, SEND_TYPING);
    edge_ctx_done(ctx);
}

/* Called when the session sends a message, which ends its typing indicator at the router. Clear the typing flag here
 * too, so that a `typing` update still in the queue does not restart the indicator. */
void edge_focus_sent(const edge_session *s, const char *chat)
{
    edge_focus *f = edge_focus_find(s, chat);
    if (f != NULL) {
        f->typing = false;
    }
}

/* Starts or restarts the delivery of a channel's posts to s. This happens if s has the entry's chat open, and the entry
 * shows that the chat is a channel that the user may read. */
static void watch_if_channel(edge_core *core, edge_session *s, const Mesh__Entry *entry)
{
    const Mesh__ChannelNotice *notice = entry->channel_notice;
    bool readable = notice != NULL ? notice->role != MESH__ROLE__ROLE_NONE : entry->channel;
    edge_focus *f = readable ? edge_focus_find(s, entry->chat) : NULL;
    if (f != NULL) {
        edge_channel_watch(core, &f->viewer, s, f->chat);
    }
}

static bool lists_user(const Mesh__Entry *entry, const char *user)
{
    size_t i = 0;
    while (i < entry->n_users && strcmp(entry->users[i], user) != 0) {
        i++;
    }
    return i < entry->n_users;
}

/* Returns true if the user's membership starts with this inbox entry. A direct chat can start with a message, also when
 * it starts again after its deletion. */
static bool starts_membership(const edge_focus *f, const Mesh__Entry *entry)
{
    if (entry->kind == MESH__ENTRY_KIND__ENTRY_TEXT) {
        return entry->seq == 1 || f->removed;
    }
    return entry->kind == MESH__ENTRY_KIND__ENTRY_CREATED ||
           (entry->kind == MESH__ENTRY_KIND__ENTRY_ADDED && lists_user(entry, f->user));
}

void edge_focus_entry(edge_core *core, edge_session *s, const Mesh__Entry *entry)
{
    watch_if_channel(core, s, entry);
    edge_focus *f = edge_focus_find(s, entry->chat);
    bool out = entry->kind == MESH__ENTRY_KIND__ENTRY_REMOVED || entry->kind == MESH__ENTRY_KIND__ENTRY_LEFT;
    if (f == NULL || !(out ? lists_user(entry, f->user) : starts_membership(f, entry))) {
        return;
    }
    f->removed = out;
    if (out) {
        f->shown = false;
        edge_focus_drop_hints(core, f);
    }
    /* Subscribe again, which makes the router check the user's membership with the store. */
    enqueue(core, f, SEND_FOCUS);
}

void edge_focus_blocked(edge_core *core, edge_session *s, const char *person)
{
    mesh_qid chat;
    mesh_id_direct(s->user, person, &chat);
    edge_focus *f = s->n_focuses > 0 ? edge_focus_find(s, chat.s) : NULL;
    if (f != NULL) {
        end(core, f);
    }
}

/* ---- messages to routers ---- */

void edge_focus_update_routers(edge_core *core)
{
    for (edge_focus *f = TAILQ_FIRST(&core->focuses->all); f != NULL; f = TAILQ_NEXT(f, all)) {
        if (!f->viewer.in_channel && edge_pending_router(core, f->chat) != f->router) {
            enqueue(core, f, SEND_FOCUS);
        }
    }
}

void edge_focus_resubscribe(edge_core *core, mesh_peer router)
{
    for (edge_focus *f = TAILQ_FIRST(&core->focuses->all); f != NULL; f = TAILQ_NEXT(f, all)) {
        if (f->router == router) {
            enqueue(core, f, SEND_FOCUS);
        }
    }
}

static void put_focus(const mesh_turn *turn, edge_core *core, const edge_focus *f)
{
    Mesh__Focus focus = MESH__FOCUS__INIT;
    focus.user = (char *)(uintptr_t)f->user;
    focus.chat = (char *)(uintptr_t)f->chat;
    focus.session = f->id;
    focus.off = f->session == NULL || f->viewer.in_channel;
    MESH_MSG(msg, FOCUS, focus, &focus);
    edge_pending_stamp(core, &msg, f->chat);
    mesh_out_put(turn->out, f->router, &msg);
}

static void put_typing(const mesh_turn *turn, edge_core *core, const edge_focus *f)
{
    Mesh__Typing typing = MESH__TYPING__INIT;
    typing.user = (char *)(uintptr_t)f->user;
    typing.chat = (char *)(uintptr_t)f->chat;
    typing.session = f->id;
    typing.off = !f->typing;
    MESH_MSG(msg, TYPING, typing, &typing);
    edge_pending_stamp(core, &msg, f->chat);
    mesh_out_put(turn->out, f->router, &msg);
}

/* Sends the queued updates of f to the router that owns its chat. If that router is down, edge_focus_update_routers
 * resubscribes later. */
static void send_queued(const mesh_turn *turn, edge_core *core, edge_focus *f)
{
    mesh_peer owner = edge_pending_router(core, f->chat);
    unsigned what = f->to_send;
    TAILQ_REMOVE(&core->focuses->queue, f, queue);
    f->to_send = 0;
    if (f->viewer.in_channel && f->router == MESH_NO_PEER) {
        /* Send nothing. The chat is a channel, and routers do not track the viewers of channels. There is also no
         * earlier subscription to end. */
        owner = MESH_NO_PEER;
    }
    f->router = owner;
    if (owner != MESH_NO_PEER && (what & (SEND_FOCUS | SEND_OFF)) != 0) {
        put_focus(turn, core, f);
    }
    if (owner != MESH_NO_PEER && (what & SEND_TYPING) != 0 && f->session != NULL) {
        put_typing(turn, core, f);
    }
    if (f->viewer.in_channel) {
        f->router = MESH_NO_PEER;
    }
    if (f->session == NULL) {
        destroy(core->focuses, f);
    }
}

mesh_ms edge_focus_turn(const mesh_turn *turn, edge_core *core)
{
    edge_focuses *all = core->focuses;
    if (TAILQ_EMPTY(&all->queue)) {
        return MESH_NEVER;
    }
    if (turn->now.mono < all->next) {
        return all->next;
    }
    for (unsigned n = 0; n < EDGE_FOCUS_PER_TICK && !TAILQ_EMPTY(&all->queue); n++) {
        send_queued(turn, core, TAILQ_FIRST(&all->queue));
    }
    all->next = TAILQ_EMPTY(&all->queue) ? turn->now.mono : turn->now.mono + EDGE_FOCUS_TICK_MS;
    return TAILQ_EMPTY(&all->queue) ? MESH_NEVER : all->next;
}
