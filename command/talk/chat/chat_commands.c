/* Input handling for `parley chat`. Plain text is sent to the open chat, and a /command is dispatched through the
 * command table. Also displays history pages and member lists. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "command/talk/chat/chat_priv.h"
#include "mesh/base/alloc.h"
#include "mesh/base/num.h"
#include "mesh/text/utf8.h"

#define OPEN_PAGE 20
#define HELP_COLUMNS 80
#define HISTORY_MAX 200 /* the server's maximum page size, in messages */

/* ---- history and member lists ---- */

void talk_chat_show_page(talk_chat *chat, const Client__Page *page, bool only_new)
{
    talk_room *room = talk_chat_room(chat, page->chat);
    bool news = only_new && chat->conf.tty &&
                talk_unread_count(room) > 0; /* print a separator before the first unread message */
    /* `unlisted` is true if the user opened the chat by an ID that is not in the chat list, such as a public channel's
     * ID. */
    bool unlisted = only_new && strcmp(chat->open, room->id) != 0;
    if (unlisted) {
        talk_chat_open(chat, room);
    }
    if (only_new && page->has_more && chat->conf.tty) {
        talk_chat_print(chat, "(/more shows older messages)");
    }
    if (strcmp(chat->open, room->id) == 0) {
        chat->history_cursor = page->has_more && page->n_messages > 0 ? page->messages[0]->seq : 0;
    }
    for (size_t i = 0; i < page->n_messages; i++) {
        const Client__Message *m = page->messages[i];
        bool own = mesh_table_get(chat->own, mesh_table_str(m->client_msg_id)) != NULL;
        bool shown = own || talk_unread_is_on_screen(chat, room, m->seq);
        talk_chat_note(chat, room, m);
        if (news && !shown && m->seq > room->own.read_seq && strcmp(m->sender, chat->user) != 0) {
            talk_chat_print(chat, "---- new ----");
            news = false;
        }
        if ((!only_new || !shown) && !talk_chat_is_change(m)) {
            talk_chat_show(chat, room, m, only_new ? "" : "| ");
        }
    }
    if (only_new) {
        talk_unread_opened(chat, room, page);
        if (room->channel || unlisted) {
            talk_channel_follow(chat, room, page->last_seq);
        }
    } else {
        talk_chat_print(chat, page->has_more ? "| (/more shows older messages)" : "| (start of the chat)");
    }
}

void talk_chat_show_members(talk_chat *chat, const Client__MemberList *list)
{
    static const char *const roles[] = { "none", "owner", "admin", "member" };
    char text[2 * MESH_USER_ID_MAX + 300];
    talk_presence_begin(chat);
    for (size_t i = 0; i < list->n_members; i++) {
        const Client__Member *member = list->members[i];
        unsigned role = (unsigned)member->role;
        const char *name = chat->conf.tty ? member->name : "";
        mesh_utf8_format(text, sizeof text, "  @%s  %s%s%s%s", member->user, role < 4 ? roles[role] : "?",
                         member->guest && chat->conf.tty ? ", guest" : "", name[0] ? "  " : "", name);
        talk_presence_row(chat, member->user, text);
    }
    if (list->has_more) {
        talk_presence_row(chat, "", "  ... and more");
    }
    talk_presence_end(chat);
}

/* ---- requests ---- */

void talk_chat_request(talk_chat *chat, Client__Request *r, talk_pending_kind kind, const char *text,
                       const char *msg_id)
{
    uint64_t id;
    mesh_err err = client_session_request(chat->session, r, &id);
    if (err != MESH_OK) {
        talk_chat_fail(chat, "not sent (%s): %s", err == MESH_FULL ? "too many pending requests" : "closed", text);
        return;
    }
    talk_pending *ask = talk_chat_add_pending(chat, kind, id, text);
    snprintf(ask->msg_id, sizeof ask->msg_id, "%s", msg_id);
    if (kind == TALK_PENDING_SEND) {
        if (!mesh_table_get(chat->own, mesh_table_str(msg_id))) {
            char *copy = mesh_strdup(msg_id);
            mesh_table_put(chat->own, mesh_table_str(copy), copy);
        }
        snprintf(ask->peer, sizeof ask->peer, "%s", chat->open[0] ? "" : chat->open_peer);
    }
}

