/* Commands of `parley chat` for invite links, bans, slow mode and disappearing messages. */
#include <stdlib.h>
#include <string.h>

#include "command/talk/chat/chat_priv.h"
#include "mesh/msg/content_check.h"

/* Returns the number in `text` if it has 1 to 9 digits and nothing else, and otherwise 0. */
static uint32_t parse_count(const char *text)
{
    size_t digits = strspn(text, "0123456789");
    return digits <= 9 && text[digits] == '\0' ? (uint32_t)strtoul(text, NULL, 10) : 0;
}

/* Consumes a duration at the start of *rest and returns the time at which the duration ends. Returns 0 if there is no
 * duration. */
static uint64_t parse_until(const talk_chat *chat, char **rest)
{
    uint64_t lasts = talk_chat_parse_duration(rest, "mhd");
    return lasts ? talk_chat_server_time(chat) + lasts : 0;
}

/* Consumes the first word of *rest and returns it. */
static char *take_word(char **rest)
{
    char *word = *rest, *end = word + strcspn(word, " ");
    *rest = end + strspn(end, " ");
    *end = '\0';
    return word;
}

/* ---- commands ---- */

bool talk_chat_do_invite(talk_chat *chat, char *rest)
{
    Client__ChatInvite invite = CLIENT__CHAT_INVITE__INIT;
    invite.chat = chat->open;
    invite.until_ms = parse_until(chat, &rest);
    invite.uses = parse_count(rest);
    if (rest[0] && invite.uses == 0) {
        talk_chat_fail(chat, "usage: /invite [30m|2h|3d] [USES]");
    } else if (talk_chat_need_open(chat)) {
        talk_chat_request(chat, CLIENT_FRAME_REQUEST(CHAT_INVITE, chat_invite, &invite), TALK_PENDING_INVITES,
                          "/invite", "");
    }
    return true;
}

bool talk_chat_do_invites(talk_chat *chat, char *rest)
{
    (void)rest;
    Client__ChatInvites invites = CLIENT__CHAT_INVITES__INIT;
    invites.chat = chat->open;
    if (talk_chat_need_open(chat)) {
        talk_chat_request(chat, CLIENT_FRAME_REQUEST(CHAT_INVITES, chat_invites, &invites), TALK_PENDING_INVITES,
                          "/invites", "");
    }
    return true;
}

bool talk_chat_do_uninvite(talk_chat *chat, char *rest)
{
    Client__ChatUninvite uninvite = CLIENT__CHAT_UNINVITE__INIT;
    uninvite.chat = chat->open;
    uninvite.invite_id = rest;
    if (!mesh_id_valid(rest)) {
        talk_chat_fail(chat, "usage: /uninvite ID, with an ID from /invites");
    } else if (talk_chat_need_open(chat)) {
        talk_chat_request(chat, CLIENT_FRAME_REQUEST(CHAT_UNINVITE, chat_uninvite, &uninvite), TALK_PENDING_CONFIRM,
                          "revoked", "");
    }
    return true;
}

static void request_ban(talk_chat *chat, char *user, Client__ChatBan ban)
{
    if (talk_chat_need_open(chat) && talk_chat_users_valid(chat, &user, 1)) {
        char msg_id[33];
        client_session_msg_id(chat->session, msg_id);
        ban.chat = chat->open;
        ban.client_msg_id = msg_id;
        ban.user = user;
        talk_chat_request(chat, CLIENT_FRAME_REQUEST(CHAT_BAN, chat_ban, &ban), TALK_PENDING_CONFIRM,
                          ban.off    ? "unbanned"
                          : ban.mute ? "muted in this chat"
                                     : "banned",
                          msg_id);
    }
}

bool talk_chat_do_ban(talk_chat *chat, char *rest)
{
    Client__ChatBan ban = CLIENT__CHAT_BAN__INIT;
    char *user = take_word(&rest);
    bool valid = user[0] == '@';
    ban.until_ms = parse_until(chat, &rest);
    while (valid && rest[0]) {
        const char *word = take_word(&rest);
        bool mute = strcmp(word, "mute") == 0, erase = strcmp(word, "delete") == 0;
        ban.mute |= mute;
        ban.delete_messages |= erase;
        valid = mute || erase;
    }
    if (valid) {
        request_ban(chat, user + 1, ban);
    } else {
        talk_chat_fail(chat, "usage: /ban @user [30m|2h|3d] [mute] [delete]");
    }
    return true;
}

bool talk_chat_do_unban(talk_chat *chat, char *rest)
{
    Client__ChatBan ban = CLIENT__CHAT_BAN__INIT;
    ban.off = true;
    if (rest[0] == '@') {
        request_ban(chat, rest + 1, ban);
    } else {
        talk_chat_fail(chat, "usage: /unban @user");
    }
    return true;
}

