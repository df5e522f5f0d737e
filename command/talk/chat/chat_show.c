/* Formats messages and chat events for `parley chat`. */
#include <stdio.h>
#include <string.h>

#include "client/stream_end.h"
#include "command/talk/chat/chat_priv.h"
#include "command/talk/term/term.h"
#include "mesh/base/num.h"
#include "mesh/msg/content_check.h"

#define QUOTE 40 /* length of the quoted excerpt in a reply, in bytes */
#define PLACE 30 /* maximum length of the chat name in the prompt, in bytes */

static bool is_encrypted(const Client__Message *m)
{
    return strcmp(m->content_type, MESH_CONTENT_ENCRYPTED) == 0;
}

const char *talk_chat_body(const Client__Message *m)
{
    return is_encrypted(m) ? "(encrypted message)" : m->body;
}

static const char *author(const Client__Message *m)
{
    return m->sender_name[0] ? m->sender_name : m->sender;
}

static void put_users(mesh_buf *line, const Client__Message *m)
{
    for (size_t i = 0; i < m->n_users; i++) {
        mesh_buf_puts(line, i ? ", " : "");
        talk_term_sanitize(m->users[i], NULL, line);
    }
}

/* Appends a note if the text of a streamed message is incomplete. */
static void put_stream(mesh_buf *line, const Client__Message *m)
{
    static const char *const notes[] = { [CLIENT__STREAM_STATE__STREAM_STATE_OPEN] = "(still writing)",
                                         [CLIENT__STREAM_STATE__STREAM_STATE_STOPPED] = "(stopped)",
                                         [CLIENT__STREAM_STATE__STREAM_STATE_INTERRUPTED] = "(interrupted)" };
    size_t i = (size_t)m->stream;
    if (!m->deleted && i < sizeof notes / sizeof *notes && notes[i]) {
        mesh_buf_printf(line, "%s%s", m->body[0] || m->ref_seq ? " " : "", notes[i]);
    }
}

/* Appends a description of an entry that changes an earlier message, whose seq is m->ref_seq. */
static void put_change(mesh_buf *line, const Client__Message *m)
{
    unsigned long long seq = m->ref_seq;
    if (m->kind == CLIENT__ENTRY_KIND__ENTRY_KIND_DELETED) {
        mesh_buf_printf(line, " deleted #%llu%s", seq, m->n_users > 0 ? " for you only" : "");
    } else if (m->kind == CLIENT__ENTRY_KIND__ENTRY_KIND_PINNED) {
        mesh_buf_printf(line, " %s #%llu", m->off ? "unpinned" : "pinned", seq);
    } else if (m->kind == CLIENT__ENTRY_KIND__ENTRY_KIND_REACTED) {
        mesh_buf_puts(line, m->off ? " removed the reaction " : ": ");
        talk_term_sanitize(m->reaction, NULL, line);
        mesh_buf_printf(line, " to #%llu", seq);
    } else if (m->metadata_only) {
        mesh_buf_printf(line, " annotated #%llu", seq);
    } else {
        mesh_buf_printf(line, " %s #%llu%s", m->ends_stream ? "wrote" : "edited", seq, m->body[0] ? ": " : "");
        talk_term_sanitize(talk_chat_body(m), "      ", line);
        put_stream(line, m);
    }
}

static void put_role(mesh_buf *line, const Client__Message *m)
{
    bool owner = m->role == CLIENT__ROLE__ROLE_OWNER;
    mesh_buf_puts(line, " made ");
    put_users(line, m);
    mesh_buf_puts(line, owner ? " the owner" : m->role == CLIENT__ROLE__ROLE_ADMIN ? " an admin" : " a regular member");
}

/* Appends a description of the chat's retention period. */
static void put_keep(mesh_buf *line, uint32_t days)
{
    if (days > 0) {
        mesh_buf_printf(line, " messages are kept for %u day%s", days, days == 1 ? "" : "s");
    } else {
        mesh_buf_puts(line, " messages are kept for the server's retention period");
    }
}