/* Requests a page of history. `text` is appended to the error message if the request fails. */
static void ask_page(talk_chat *chat, const char *id, uint64_t before, uint32_t limit, talk_pending_kind kind,
                     const char *text)
{
    Client__History history = CLIENT__HISTORY__INIT;
    history.chat = (char *)id;
    history.before = before;
    history.limit = limit;
    history.messages_only = true;
    Client__Request r = CLIENT__REQUEST__INIT;
    r.body_case = CLIENT__REQUEST__BODY_HISTORY;
    r.history = &history;
    talk_chat_request(chat, &r, kind, text, "");
}

void talk_chat_set_open(talk_chat *chat, const char *id)
{
    /* Tell the server which chat is in focus, so that it sends that chat's typing indicators. Only interactive mode
     * shows them. */
    if (strcmp(chat->open, id) != 0) {
        if (chat->focused) {
            client_session_focus(chat->session, chat->open, true);
        }
        chat->focused = chat->conf.tty && id[0];
        if (chat->focused) {
            client_session_focus(chat->session, id, false);
        }
    }
    snprintf(chat->open, sizeof chat->open, "%s", id);
    chat->open_peer[0] = chat->typing_user[0] = '\0';
    chat->history_cursor = 0;
    talk_presence_watch(chat);
}

void talk_chat_open(talk_chat *chat, talk_room *room)
{
    talk_chat_set_open(chat, room->id);
    talk_chat_print(chat, "-- %s --", room->name);
}

void talk_chat_load(talk_chat *chat, talk_room *room)
{
    uint64_t limit = mesh_min(mesh_max(OPEN_PAGE, talk_unread_count(room) + OPEN_PAGE / 2), HISTORY_MAX);
    talk_chat_open(chat, room);
    ask_page(chat, room->id, 0, (uint32_t)limit, TALK_PENDING_OPEN, "");
}

void talk_chat_open_failed(talk_chat *chat)
{
    talk_chat_set_open(chat, "");
}

bool talk_chat_is_open(const talk_chat *chat)
{
    return chat->open[0] != '\0' || chat->open_peer[0] != '\0';
}

bool talk_chat_need_open(talk_chat *chat)
{
    if (!chat->open[0]) {
        talk_chat_fail(chat, "no chat is open%s", chat->conf.text_only ? "" : " (/list, /open CHAT or /open @user)");
    }
    return chat->open[0] != '\0';
}

void talk_chat_send(talk_chat *chat, const char *text, uint64_t reply_to)
{
    if (!chat->open[0] && !chat->open_peer[0]) {
        talk_chat_need_open(chat);
        return;
    }
    char msg_id[33];
    talk_mentions mentions;
    talk_chat_mentions(text, &mentions);
    client_session_msg_id(chat->session, msg_id);
    Client__Send send = CLIENT__SEND__INIT;
    send.chat = chat->open;
    send.to = chat->open[0] ? (char *)"" : chat->open_peer;
    send.client_msg_id = msg_id;
    send.body = (char *)text;
    send.reply_to = reply_to;
    send.mentions = mentions.users;
    send.n_mentions = mentions.n;
    Client__Request r = CLIENT__REQUEST__INIT;
    r.body_case = CLIENT__REQUEST__BODY_SEND;
    r.send = &send;
    talk_chat_request(chat, &r, TALK_PENDING_SEND, text, msg_id);
}

/* ---- commands: each receives the rest of its input line ---- */

static bool do_list(talk_chat *chat, char *rest)
{
    chat->list_all = strcmp(rest, "all") == 0;
    talk_chat_request_list(chat, 0);
    return true;
}

