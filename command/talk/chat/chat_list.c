/* Chat list of `parley chat`: fetches it with pagination and displays it. While the server reports some chats as
 * unavailable, the list is refreshed in the background. */
#include <stdio.h>
#include <string.h>

#include "command/talk/chat/chat_priv.h"
#include "command/talk/term/term.h"
#include "mesh/base/backoff.h"
#include "mesh/base/num.h"

#define PREVIEW 60 /* length of the last-message preview, in bytes */
/* Presence is requested only for the first WATCHED_MAX users in the chat list. */
#define WATCHED_MAX 30
/* Maximum number of chats listed in interactive mode. A longer list would scroll the newest chats off the screen. */
#define SHOWN_MAX 15

static void ask_page(talk_chat *chat, talk_pending_kind kind, uint64_t before)
{
    Client__Chats chats = CLIENT__CHATS__INIT;
    chats.before = before;
    chats.limit = 100;
    Client__Request request = CLIENT__REQUEST__INIT;
    request.body_case = CLIENT__REQUEST__BODY_CHATS;
    request.chats = &chats;
    uint64_t id;
    if (client_session_request(chat->session, &request, &id) == MESH_OK) {
        talk_chat_add_pending(chat, kind, id, before ? "more" : "");
        chat->refreshing = chat->refreshing || kind == TALK_PENDING_REFRESH;
    }
}

void talk_chat_request_list(talk_chat *chat, uint64_t before)
{
    ask_page(chat, TALK_PENDING_LIST, before);
}

/* Returns the smallest inbox_seq on a page, which is the cursor for the next page. */
static uint64_t page_cursor(Client__Summary *const *list, size_t n)
{
    uint64_t least = 0;
    for (size_t i = 0; i < n; i++) {
        least = least == 0 || list[i]->inbox_seq < least ? list[i]->inbox_seq : least;
    }
    return least;
}

bool talk_chat_apply_summary(talk_chat *chat, const Client__Summary *summary)
{
    talk_room *room = talk_chat_room(chat, summary->chat);
    bool news = room->unavailable && !summary->unavailable;
    room->unavailable = summary->unavailable;
    /* The summary of an unavailable chat has no details, so keep the name that is already known. */
    if (summary->unavailable) {
        chat->n_unavailable++;
        return false;
    }
    room->own.request = summary->request;
    room->channel = summary->channel;
    room->joined = summary->role != CLIENT__ROLE__ROLE_NONE;
    talk_unread_summary(chat, room, summary);
    room->last_inbox_seq = mesh_max(room->last_inbox_seq, summary->inbox_seq);
    room->direct = summary->kind == CLIENT__CHAT_KIND__CHAT_KIND_DIRECT;
    if (room->direct && summary->peer[0]) {
        char name[MESH_USER_ID_MAX + 2];
        snprintf(name, sizeof name, "@%s", summary->peer);
        talk_chat_name_room(room, name);
        snprintf(room->peer, sizeof room->peer, "%s", summary->peer);
    } else {
        talk_chat_name_room(room, summary->name);
    }
    return news;
}

/* ---- display ---- */

static void put_last(const talk_chat *chat, mesh_buf *line, const Client__Message *last)
{
    char when[7];
    if (chat->conf.tty) {
        talk_term_when(last->ts_ms, talk_chat_server_time(chat), when);
    } else {
        talk_term_time(last->ts_ms, when);
    }
    mesh_buf_printf(line, "  %s ", when);
    if (chat->conf.tty && last->kind != CLIENT__ENTRY_KIND__ENTRY_KIND_TEXT) {
        talk_chat_put_event(line, last);
        return;
    }
    talk_term_sanitize(last->sender_name[0] ? last->sender_name : last->sender, NULL, line);
    if (last->kind == CLIENT__ENTRY_KIND__ENTRY_KIND_TEXT) {
        mesh_buf_puts(line, ": ");
        talk_term_truncate(last->deleted ? "(deleted)" : talk_chat_body(last), PREVIEW, line);
    }
}

/* If the user sent the chat's last message, returns its receipt label: " (delivered)" or " (read)". Returns "" if there
 * is no receipt to show. */
static const char *receipt_label(const talk_chat *chat, const talk_room *room, const Client__Message *last)
{
    if (!chat->conf.tty || strcmp(last->sender, chat->user) != 0 || last->seq > room->own.others_delivered_seq) {
        return "";
    }
    return last->seq > room->own.others_read_seq ? " (delivered)" : " (read)";
}

/* Appends labels for the user's own state in the chat, such as pinned, muted or a pending message request. */
static void put_labels(const talk_chat *chat, mesh_buf *line, const Client__ChatState *own)
{
    const struct {
        bool on;
        const char *text;
    } labels[] = {
        { own->request, " (message request: /accept, /decline or /block)" },
        { own->pinned, " (pinned)" },
        { own->muted_until_ms > talk_chat_server_time(chat), " (muted)" },
        { own->archived, " (archived)" },
        { own->marked_unread, " (marked as unread)" },
    };
    for (size_t i = 0; i < sizeof labels / sizeof *labels; i++) {
        mesh_buf_puts(line, labels[i].on ? labels[i].text : "");
    }
}

