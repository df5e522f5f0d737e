/* Live posts of open channels: delivers them in order, and fills gaps with `history` (client/session.h). */
#include <stdio.h>

#include "client/session_priv.h"
#include "mesh/base/id.h"

#define REPAIR_PAGE 200 /* the server's maximum page size, in entries */

static void report(client_session *s, const Client__Posts *posts)
{
    if (s->handler->posts) {
        s->handler->posts(s->arg, posts);
    }
}

void client_channel_end(client_session *s, const char *chat, uint64_t last_seq)
{
    Client__Posts posts = CLIENT__POSTS__INIT;
    posts.chat = (char *)chat;
    posts.last_seq = last_seq;
    posts.ended = true;
    report(s, &posts);
}

/* Requests the missing entries, unless a request is already pending. If the request queue is full, the next event for
 * the channel tries again. */
static void repair(client_session *s, client_view *view)
{
    if (view->repair_id != 0 || view->after == 0 || view->after >= view->head) {
        return;
    }
    Client__History history = CLIENT__HISTORY__INIT;
    history.chat = view->chat;
    history.after = view->after;
    history.limit = REPAIR_PAGE;
    Client__Request request = CLIENT__REQUEST__INIT;
    request.body_case = CLIENT__REQUEST__BODY_HISTORY;
    request.history = &history;
    if (client_session_request(s, &request, &view->repair_id) == MESH_OK) {
        s->counts.repairs++;
    }
}

void client_channel_cancel(client_session *s, client_view *view)
{
    if (view->repair_id != 0) {
        client_requests_remove(&s->requests, view->repair_id);
        view->repair_id = 0;
    }
}

/* Requests the channel's missing entries. If the server has stopped sending live posts, reports the end of the posts to
 * the application, but only once no `history` request is pending. */
static void settle(client_session *s, const char *chat)
{
    client_view *view = client_session_view(s, chat);
    if (!view) {
        return;
    }
    repair(s, view);
    if (view->ending && view->repair_id == 0) {
        view->ending = view->tracking = false;
        client_channel_end(s, chat, view->after);
    }
}

/* Passes the entries after view->after to the application, and advances view->after. Skips a live post that does not
 * directly follow view->after; repair() fetches that post later. A history page (is_page) may have gaps, because the
 * server omits some entries, such as expired ones. */
static void deliver(client_session *s, const char *chat, Client__Message *const *messages, size_t n, bool is_page)
{
    client_view *view;
    /* Look the view up for each entry, because a callback may close or open chats. */
    for (size_t i = 0; i < n && (view = client_session_view(s, chat)) != NULL; i++) {
        const Client__Message *m = messages[i];
        if (m->seq <= view->after || (!is_page && m->seq != view->after + 1)) {
            continue;
        }
        view->after = m->seq;
        if (client_marks_take_live(s, chat, m->seq)) {
            client_marks_deliver(s, m);
        }
    }
}

void client_channel_on_posts(client_session *s, const Client__Posts *posts)
{
    client_view *view = client_session_view(s, posts->chat);
    if (!view) {
        return; /* the server sent these posts before it learned that the client had closed the chat */
    }
    size_t n = posts->n_messages;
    if (view->after == 0) {
        view->after = n > 0 && posts->messages[0]->seq > 0 ? posts->messages[0]->seq - 1 : posts->last_seq;
    }
    view->head = mesh_max(view->head, mesh_max(posts->last_seq, n > 0 ? posts->messages[n - 1]->seq : 0));
    view->tracking = true;
    view->streaming = !posts->ended;
    view->ending = view->ended = posts->ended;
    deliver(s, posts->chat, posts->messages, n, false);
    if (!posts->ended && (n == 0 || posts->member_count > 0 || posts->n_reactions > 0)) {
        Client__Posts rest = *posts;
        rest.n_messages = 0;
        report(s, &rest);
    }
    settle(s, posts->chat);
}

bool client_channel_take_page(client_session *s, const Client__Event *event)
{
    client_view *view = s->open;
    while (view < s->open + s->n_open && view->repair_id != event->id) {
        view++;
    }
    if (view == s->open + s->n_open) {
        return false;
    }
    char chat[MESH_ID_MAX + 1];
    snprintf(chat, sizeof chat, "%s", view->chat);
    view->repair_id = 0;
    if (event->body_case != CLIENT__EVENT__BODY_PAGE) {
        /* The `history` request failed, so stop fetching the missing entries. Either the user may no longer read the
         * channel, or the server asked for a long retry delay. In the second case, the next live event starts
         * another request. */
        view->head = view->after;
    } else if (event->page->n_messages == 0) {
        view->head = view->after = mesh_max(view->after, event->page->last_seq); /* the entries have expired */
    } else {
        deliver(s, chat, event->page->messages, event->page->n_messages, true);
    }
    settle(s, chat);
    return true;
}

void client_channel_on_inbox(client_session *s, const Client__Message *m)
{
    client_view *view = client_session_view(s, m->chat);
    if (!view) {
        return;
    }
    /* A subscriber receives posts live, not through the inbox. A `role` entry (a role change) or a `rules` entry (a
     * conversion to a group) can switch the user to inbox delivery. That entry may arrive before earlier live posts,
     * and after a conversion the server never sends those posts. So fetch any posts that are missing before the
     * entry. */
    bool may_be_first =
        m->kind == CLIENT__ENTRY_KIND__ENTRY_KIND_RULES || m->kind == CLIENT__ENTRY_KIND__ENTRY_KIND_ROLE;
    if (may_be_first && view->head > 0 && m->seq > view->after + 1) {
        view->head = mesh_max(view->head, m->seq - 1);
        view->tracking = true;
        repair(s, view);
    }
    if (m->seq > view->after && (!view->tracking || m->seq == view->after + 1)) {
        view->after = m->seq;
    }
    bool subscribed = m->notice && m->notice->role != CLIENT__ROLE__ROLE_NONE;
    bool converted = m->kind == CLIENT__ENTRY_KIND__ENTRY_KIND_RULES && m->channel != view->streaming;
    if (converted || (subscribed && !view->streaming) || (view->ended && m->seq > 0)) {
        view->ended = false;
        /* Send `focus` again. The server decides whether to send a chat's posts live only when it receives `focus`. */
        client_session_put_focus(s, view->chat, false);
    }
    if (subscribed && view->streaming) {
        /* The notice carries the channel's last seq. If the newest live posts were lost, repair() fetches them. */
        view->head = mesh_max(view->head, m->notice->last_seq);
        repair(s, view);
    }
}

void client_channel_reset(client_session *s)
{
    for (client_view *view = s->open; view < s->open + s->n_open; view++) {
        client_channel_cancel(s, view);
        view->after = view->head = 0;
    }
}

void client_session_follow(client_session *s, const char *chat, uint64_t after)
{
    client_view *view = client_session_view(s, chat);
    if (!view || view->ended) {
        client_session_focus(s, chat, false);
        view = client_session_view(s, chat);
    }
    if (view && after > 0) {
        client_channel_cancel(s, view);
        view->after = after;
        view->tracking = true;
        repair(s, view);
    }
}