bool talk_chat_do_bans(talk_chat *chat, char *rest)
{
    Client__ChatBans bans = CLIENT__CHAT_BANS__INIT;
    bans.chat = chat->open;
    bans.after = rest + (rest[0] == '@');
    if (talk_chat_need_open(chat)) {
        talk_chat_request(chat, CLIENT_FRAME_REQUEST(CHAT_BANS, chat_bans, &bans), TALK_PENDING_BANS, "/bans", "");
    }
    return true;
}

static void request_rules(talk_chat *chat, const char *command, Client__ChatRules rules)
{
    if (talk_chat_need_open(chat)) {
        char msg_id[33];
        client_session_msg_id(chat->session, msg_id);
        rules.chat = chat->open;
        rules.client_msg_id = msg_id;
        talk_chat_request(chat, CLIENT_FRAME_REQUEST(CHAT_RULES, chat_rules, &rules), TALK_PENDING_EDIT, command,
                          msg_id);
    }
}

bool talk_chat_do_slow(talk_chat *chat, char *rest)
{
    Client__ChatRules rules = CLIENT__CHAT_RULES__INIT;
    rules.slow_s = parse_count(rest);
    rules.no_slow = strcmp(rest, "off") == 0;
    if (rules.slow_s == 0 && !rules.no_slow) {
        talk_chat_fail(chat, "usage: /slow SECONDS|off");
    } else {
        request_rules(chat, "/slow", rules);
    }
    return true;
}

bool talk_chat_do_disappear(talk_chat *chat, char *rest)
{
    Client__ChatRules rules = CLIENT__CHAT_RULES__INIT;
    rules.no_disappear = strcmp(rest, "off") == 0;
    uint64_t seconds = talk_chat_parse_duration(&rest, "smhdw") / 1000;
    if (rules.no_disappear || (rest[0] == '\0' && seconds >= MESH_DISAPPEAR_S_MIN && seconds <= MESH_DISAPPEAR_S_MAX)) {
        rules.disappear_s = (uint32_t)seconds;
        request_rules(chat, "/disappear", rules);
    } else {
        talk_chat_fail(chat, "usage: /disappear 30s|5m|8h|7d|4w|off, from 5 seconds to 4 weeks");
    }
    return true;
}

/* ---- responses ---- */

/* Ends and prints the line. If until_ms is not 0, first appends the time that remains until then, or "expired". */
static void end_with_expiry(talk_chat *chat, mesh_buf *line, uint64_t until_ms)
{
    uint64_t now = talk_chat_server_time(chat);
    if (until_ms > now) {
        uint64_t minutes = (until_ms - now - 1) / 60000 + 1;
        mesh_buf_printf(line, ", ends in %llu min", (unsigned long long)minutes);
    } else if (until_ms > 0) {
        mesh_buf_puts(line, ", expired");
    }
    talk_chat_end(chat);
}

static void show_invites(talk_chat *chat, const Client__InviteList *list)
{
    talk_chat_print(chat, list->n_invites ? "invite links:" : "(no invite links)");
    for (size_t i = 0; i < list->n_invites; i++) {
        const Client__Invite *invite = list->invites[i];
        mesh_buf *line = talk_chat_begin(chat);
        mesh_buf_puts(line, "  ");
        talk_term_sanitize(invite->invite_id, NULL, line);
        mesh_buf_puts(line, "  by @");
        talk_term_sanitize(invite->creator, NULL, line);
        mesh_buf_printf(line, ", used %u", invite->used);
        if (invite->uses > 0) {
            mesh_buf_printf(line, " of %u", invite->uses);
        }
        end_with_expiry(chat, line, invite->until_ms);
    }
}

static void show_bans(talk_chat *chat, const Client__BanList *list)
{
    talk_chat_print(chat, list->n_bans ? "bans:" : "(no bans)");
    for (size_t i = 0; i < list->n_bans; i++) {
        mesh_buf *line = talk_chat_begin(chat);
        mesh_buf_puts(line, "  @");
        talk_term_sanitize(list->bans[i]->user, NULL, line);
        mesh_buf_puts(line, list->bans[i]->mute ? "  muted" : "  banned");
        end_with_expiry(chat, line, list->bans[i]->until_ms);
    }
    if (list->has_more && list->n_bans > 0) {
        talk_chat_print(chat, "  ... and more: /bans @%s", list->bans[list->n_bans - 1]->user);
    }
}

void talk_moderation_show(talk_chat *chat, const Client__Event *event)
{
    if (event->body_case == CLIENT__EVENT__BODY_INVITE) {
        talk_chat_print(chat, "(others can now type: /join %s)", event->invite->invite);
    } else if (event->body_case == CLIENT__EVENT__BODY_INVITES) {
        show_invites(chat, event->invites);
    } else if (event->body_case == CLIENT__EVENT__BODY_BANS) {
        show_bans(chat, event->bans);
    }
}
