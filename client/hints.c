/* Ephemeral session state: open chats (focus), typing indicators, presence subscriptions and user activity. All of it
 * except typing is resent after a reconnect. */
#include <stdlib.h>
#include <string.h>

#include "client/session_priv.h"
#include "mesh/base/alloc.h"

/* Sends a request without an ID, so the server does not respond. The request is dropped if the session is not READY.
 * That is harmless: open chats and activity are resent after a reconnect, and typing indicators expire anyway. */
static void put(client_session *s, Client__Request *request)
{
    if (s->state != CLIENT_READY) {
        return;
    }
    client_frame_put(&s->out, request);
    if (s->work) {
        s->work(s->work_arg);
    }
}

void client_session_put_focus(client_session *s, const char *chat, bool off)
{
    Client__Focus focus = CLIENT__FOCUS__INIT;
    focus.chat = (char *)chat;
    focus.off = off;
    /* Report the last post that the client already has, so that the server can omit its initial `posts` event. That
     * event would make every long poll that starts a new server session return at once. */
    const client_view *view = client_session_view(s, chat);
    focus.known = view && view->streaming ? view->after : 0;
    Client__Request request = CLIENT__REQUEST__INIT;
    request.body_case = CLIENT__REQUEST__BODY_FOCUS;
    request.focus = &focus;
    put(s, &request);
}

/* Removes an open chat from the list and returns its view. The caller owns the view's `chat` string. */
static client_view take_out(client_session *s, unsigned i)
{
    client_view view = s->open[i];
    s->n_open--;
    memmove(&s->open[i], &s->open[i + 1], (s->n_open - i) * sizeof *s->open);
    return view;
}

/* Returns the index of the chat in s->open, or n_open if it is not open. */
static unsigned find(const client_session *s, const char *chat)
{
    unsigned i = 0;
    while (i < s->n_open && strcmp(s->open[i].chat, chat) != 0) {
        i++;
    }
    return i;
}

client_view *client_session_view(client_session *s, const char *chat)
{
    unsigned i = find(s, chat);
    return i < s->n_open ? &s->open[i] : NULL;
}

void client_session_focus(client_session *s, const char *chat, bool off)
{
    unsigned i = find(s, chat);
    client_view closed = { 0 };
    client_session_put_focus(s, chat, off);
    if (off) {
        closed = i < s->n_open ? take_out(s, i) : closed;
    } else {
        client_view view = i < s->n_open ? take_out(s, i) : (client_view){ .chat = mesh_strdup(chat) };
        closed = s->n_open == CLIENT_FOCUS_MAX ? take_out(s, 0) : closed;
        view.ended = false;
        s->open[s->n_open++] = view;
    }
    client_channel_cancel(s, &closed);
    if (!off && closed.tracking) {
        client_channel_end(s, closed.chat, closed.after);
    }
    free(closed.chat);
}

void client_session_typing(client_session *s, const char *chat, bool off)
{
    if (find(s, chat) == s->n_open) {
        return;
    }
    Client__Typing typing = CLIENT__TYPING__INIT;
    typing.chat = (char *)chat;
    typing.off = off;
    Client__Request request = CLIENT__REQUEST__INIT;
    request.body_case = CLIENT__REQUEST__BODY_TYPING;
    request.typing = &typing;
    put(s, &request);
}

/* ---- presence subscriptions ---- */

static void forget_watched(client_session *s)
{
    while (s->n_watched > 0) {
        free(s->watched[--s->n_watched]);
    }
    free(s->watched);
    s->watched = NULL;
}

/* Sends the list of users whose presence the session subscribes to. This is the only request in this file that gets
 * a response, so it goes through the request queue. Only the latest list matters, so any earlier pending watch
 * request is cancelled. */
static void put_watch(client_session *s)
{
    Client__Watch watch = CLIENT__WATCH__INIT;
    watch.users = s->watched;
    watch.n_users = s->n_watched;
    Client__Request request = CLIENT__REQUEST__INIT;
    request.body_case = CLIENT__REQUEST__BODY_WATCH;
    request.watch = &watch;
    client_requests_remove(&s->requests, s->watch_id);
    mesh_err err = client_session_request(s, &request, &s->watch_id);
    /* If the request could not be queued, the list is sent again when it changes or after a reconnect. */
    s->watch_id = err == MESH_OK ? s->watch_id : 0;
}

void client_session_watch(client_session *s, const char *const *users, size_t n)
{
    size_t kept = n < CLIENT_WATCH_MAX ? n : CLIENT_WATCH_MAX;
    char **copies = mesh_alloc((kept + 1) * sizeof *copies); /* copy first: `users` may be the list freed below */
    for (size_t i = 0; i < kept; i++) {
        copies[i] = mesh_strdup(users[i]);
    }
    forget_watched(s);
    s->watched = copies;
    s->n_watched = kept;
    if (s->state == CLIENT_READY) {
        put_watch(s);
    }
}

bool client_session_take_watch(client_session *s, const Client__Event *event)
{
    if (s->watch_id == 0 || event->id != s->watch_id) {
        return false;
    }
    s->watch_id = 0;
    if (event->body_case == CLIENT__EVENT__BODY_PRESENCE && s->handler->presence) {
        s->handler->presence(s->arg, event->presence);
    }
    return true;
}

/* ---- user activity ---- */

static void put_activity(client_session *s)
{
    Client__State state = CLIENT__STATE__INIT;
    state.state = s->activity;
    Client__Request request = CLIENT__REQUEST__INIT;
    request.body_case = CLIENT__REQUEST__BODY_STATE;
    request.state = &state;
    s->ack_shares_from = 0; /* the ack's timer may never fire in the background */
    put(s, &request);
}

void client_session_activity(client_session *s, Client__Activity activity)
{
    if (!s->has_activity || activity != s->activity) {
        if (s->state == CLIENT_READY && !s->ack_in_turn) {
            client_session_put_ack(s, s->last_out); /* only an active session's ack prevents a push notification */
        }
        s->activity = activity;
        s->has_activity = true;
        put_activity(s);
    }
}

/* ---- connections ---- */

void client_session_resubscribe(client_session *s)
{
    /* The hello already reported the user's activity, but the server suppresses push notifications only for activity
     * that arrives in a `state` request. So send that request too. */
    if (s->has_activity) {
        put_activity(s);
    }
    for (unsigned i = 0; i < s->n_open; i++) {
        if (!s->open[i].ended) {
            client_session_put_focus(s, s->open[i].chat, false);
        }
    }
    if (s->n_watched > 0) {
        put_watch(s);
    }
}

void client_session_close_hints(client_session *s)
{
    while (s->n_open > 0) {
        free(s->open[--s->n_open].chat);
    }
    forget_watched(s);
}
