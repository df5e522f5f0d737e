/* Channels in `parley chat`: notices, live updates, and the commands to join, convert and select notifications. Live
 * posts arrive through the session's `message` callback, so chat.c displays them like other messages. */
#include <string.h>

#include "command/talk/chat/chat_priv.h"
#include "mesh/base/num.h"

static bool is_open(const talk_chat *chat, const talk_room *room)
{
    return strcmp(chat->open, room->id) == 0;
}

void talk_channel_follow(talk_chat *chat, const talk_room *room, uint64_t after)
{
    if (is_open(chat, room)) {
        chat->focused = true;
        client_session_follow(chat->session, room->id, after);
    }
}

/* ---- events ---- */

/* Updates a channel's unread count from a notice, which is the inbox entry that announces activity in the channel.
 * The result is only a lower bound. It becomes exact when the user opens the channel or lists the chats. */
static void count_unread(const talk_chat *chat, talk_room *room, const Client__Message *m)
{
    const Client__ChannelNotice *notice = m->notice;
    bool roster = notice->reason == CLIENT__NOTICE_REASON__NOTICE_REASON_ROSTER;
    if (room->count == 0 && notice->count > 0) {
        room->assumed_seen = notice->count - (roster ? 0 : 1);
    }
    room->count = mesh_max(room->count, notice->count);
    if (!notice->details_only) {
        room->last_inbox_seq = m->inbox_seq;
    }
    if (is_open(chat, room) || notice->role == CLIENT__ROLE__ROLE_NONE) {
        room->seen = mesh_max(room->seen, room->count);
    }
}

void talk_channel_on_notice(void *arg, const Client__Message *m)
{
    talk_chat *chat = arg;
    talk_room *room = talk_chat_room(chat, m->chat);
    const Client__ChannelNotice *notice = m->notice;
    bool joined = notice->role != CLIENT__ROLE__ROLE_NONE;
    talk_chat_name_room(room, notice->name);
    count_unread(chat, room, m);
    if (!joined) {
        talk_chat_print(chat, "(you are no longer in %s)", room->name);
    } else if (notice->reason == CLIENT__NOTICE_REASON__NOTICE_REASON_ROSTER) {
        if (!notice->details_only && !room->joined && !is_open(chat, room)) {
            talk_chat_print(chat, "(you are subscribed to %s)", room->name);
        }
    } else if (!is_open(chat, room) && notice->reason == CLIENT__NOTICE_REASON__NOTICE_REASON_MENTION) {
        talk_chat_print(chat, "(you are mentioned in %s)", room->name);
    } else if (!is_open(chat, room) && !chat->conf.tty) { /* on a terminal, the status bar shows this */
        talk_chat_print(chat, "(new posts in %s)", room->name);
    }
    if (joined && !chat->focused) {
        talk_channel_follow(chat, room, room->high);
    }
    room->channel = true;
    room->joined = joined;
    if (chat->conf.stored) {
        chat->conf.stored(chat->conf.arg, client_session_cursor(chat->session));
    }
}

static void show_reactions(talk_chat *chat, const Client__PostReactions *post)
{
    mesh_buf *line = talk_chat_begin(chat);
    mesh_buf_printf(line, "(reactions to #%llu:%s", (unsigned long long)post->seq, post->n_reactions ? "" : " none");
    for (size_t i = 0; i < post->n_reactions; i++) {
        mesh_buf_puts(line, " ");
        talk_term_sanitize(post->reactions[i]->reaction, NULL, line);
        mesh_buf_printf(line, " %u", post->reactions[i]->count);
    }
    mesh_buf_puts(line, ")");
    talk_chat_end(chat);
}

void talk_channel_on_posts(void *arg, const Client__Posts *posts)
{
    talk_chat *chat = arg;
    talk_room *room = talk_chat_room(chat, posts->chat);
    if (posts->ended) {
        /* If the channel was converted to a group, print nothing, because its messages now arrive through the inbox. */
        if (room->channel) {
            talk_chat_print(chat, "(live posts of %s have ended)", room->name);
        }
        return;
    }
    room->channel = true;
    for (size_t i = 0; i < posts->n_reactions && chat->conf.tty; i++) {
        if (talk_unread_is_on_screen(chat, room, posts->reactions[i]->seq)) {
            show_reactions(chat, posts->reactions[i]);
        }
    }
}

