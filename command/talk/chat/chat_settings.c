/* Commands of `parley chat` for the user's private settings: mute, pin and archive a chat, accept or decline message
 * requests, and block users. */
#include <string.h>

#include "command/talk/chat/chat_priv.h"

/* The end time of a mute without a duration. It is the latest time that a JavaScript Date can represent. */
#define FOR_EVER_MS 8640000000000000ull

/* ---- mute, pin and archive ---- */

/* Returns true if a chat is open and the argument is empty or "off". Otherwise prints an error. */
static bool is_switch(talk_chat *chat, const char *rest, const char *command)
{
    if (rest[0] && strcmp(rest, "off") != 0) {
        talk_chat_fail(chat, "usage: %s [off]", command);
        return false;
    }
    return talk_chat_need_open(chat);
}

bool talk_chat_do_mute(talk_chat *chat, char *rest)
{
    uint64_t lasts = talk_chat_parse_duration(&rest, "mhd");
    if (is_switch(chat, rest, "/mute [30m|2h|3d]")) {
        Client__ChatMute mute = CLIENT__CHAT_MUTE__INIT;
        mute.chat = chat->open;
        mute.until_ms = rest[0] ? 0 : lasts ? talk_chat_server_time(chat) + lasts : FOR_EVER_MS;
        Client__Request r = CLIENT__REQUEST__INIT;
        r.body_case = CLIENT__REQUEST__BODY_CHAT_MUTE;
        r.chat_mute = &mute;
        talk_chat_request(chat, &r, TALK_PENDING_CONFIRM, rest[0] ? "unmuted" : "muted", "");
    }
    return true;
}

bool talk_chat_do_top(talk_chat *chat, char *rest)
{
    if (is_switch(chat, rest, "/top")) {
        Client__ChatPin pin = CLIENT__CHAT_PIN__INIT;
        pin.chat = chat->open;
        pin.off = rest[0] != '\0';
        Client__Request r = CLIENT__REQUEST__INIT;
        r.body_case = CLIENT__REQUEST__BODY_CHAT_PIN;
        r.chat_pin = &pin;
        talk_chat_request(chat, &r, TALK_PENDING_CONFIRM, pin.off ? "unpinned" : "pinned", "");
    }
    return true;
}

bool talk_chat_do_archive(talk_chat *chat, char *rest)
{
    if (is_switch(chat, rest, "/archive")) {
        Client__ChatArchive archive = CLIENT__CHAT_ARCHIVE__INIT;
        archive.chat = chat->open;
        archive.off = rest[0] != '\0';
        Client__Request r = CLIENT__REQUEST__INIT;
        r.body_case = CLIENT__REQUEST__BODY_CHAT_ARCHIVE;
        r.chat_archive = &archive;
        talk_chat_request(chat, &r, TALK_PENDING_CONFIRM, archive.off ? "unarchived" : "archived", "");
    }
    return true;
}

/* ---- message requests ---- */

static void answer(talk_chat *chat, Client__ChatVerdict verdict, const char *said)
{
    Client__ChatAnswer to = CLIENT__CHAT_ANSWER__INIT;
    to.chat = chat->open;
    to.verdict = verdict;
    Client__Request r = CLIENT__REQUEST__INIT;
    r.body_case = CLIENT__REQUEST__BODY_CHAT_ANSWER;
    r.chat_answer = &to;
    talk_chat_request(chat, &r, TALK_PENDING_CONFIRM, said, "");
    if (verdict == CLIENT__CHAT_VERDICT__CHAT_VERDICT_DECLINE) {
        talk_chat_set_open(chat, ""); /* Close the chat, because writing to it would accept the request. */
    }
}

bool talk_chat_do_accept(talk_chat *chat, char *rest)
{
    (void)rest;
    if (talk_chat_need_open(chat)) {
        answer(chat, CLIENT__CHAT_VERDICT__CHAT_VERDICT_ACCEPT, "accepted");
    }
    return true;
}

bool talk_chat_do_decline(talk_chat *chat, char *rest)
{
    (void)rest;
    if (talk_chat_need_open(chat)) {
        answer(chat, CLIENT__CHAT_VERDICT__CHAT_VERDICT_DECLINE, "declined");
    }
    return true;
}

/* ---- blocking ---- */

static void block(talk_chat *chat, const char *user, bool off)
{
    Client__Block to = CLIENT__BLOCK__INIT;
    to.user = (char *)(uintptr_t)user;
    to.off = off;
    Client__Request r = CLIENT__REQUEST__INIT;
    r.body_case = CLIENT__REQUEST__BODY_BLOCK;
    r.block = &to;
    talk_chat_request(chat, &r, TALK_PENDING_CONFIRM, off ? "unblocked" : "blocked", "");
}

bool talk_chat_do_block(talk_chat *chat, char *rest)
{
    const talk_room *room = chat->open[0] ? talk_chat_room(chat, chat->open) : NULL;
    if (rest[0] == '@' && mesh_id_user_valid(rest + 1)) {
        block(chat, rest + 1, false);
    } else if (!rest[0] && room && room->peer[0]) {
        block(chat, room->peer, false);
        if (room->own.request) {
            answer(chat, CLIENT__CHAT_VERDICT__CHAT_VERDICT_DECLINE, "declined");
        }
    } else {
        talk_chat_fail(chat, "usage: /block @user");
    }
    return true;
}

bool talk_chat_do_unblock(talk_chat *chat, char *rest)
{
    const talk_room *room = chat->open[0] ? talk_chat_room(chat, chat->open) : NULL;
    if (rest[0] == '@' && mesh_id_user_valid(rest + 1)) {
        block(chat, rest + 1, true);
        return true;
    }
    if (!rest[0] && room && room->peer[0]) {
        block(chat, room->peer, true);
        return true;
    }
    if (rest[0]) {
        talk_chat_fail(chat, "usage: /unblock @user");
        return true;
    }
    Client__Blocks blocks = CLIENT__BLOCKS__INIT;
    Client__Request r = CLIENT__REQUEST__INIT;
    r.body_case = CLIENT__REQUEST__BODY_BLOCKS;
    r.blocks = &blocks;
    talk_chat_request(chat, &r, TALK_PENDING_BLOCKS, "", "");
    return true;
}

void talk_chat_show_blocks(talk_chat *chat, const Client__BlockList *list)
{
    talk_chat_print(chat, list->n_users ? "blocked:" : "(no blocked users)");
    for (size_t i = 0; i < list->n_users; i++) {
        talk_chat_print(chat, "  @%s", list->users[i]);
    }
    if (list->has_more) {
        talk_chat_print(chat, "  ... and more");
    }
}