static void put_chat(const talk_chat *chat, mesh_buf *line, const talk_room *room, const Client__Summary *summary)
{
    mesh_buf how = { 0 };
    talk_term_sanitize(room->name, NULL, line);
    if (room->peer[0] && talk_presence_put(chat, room->peer, &how)) {
        mesh_buf_printf(line, " (%.*s)", (int)how.size, (const char *)how.data);
    }
    mesh_buf_fini(&how);
    mesh_buf_puts(line, room->channel ? " (channel)" : "");
    if (summary->unread) {
        mesh_buf_printf(line, " (%llu new%s)", (unsigned long long)summary->unread,
                        summary->mentions ? ", you are mentioned" : "");
    }
    put_labels(chat, line, &room->own);
    if (summary->last) {
        put_last(chat, line, summary->last);
        mesh_buf_puts(line, receipt_label(chat, room, summary->last));
    }
    mesh_buf_puts(line, summary->unavailable ? "  (temporarily unavailable)" : "");
}

/* Displays the next entry of the chat list. */
static void show_chat(talk_chat *chat, const Client__Summary *summary)
{
    const talk_room *room = talk_chat_room(chat, summary->chat);
    bool numbered = chat->n_listed < TALK_CHAT_LISTED;
    if (numbered) {
        snprintf(chat->listed[chat->n_listed++], sizeof chat->listed[0], "%s", room->id);
    }
    if (chat->conf.tty && !chat->list_all && (!numbered || chat->n_listed > SHOWN_MAX)) {
        chat->n_hidden++;
        return;
    }
    mesh_buf *line = talk_chat_begin(chat);
    if (numbered) {
        mesh_buf_printf(line, "%3zu  ", chat->n_listed);
    } else {
        mesh_buf_puts(line, "  -  ");
    }
    put_chat(chat, line, room, summary);
    talk_chat_end(chat);
    if (chat->n_shown < WATCHED_MAX) {
        talk_presence_add(chat, room->peer);
    }
}

static bool belongs_after(const Client__Message *last, const Client__Message *other)
{
    return last != NULL && other != NULL && last->expires_ms != 0 && last->ts_ms < other->ts_ms;
}

/* The server counts a disappearance as activity. Moves each chat with a timer back behind those with newer messages. */
static void order_page(Client__Summary **list, size_t n)
{
    for (size_t i = n; i-- > 0;) {
        Client__Summary *summary = list[i];
        size_t to = i;
        for (; to + 1 < n && belongs_after(summary->last, list[to + 1]->last); to++) {
            list[to] = list[to + 1];
        }
        list[to] = summary;
    }
}

void talk_chat_show_list(talk_chat *chat, Client__Summary **list, size_t n, bool has_more, bool first)
{
    if (first) {
        chat->n_listed = chat->n_hidden = 0;
        chat->n_unavailable = 0;
        talk_presence_begin(chat);
        talk_chat_print(chat, n ? "chats:" : "(no chats yet: /open @user or /new NAME @user @user)");
    }
    order_page(list, n);
    for (size_t i = 0; i < n; i++) {
        (void)talk_chat_apply_summary(chat, list[i]);
        show_chat(chat, list[i]);
    }
    talk_presence_watch(chat);
    chat->listed_once = true;
    uint64_t least = page_cursor(list, n);
    if (has_more && least > 0) {
        talk_chat_request_list(chat, least);
        return;
    }
    if (chat->n_hidden > 0) {
        talk_chat_print(chat, "  ... and %zu more: /list all", chat->n_hidden);
    }
    chat->list_all = false;
}

/* ---- background refresh ---- */

void talk_chat_list_refreshed(talk_chat *chat, const Client__ChatList *list, bool first)
{
    chat->refreshing = false;
    if (list == NULL) {
        return; /* The request was rejected. */
    }
    chat->n_unavailable = first ? 0 : chat->n_unavailable;
    size_t n = 0;
    for (size_t i = 0; i < list->n_chats; i++) {
        if (talk_chat_apply_summary(chat, list->chats[i]) && (n++ < SHOWN_MAX || !chat->conf.tty)) {
            mesh_buf *line = talk_chat_begin(chat);
            mesh_buf_puts(line, "(available again: ");
            put_chat(chat, line, talk_chat_room(chat, list->chats[i]->chat), list->chats[i]);
            mesh_buf_puts(line, ")");
            talk_chat_end(chat);
        }
    }
    if (n > SHOWN_MAX && chat->conf.tty) {
        talk_chat_print(chat, "(and %zu more)", n - SHOWN_MAX);
    }
    uint64_t least = page_cursor(list->chats, list->n_chats);
    if (list->has_more && least > 0) {
        ask_page(chat, TALK_PENDING_REFRESH, least);
    }
}

mesh_ms talk_chat_list_turn(talk_chat *chat, mesh_ms now)
{
    if (chat->n_unavailable == 0) {
        chat->refresh_at = chat->refresh_backoff_ms = 0;
        return MESH_NEVER;
    }
    if (chat->refreshing || client_session_state(chat->session) != CLIENT_READY) {
        /* No timer is needed, because this function runs again when the response arrives or the session reconnects. */
        return MESH_NEVER;
    }
    if (chat->refresh_at == 0) {
        chat->refresh_backoff_ms =
            mesh_backoff_next(TALK_CHAT_BACKOFF_MS, TALK_CHAT_BACKOFF_MAX_MS, chat->refresh_backoff_ms);
        chat->refresh_at = now + chat->refresh_backoff_ms;
    }
    if (now < chat->refresh_at) {
        return chat->refresh_at;
    }
    chat->refresh_at = 0;
    ask_page(chat, TALK_PENDING_REFRESH, 0);
    return MESH_NEVER;
}