static void open_named(talk_chat *chat, const char *name)
{
    bool next = !name[0] && chat->conf.tty;
    talk_room *room = NULL;
    if (next) {
        room = talk_unread_newest(chat, UINT64_MAX);
    } else if (!talk_chat_find_room(chat, name, &room)) {
        talk_chat_open_failed(chat);
        return;
    } else if (!room && chat->conf.tty) {
        room = talk_chat_find_by_prefix(chat, name);
    }
    if (room) {
        talk_chat_load(chat, room);
    } else if (next) {
        talk_chat_print(chat, "(no unread messages)");
    } else if (name[0] == '@' && mesh_id_user_valid(name + 1)) {
        talk_chat_set_open(chat, "");
        snprintf(chat->open_peer, sizeof chat->open_peer, "%s", name + 1);
        talk_presence_watch(chat);
        talk_users_check(chat, (char *[]){ chat->open_peer }, 1);
        talk_chat_print(chat, "-- %s --", name);
    } else if (mesh_id_valid(name)) {
        /* The chat list does not contain this ID, but the chat may still exist. Request its history, and open the
         * chat if that succeeds. */
        ask_page(chat, name, 0, OPEN_PAGE, TALK_PENDING_OPEN, name);
    } else {
        talk_chat_open_failed(chat);
        if (chat->conf.text_only) {
            talk_chat_fail(chat, "--chat: no chat is named %s", name);
        } else {
            talk_chat_fail(chat, "usage: /open CHAT, /open @user, or /open NUMBER from /list");
        }
    }
}

void talk_chat_open_named(talk_chat *chat, const char *name)
{
    /* The caller has not seen the list. If the chat with the ID 3 is missing, the third one must not replace it. */
    const size_t n_listed = chat->n_listed;
    chat->n_listed = 0;
    open_named(chat, name);
    chat->n_listed = n_listed;
}

static bool do_open(talk_chat *chat, char *rest)
{
    open_named(chat, rest);
    return true;
}

static bool do_who(talk_chat *chat, char *rest)
{
    (void)rest;
    if (talk_chat_need_open(chat)) {
        Client__Members members = CLIENT__MEMBERS__INIT;
        members.chat = chat->open;
        Client__Request r = CLIENT__REQUEST__INIT;
        r.body_case = CLIENT__REQUEST__BODY_MEMBERS;
        r.members = &members;
        talk_chat_request(chat, &r, TALK_PENDING_WHO, "", "");
    }
    return true;
}

static bool do_history(talk_chat *chat, char *rest)
{
    long n = rest[0] ? strtol(rest, NULL, 10) : 50;
    if (n < 1 || n > HISTORY_MAX) {
        talk_chat_fail(chat, "usage: /history N, where N is 1 to 200");
    } else if (talk_chat_need_open(chat)) {
        ask_page(chat, chat->open, 0, (uint32_t)n, TALK_PENDING_HISTORY, "");
    }
    return true;
}

static bool do_more(talk_chat *chat, char *rest)
{
    (void)rest;
    if (talk_chat_need_open(chat) && chat->history_cursor > 0) {
        ask_page(chat, chat->open, chat->history_cursor, OPEN_PAGE, TALK_PENDING_HISTORY, "");
    } else if (chat->open[0]) {
        talk_chat_print(chat, "| (start of the chat)");
    }
    return true;
}

static bool do_name(talk_chat *chat, char *rest)
{
    if (!rest[0]) {
        talk_chat_fail(chat, "usage: /name NAME");
        return true;
    }
    Client__Profile profile = CLIENT__PROFILE__INIT;
    profile.name = rest;
    Client__Request r = CLIENT__REQUEST__INIT;
    r.body_case = CLIENT__REQUEST__BODY_PROFILE;
    r.profile = &profile;
    talk_chat_request(chat, &r, TALK_PENDING_NAME, rest, "");
    return true;
}

static bool do_quit(talk_chat *chat, char *rest)
{
    (void)chat;
    (void)rest;
    return false;
}

static bool do_help(talk_chat *chat, char *rest);