static void put_rules(mesh_buf *line, const Client__ChatRules *rules)
{
    static const char *const who[] = { [CLIENT__ROLE__ROLE_OWNER] = "the owner",
                                       [CLIENT__ROLE__ROLE_ADMIN] = "admins",
                                       [CLIENT__ROLE__ROLE_MEMBER] = "all" };
    bool direct = rules != NULL && rules->post == CLIENT__ROLE__ROLE_NONE;
    mesh_buf_puts(line, direct ? " changed the rules:" : " changed the permissions");
    if (direct) {
        put_keep(line, rules->keep_days);
    }
    if (rules == NULL || direct) {
        return;
    }
    const struct {
        const char *what;
        unsigned role;
    } all[] = {
        { "write", rules->post }, { "add members", rules->add }, { "rename", rules->rename }, { "pin", rules->pin }
    };
    for (size_t i = 0; i < sizeof all / sizeof *all; i++) {
        const char *may = all[i].role < sizeof who / sizeof *who && who[all[i].role] ? who[all[i].role] : "?";
        mesh_buf_printf(line, "%s %s: %s", i ? "," : ":", all[i].what, may);
    }
    mesh_buf_puts(line, rules->join == CLIENT__ACCESS__ACCESS_ANYONE ? ", join: anyone" : "");
    mesh_buf_puts(line, rules->read == CLIENT__ACCESS__ACCESS_ANYONE ? ", read: anyone" : "");
    mesh_buf_puts(line, rules->grow == CLIENT__SWITCH__SWITCH_ON ? ", grow: on" : "");
    mesh_buf_puts(line, rules->listed == CLIENT__SWITCH__SWITCH_ON ? ", listed: on" : "");
    if (rules->slow_s > 0) {
        mesh_buf_printf(line, ", slow mode: %u s", rules->slow_s);
    }
    if (rules->keep_days > 0) {
        mesh_buf_puts(line, ",");
        put_keep(line, rules->keep_days);
    }
}

void talk_chat_put_event(mesh_buf *line, const Client__Message *m)
{
    if (m->disappeared) {
        mesh_buf_printf(line, "#%llu disappeared", (unsigned long long)m->ref_seq);
        return;
    }
    talk_term_sanitize(author(m), NULL, line);
    switch ((int)m->kind) {
    case CLIENT__ENTRY_KIND__ENTRY_KIND_CREATED:
        mesh_buf_puts(line, m->channel ? " created this channel" : " created this chat");
        mesh_buf_puts(line, m->name[0] ? ": " : "");
        talk_term_sanitize(m->name, NULL, line);
        break;
    case CLIENT__ENTRY_KIND__ENTRY_KIND_ADDED:
        mesh_buf_puts(line, " added ");
        put_users(line, m);
        break;
    case CLIENT__ENTRY_KIND__ENTRY_KIND_REMOVED:
        mesh_buf_puts(line, " removed ");
        put_users(line, m);
        break;
    case CLIENT__ENTRY_KIND__ENTRY_KIND_LEFT:
        mesh_buf_puts(line, " left");
        break;
    case CLIENT__ENTRY_KIND__ENTRY_KIND_RENAMED:
        mesh_buf_puts(line, m->metadata_only                 ? " updated the chat's metadata"
                            : m->n_attachments > 0 || m->off ? " changed the avatar of "
                                                             : " renamed this chat to ");
        talk_term_sanitize(m->metadata_only ? "" : m->name, NULL, line);
        break;
    case CLIENT__ENTRY_KIND__ENTRY_KIND_ROLE:
        put_role(line, m);
        break;
    case CLIENT__ENTRY_KIND__ENTRY_KIND_RULES:
        put_rules(line, m->rules);
        if (m->rules != NULL && m->rules->disappear_s > 0) {
            mesh_buf_puts(line, ", new messages disappear after ");
            talk_chat_put_duration(line, m->rules->disappear_s * (uint64_t)1000);
        }
        mesh_buf_puts(line, m->off ? ", new messages no longer disappear" : "");
        mesh_buf_puts(line, m->channel ? " (this chat is a channel)" : "");
        break;
    case CLIENT__ENTRY_KIND__ENTRY_KIND_EDITED:
    case CLIENT__ENTRY_KIND__ENTRY_KIND_DELETED:
    case CLIENT__ENTRY_KIND__ENTRY_KIND_REACTED:
    case CLIENT__ENTRY_KIND__ENTRY_KIND_PINNED:
        put_change(line, m);
        break;
    default:
        mesh_buf_puts(line, " made a change that this client version cannot display");
        break;
    }
    mesh_buf_puts(line, m->chat_encrypted ? " (this chat is end-to-end encrypted)" : "");
}