void talk_channel_on_slowed(void *arg, uint64_t id, const Client__Error *error)
{
    (void)id;
    talk_chat_print(arg, "(%s: retrying in about %u s)",
                    strcmp(error->chat_limit, "slow_mode") == 0 ? "slow mode" : "rate limit",
                    error->after_ms / 1000 + 1);
}

void talk_channel_on_hidden(void *arg, const char *id, uint64_t seq)
{
    talk_chat *chat = arg;
    const talk_room *room = talk_chat_room(chat, id);
    if (seq <= room->high && talk_unread_is_on_screen(chat, room, seq)) {
        talk_chat_print(chat, "(you deleted #%llu in %s for you only)", (unsigned long long)seq, room->name);
    }
}

void talk_channel_show_summary(talk_chat *chat, const talk_pending *ask, const Client__Summary *summary)
{
    if (ask->kind == TALK_PENDING_JOIN) {
        (void)talk_chat_apply_summary(chat, summary);
        talk_chat_load(chat, talk_chat_room(chat, summary->chat));
    } else {
        talk_chat_print(chat, "(%s is a %s with %u member%s)", summary->name, summary->channel ? "channel" : "group",
                        summary->member_count, summary->member_count == 1 ? "" : "s");
    }
}

/* ---- commands ---- */

/* Stores the argument of /join or /peek in *id_p if it is a chat ID, and otherwise in *invite_p. Returns false after
 * printing an error. */
static bool parse_target(talk_chat *chat, char *rest, const char *command, char **id_p, char **invite_p)
{
    if (!rest[0] || strchr(rest, ' ')) {
        talk_chat_fail(chat, "usage: %s ID|INVITE", command);
        return false;
    }
    *(mesh_id_valid(rest) && !strchr(rest, '.') ? id_p : invite_p) = rest;
    return true;
}

bool talk_chat_do_join(talk_chat *chat, char *rest)
{
    char msg_id[33];
    Client__ChatJoin join = CLIENT__CHAT_JOIN__INIT;
    if (!parse_target(chat, rest, "/join", &join.chat, &join.invite)) {
        talk_chat_open_failed(chat);
        return true;
    }
    client_session_msg_id(chat->session, msg_id);
    join.client_msg_id = msg_id;
    talk_chat_request(chat, CLIENT_FRAME_REQUEST(CHAT_JOIN, chat_join, &join), TALK_PENDING_JOIN, "/join", msg_id);
    return true;
}

bool talk_chat_do_peek(talk_chat *chat, char *rest)
{
    Client__ChatPeek peek = CLIENT__CHAT_PEEK__INIT;
    if (parse_target(chat, rest, "/peek", &peek.chat, &peek.invite)) {
        talk_chat_request(chat, CLIENT_FRAME_REQUEST(CHAT_PEEK, chat_peek, &peek), TALK_PENDING_PEEK, "/peek", "");
    }
    return true;
}

bool talk_chat_do_convert(talk_chat *chat, char *rest)
{
    Client__ChatConvert convert = CLIENT__CHAT_CONVERT__INIT;
    convert.channel = strcmp(rest, "channel") == 0;
    if (!convert.channel && strcmp(rest, "group") != 0) {
        talk_chat_fail(chat, "usage: /convert channel|group");
    } else if (talk_chat_need_open(chat)) {
        char msg_id[33];
        client_session_msg_id(chat->session, msg_id);
        convert.chat = chat->open;
        convert.client_msg_id = msg_id;
        talk_chat_request(chat, CLIENT_FRAME_REQUEST(CHAT_CONVERT, chat_convert, &convert), TALK_PENDING_CONFIRM,
                          convert.channel ? "converted to a channel" : "converted to a group", msg_id);
    }
    return true;
}

bool talk_chat_do_notify(talk_chat *chat, char *rest)
{
    bool all = strcmp(rest, "all") == 0;
    if (!all && strcmp(rest, "mentions") != 0) {
        talk_chat_fail(chat, "usage: /notify all|mentions");
    } else if (talk_chat_need_open(chat)) {
        Client__ChatNotify notify = CLIENT__CHAT_NOTIFY__INIT;
        notify.chat = chat->open;
        notify.notify = all ? CLIENT__NOTIFY__NOTIFY_ALL : CLIENT__NOTIFY__NOTIFY_MENTIONS;
        talk_chat_request(chat, CLIENT_FRAME_REQUEST(CHAT_NOTIFY, chat_notify, &notify), TALK_PENDING_CONFIRM,
                          all ? "all posts notify you" : "only mentions notify you", "");
    }
    return true;
}