static const struct {
    const char *name;
    bool (*run)(talk_chat *chat, char *rest);
    const char *help;
    bool rare; /* a rarely used command, which /help lists by name only */
} commands[] = {
    { "list", do_list, "/list [all]            list your chats, most recent first", false },
    { "open", do_open, "/open [CHAT|@user|N]   open a chat (default: the most recent unread one)", false },
    { "new", talk_chat_do_new, "/new NAME @a @b        create a group", false },
    { "reply", talk_chat_do_reply, "/reply [#N] TEXT       reply to message N (default: the last one)", false },
    { "edit", talk_chat_do_edit, "/edit [#N] TEXT        edit message N (default: your last one)", false },
    { "react", talk_chat_do_react, "/react [#N] [-]EMOJI   react to a message; -EMOJI removes the reaction", false },
    { "more", do_more, "/more                  show older messages", false },
    { "who", do_who, "/who                   list the members of the open chat", false },
    { "help", do_help, "/help [COMMAND]        show help; //text sends text that starts with /", false },
    { "quit", do_quit, "/quit                  exit", false },
    { "send", talk_chat_do_send, "/send FILE             send a file", true },
    { "save", talk_chat_do_save,
      "/save [#N] [DIR]       save the files of message N (default: the last one with a file)", true },
    { "add", talk_chat_do_add, "/add @u ...            add users to the open group", true },
    { "remove", talk_chat_do_remove, "/remove @u ...         remove users from the open group", true },
    { "leave", talk_chat_do_leave, "/leave                 leave the open chat", true },
    { "rename", talk_chat_do_rename, "/rename NAME           rename the open group", true },
    { "role", talk_chat_do_role, "/role @u owner|admin|member  set a user's role in the open group", true },
    { "rules", talk_chat_do_rules,
      "/rules write|add|rename|pin owner|admin|member  set the role required for an action in the open group; "
      "also /rules join|read anyone|members and /rules grow|listed on|off",
      true },
    { "delete", talk_chat_do_delete, "/delete [#N] [me]      delete a message for everyone, or only for you", true },
    { "seen", talk_chat_do_seen, "/seen [#N]             show receipts for message N (default: your last one)", true },
    { "pin", talk_chat_do_pin, "/pin [#N] [off]        pin or unpin a message for all members", true },
    { "forward", talk_chat_do_forward, "/forward [#N] CHAT|@u  forward a message", true },
    { "report", talk_chat_do_report, "/report [#N] REASON    report a message to the server's operator", true },
    { "mute", talk_chat_do_mute, "/mute [30m|2h|3d|off]  mute the open chat on all your devices", true },
    { "top", talk_chat_do_top, "/top [off]             pin the open chat in your chat list", true },
    { "archive", talk_chat_do_archive, "/archive [off]         archive the open chat", true },
    { "accept", talk_chat_do_accept, "/accept                accept the open message request", true },
    { "decline", talk_chat_do_decline, "/decline               decline the open message request", true },
    { "block", talk_chat_do_block, "/block [@u]            block a user", true },
    { "unblock", talk_chat_do_unblock,
      "/unblock [@u]          unblock a user; with no @u and no direct chat open, list blocked users", true },
    { "status", talk_chat_do_status, "/status [auto|away|busy|invisible] [30m|2h|3d] [TEXT]  show or set your status",
      true },
    { "visible", talk_chat_do_visible,
      "/visible [known|contacts|nobody] [the same for last seen] [@except]  show or set who can see your presence",
      true },
    { "contacts", talk_chat_do_contacts,
      "/contacts [@u]         list your contacts and their presence, starting after @u", true },
    { "contact", talk_chat_do_contact, "/contact @u [NAME|off] add or remove a contact", true },
    { "push", talk_chat_do_push,
      "/push [#N]             show your push devices and notification results, optionally for message N", true },
    { "history", do_history, "/history [N]           show the last N entries of the open chat", true },
    { "name", do_name, "/name NAME             set your display name", true },
    { "channel", talk_chat_do_channel, "/channel NAME [@a @b]  create a channel", true },
    { "join", talk_chat_do_join, "/join ID|INVITE        join a group or channel", true },
    { "peek", talk_chat_do_peek, "/peek ID|INVITE        show a chat's name and size without joining", true },
    { "convert", talk_chat_do_convert, "/convert channel|group convert the open chat", true },
    { "notify", talk_chat_do_notify, "/notify all|mentions   select which posts of the open channel notify you", true },
    { "invite", talk_chat_do_invite, "/invite [30m|2h|3d] [USES]  create an invite link for the open chat", true },
    { "invites", talk_chat_do_invites, "/invites               list the invite links of the open chat", true },
    { "uninvite", talk_chat_do_uninvite, "/uninvite ID           revoke an invite link", true },
    { "ban", talk_chat_do_ban, "/ban @u [30m|2h|3d] [mute] [delete]  ban or mute a user in the open chat", true },
    { "unban", talk_chat_do_unban, "/unban @u              lift a ban or mute", true },
    { "bans", talk_chat_do_bans, "/bans [@u]             list bans and mutes, starting after @u", true },
    { "slow", talk_chat_do_slow, "/slow SECONDS|off      set slow mode in the open chat", true },
    { "disappear", talk_chat_do_disappear,
      "/disappear 30s|8h|off  delete later messages of the open chat after this time", true },
};
#define COMMANDS (sizeof commands / sizeof *commands)