/* Appends the message number used by commands such as /reply and /edit. In a pipe the number is omitted, to keep the
 * output format stable for scripts. */
static void put_number(const talk_chat *chat, mesh_buf *line, uint64_t seq)
{
    if (chat->conf.tty) {
        mesh_buf_printf(line, "#%llu ", (unsigned long long)seq);
    }
}

static void put_agent(mesh_buf *line, const char *via)
{
    if (via[0] != '\0') {
        mesh_buf_puts(line, " (via ");
        talk_term_sanitize(via, NULL, line);
        mesh_buf_puts(line, ")");
    }
}

/* Appends the sender's agent, the origin of a forwarded message and the quote of a reply. */
static void put_context(const talk_chat *chat, mesh_buf *line, const Client__Message *m)
{
    if (chat->conf.tty) {
        put_agent(line, m->via);
    }
    if (chat->conf.tty && m->forwarded != NULL) {
        mesh_buf_puts(line, " (forwarded from ");
        talk_term_sanitize(m->forwarded->sender_name[0] ? m->forwarded->sender_name : m->forwarded->sender, NULL, line);
        put_agent(line, m->forwarded->via);
        mesh_buf_puts(line, ")");
    }
    if (chat->conf.tty && m->quote != NULL) {
        mesh_buf_printf(line, " (to #%llu \"", (unsigned long long)m->quote->seq);
        talk_term_truncate(m->quote->deleted ? "deleted" : is_encrypted(m) ? "encrypted" : m->quote->body, QUOTE, line);
        mesh_buf_puts(line, "\")");
    }
}

static void put_text(const talk_chat *chat, mesh_buf *line, const Client__Message *m)
{
    bool action = strcmp(m->content_type, "text/x-irc-action") == 0;
    put_number(chat, line, m->seq);
    mesh_buf_puts(line, action ? "* " : "");
    talk_term_sanitize(author(m), NULL, line);
    put_context(chat, line, m);
    mesh_buf_puts(line, action ? " " : ": ");
    talk_term_sanitize(!m->deleted ? talk_chat_body(m) : m->expires_ms ? "(disappeared)" : "(deleted)", "      ", line);
    put_stream(line, m);
    mesh_buf_puts(line, chat->conf.tty && m->edited_ms && !m->unedited ? " (edited)" : "");
    if (chat->conf.tty && !m->deleted && m->expires_ms > m->ts_ms) {
        mesh_buf_puts(line, " (disappears after ");
        talk_chat_put_duration(line, m->expires_ms - m->ts_ms);
        mesh_buf_puts(line, ")");
    }
    for (size_t i = 0; i < m->n_attachments && !is_encrypted(m); i++) {
        if (m->attachments[i]->preview) {
            continue; /* This attachment is only a thumbnail of the previous one. */
        }
        mesh_buf_puts(line, "\n      attached: ");
        talk_term_sanitize(m->attachments[i]->name, NULL, line);
        mesh_buf_puts(line, " ");
        talk_term_sanitize(m->attachments[i]->ref, NULL, line);
    }
    for (size_t i = 0; i < m->n_reactions && chat->conf.tty; i++) {
        mesh_buf_puts(line, i == 0 ? "  [" : " ");
        talk_term_sanitize(m->reactions[i]->reaction, NULL, line);
        mesh_buf_printf(line, " %u%s", m->reactions[i]->count, i + 1 == m->n_reactions ? "]" : "");
    }
}