const char *talk_chat_command(size_t i)
{
    return i < COMMANDS ? commands[i].name : NULL;
}

/* Returns the command's index in the table. If it is unknown, prints an error and returns COMMANDS. */
static size_t find_command(talk_chat *chat, const char *name)
{
    size_t i = 0;
    while (i < COMMANDS && strcmp(commands[i].name, name) != 0) {
        i++;
    }
    if (i == COMMANDS) {
        talk_chat_fail(chat, "unknown command /%s (see /help)", name);
    }
    return i;
}

static bool do_help(talk_chat *chat, char *rest)
{
    if (rest[0]) {
        size_t i = find_command(chat, rest + (rest[0] == '/'));
        if (i < COMMANDS) {
            talk_chat_print(chat, "  %s", commands[i].help);
        }
        return true;
    }
    char others[HELP_COLUMNS] = "  and";
    for (size_t i = 0; i < COMMANDS; i++) {
        if (!commands[i].rare) {
            talk_chat_print(chat, "  %s", commands[i].help);
        }
    }
    for (size_t i = 0; i < COMMANDS; i++) {
        size_t n = strlen(others);
        if (commands[i].rare && n + strlen(commands[i].name) + 3 > sizeof others) {
            talk_chat_print(chat, "%s", others);
            n = (size_t)snprintf(others, sizeof others, "     ");
        }
        if (commands[i].rare) {
            snprintf(others + n, sizeof others - n, " /%s", commands[i].name);
        }
    }
    talk_chat_print(chat, "%s", others);
    return true;
}

bool talk_chat_line(talk_chat *chat, const char *typed)
{
    if (typed[0] == '\0') {
        return true;
    }
    if (!mesh_utf8_valid((const uint8_t *)typed, strlen(typed), NULL)) {
        talk_chat_fail(chat, "not sent: the text is not valid UTF-8");
        return true;
    }
    if (chat->conf.text_only) {
        talk_chat_send(chat, typed, 0);
        return true;
    }
    if (typed[0] != '/' || typed[1] == '/') {
        talk_chat_send(chat, typed + (typed[0] == '/'), 0);
        return true;
    }
    char *line = mesh_strdup(typed + 1);
    char *rest = line + strcspn(line, " ");
    if (*rest) {
        *rest++ = '\0';
        rest += strspn(rest, " ");
    }
    for (size_t n = strlen(rest); n > 0 && rest[n - 1] == ' '; n--) {
        rest[n - 1] = '\0';
    }
    size_t i = find_command(chat, line);
    bool go_on = i == COMMANDS || commands[i].run(chat, rest);
    free(line);
    return go_on;
}

void talk_chat_flush(talk_chat *chat)
{
    /* Only a person reads. A script's read receipt would cancel the push notifications of the messages that it prints.
     */
    if (!chat->conf.tty || chat->away) {
        return;
    }
    talk_room *room = chat->open[0] ? mesh_table_get(chat->rooms, mesh_table_str(chat->open)) : NULL;
    if (!room || room->to_read <= room->read || client_session_state(chat->session) != CLIENT_READY) {
        return;
    }
    Client__Read mark = CLIENT__READ__INIT;
    mark.chat = room->id;
    mark.seq = room->read = room->to_read;
    Client__Request r = CLIENT__REQUEST__INIT;
    r.body_case = CLIENT__REQUEST__BODY_READ;
    r.read = &mark;
    /* Errors are ignored, because the next read receipt supersedes a lost one. */
    mesh_err err = client_session_request(chat->session, &r, NULL);
    (void)err;
}