static void put_place(const talk_chat *chat, mesh_buf *line, const talk_room *room)
{
    if (strcmp(room->id, chat->open) != 0) {
        mesh_buf_puts(line, "[");
        talk_term_sanitize(room->name, NULL, line);
        mesh_buf_puts(line, "] ");
    }
}

void talk_chat_put_place(const talk_chat *chat, mesh_buf *out)
{
    const talk_room *room = chat->open[0] ? mesh_table_get(chat->rooms, mesh_table_str(chat->open)) : NULL;
    if (room) {
        talk_term_truncate(room->name, PLACE, out);
    } else if (chat->open_peer[0]) {
        mesh_buf_printf(out, "@%s", chat->open_peer);
    }
}

/* In interactive mode, prints a date separator if the day differs from that of the previous line. */
static void show_day(talk_chat *chat, uint64_t ts_ms)
{
    char day[TALK_TERM_DAY];
    talk_term_day(ts_ms, day);
    if (chat->conf.tty && strcmp(day, chat->day) != 0) {
        snprintf(chat->day, sizeof chat->day, "%s", day);
        talk_chat_print(chat, "---- %s ----", day);
    }
}

void talk_chat_show(talk_chat *chat, const talk_room *room, const Client__Message *m, const char *mark)
{
    if (m->kind == CLIENT__ENTRY_KIND__ENTRY_KIND_UNKNOWN || client_stream_end_is_repeat(m)) {
        /* An entry of unknown kind is only a placeholder that fills a gap in the chat's sequence numbers. */
        return;
    }
    show_day(chat, m->ts_ms);
    mesh_buf *line = talk_chat_begin(chat);
    char when[6];
    talk_term_time(m->ts_ms, when);
    mesh_buf_printf(line, "%s%s ", mark, when);
    put_place(chat, line, room);
    if (m->kind == CLIENT__ENTRY_KIND__ENTRY_KIND_TEXT) {
        put_text(chat, line, m);
    } else {
        mesh_buf_puts(line, "-- ");
        talk_chat_put_event(line, m);
    }
    talk_chat_end(chat);
}

void talk_chat_note(const talk_chat *chat, talk_room *room, const Client__Message *m)
{
    if (m->kind == CLIENT__ENTRY_KIND__ENTRY_KIND_TEXT && !m->deleted) {
        uint64_t *last = strcmp(m->sender, chat->user) == 0 ? &room->last_own : &room->last_other;
        *last = mesh_max(*last, m->seq);
        room->last_file = mesh_max(room->last_file, m->n_attachments > 0 ? m->seq : 0);
    }
}

bool talk_chat_is_change(const Client__Message *m)
{
    return m->kind == CLIENT__ENTRY_KIND__ENTRY_KIND_EDITED || m->kind == CLIENT__ENTRY_KIND__ENTRY_KIND_DELETED ||
           m->kind == CLIENT__ENTRY_KIND__ENTRY_KIND_REACTED || m->kind == CLIENT__ENTRY_KIND__ENTRY_KIND_PINNED;
}

void talk_chat_show_sent(talk_chat *chat, const talk_pending *ask, const Client__Sent *sent)
{
    const talk_room *room = talk_chat_room(chat, sent->chat);
    show_day(chat, sent->ts_ms);
    mesh_buf *line = talk_chat_begin(chat);
    char when[6];
    talk_term_time(sent->ts_ms, when);
    mesh_buf_printf(line, "%s ", when);
    if (chat->conf.tty) {
        mesh_buf_printf(line, "#%llu \xe2\x9c\x93", (unsigned long long)sent->seq);
    } else {
        put_place(chat, line, room);
        talk_term_sanitize(chat->name[0] ? chat->name : chat->user, NULL, line);
        mesh_buf_puts(line, ": ");
        talk_term_sanitize(ask->text, "      ", line);
        mesh_buf_puts(line, " \xe2\x9c\x93");
    }
    talk_chat_end(chat);
}
