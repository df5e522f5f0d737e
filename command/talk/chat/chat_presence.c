/* Presence and contacts in `parley chat`. The client subscribes only to the presence of users on display: the other
 * user of the open direct chat, and the users in the last printed list. When its input or output is a pipe, it
 * subscribes to no presence at all. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "command/talk/chat/chat_priv.h"
#include "command/talk/term/term.h"
#include "mesh/base/alloc.h"
#include "mesh/base/num.h"
#include "mesh/text/utf8.h"

static void free_person(talk_presence *person)
{
    if (person) {
        free(person->text);
        free(person);
    }
}

void talk_presence_fini(talk_chat *chat)
{
    for (talk_presence *person; (person = mesh_table_take(chat->presence));) {
        free_person(person);
    }
    mesh_table_destroy(&chat->presence);
    while (chat->n_rows > 0) {
        free(chat->rows[--chat->n_rows].text);
    }
}

/* ---- presence state ---- */

void talk_presence_update(talk_chat *chat, const Client__Presence *presence)
{
    for (size_t i = 0; i < presence->n_users && chat->conf.tty; i++) {
        const Client__PersonNow *now = presence->users[i];
        talk_presence *person = mesh_alloc(sizeof *person);
        snprintf(person->user, sizeof person->user, "%s", now->user);
        person->state = now->state;
        person->last_seen_ms = now->last_seen_ms;
        person->until_ms = now->until_ms;
        person->text = mesh_strdup(now->text);
        free_person(mesh_table_remove(chat->presence, mesh_table_str(person->user)));
        mesh_table_put(chat->presence, mesh_table_str(person->user), person);
    }
}

bool talk_presence_put(const talk_chat *chat, const char *user, mesh_buf *out)
{
    static const char *const states[] = { [CLIENT__PRESENCE_STATE__PRESENCE_STATE_OFFLINE] = "offline",
                                          [CLIENT__PRESENCE_STATE__PRESENCE_STATE_AWAY] = "away",
                                          [CLIENT__PRESENCE_STATE__PRESENCE_STATE_ONLINE] = "online",
                                          [CLIENT__PRESENCE_STATE__PRESENCE_STATE_BUSY] = "busy" };
    const talk_presence *person = mesh_table_get(chat->presence, mesh_table_str(user));
    size_t state = person ? (size_t)person->state : 0;
    if (state == 0 || state >= sizeof states / sizeof *states) {
        return false;
    }
    if (state == CLIENT__PRESENCE_STATE__PRESENCE_STATE_OFFLINE && person->last_seen_ms == 0) {
        /* Show nothing for a user who is offline without a last-seen time. The server reports users who hide their
         * presence in the same way, so the user may in fact be online. */
        return false;
    }
    if (state == CLIENT__PRESENCE_STATE__PRESENCE_STATE_OFFLINE) {
        char when[7];
        talk_term_when(person->last_seen_ms, talk_chat_server_time(chat), when);
        mesh_buf_printf(out, "last seen %s", when);
    } else {
        mesh_buf_puts(out, states[state]);
    }
    if (person->text[0] && (person->until_ms == 0 || person->until_ms > talk_chat_server_time(chat))) {
        mesh_buf_puts(out, ", ");
        talk_term_sanitize(person->text, NULL, out);
    }
    return true;
}

/* ---- watched users ---- */

void talk_presence_watch(talk_chat *chat)
{
    const char *users[CLIENT_WATCH_MAX];
    size_t n = 0;
    const talk_room *room = chat->open[0] ? mesh_table_get(chat->rooms, mesh_table_str(chat->open)) : NULL;
    const char *peer = room ? room->peer : chat->open_peer;
    if (!chat->conf.tty) {
        return;
    }
    if (peer[0]) {
        users[n++] = peer;
    }
    for (size_t i = 0; i < chat->n_shown && n < CLIENT_WATCH_MAX; i++) {
        if (strcmp(chat->shown[i], peer) != 0) {
            users[n++] = chat->shown[i];
        }
    }
    mesh_table *kept = mesh_table_new(NULL);
    for (size_t i = 0; i < n; i++) {
        talk_presence *person = mesh_table_remove(chat->presence, mesh_table_str(users[i]));
        if (person) {
            mesh_table_put(kept, mesh_table_str(person->user), person);
        }
    }
    for (talk_presence *person; (person = mesh_table_take(chat->presence));) {
        free_person(person);
    }
    mesh_table_destroy(&chat->presence);
    chat->presence = kept;
    if (n > 0 || chat->watches) {
        client_session_watch(chat->session, users, n);
    }
    chat->watches = n > 0;
}

void talk_presence_begin(talk_chat *chat)
{
    chat->n_shown = 0;
}

void talk_presence_add(talk_chat *chat, const char *user)
{
    if (user[0] && chat->n_shown < TALK_CHAT_SHOWN) {
        snprintf(chat->shown[chat->n_shown++], sizeof chat->shown[0], "%s", user);
    }
}

/* ---- user lists (on a terminal, printing waits briefly for presence updates) ---- */

static void show_rows(talk_chat *chat)
{
    for (size_t i = 0; i < chat->n_rows; i++) {
        talk_row *row = &chat->rows[i];
        mesh_buf *line = talk_chat_begin(chat);
        mesh_buf_puts(line, row->text);
        size_t size = line->size;
        mesh_buf_puts(line, "  (");
        if (talk_presence_put(chat, row->user, line)) {
            mesh_buf_puts(line, ")");
        } else {
            line->size = size;
        }
        talk_chat_end(chat);
        free(row->text);
    }
    chat->n_rows = 0;
}

void talk_presence_row(talk_chat *chat, const char *user, const char *text)
{
    if (chat->n_rows == TALK_CHAT_SHOWN) {
        show_rows(chat);
    }
    mesh_buf clean = { 0 };
    talk_term_sanitize(text, NULL, &clean);
    mesh_buf_put(&clean, "", 1);
    talk_row *row = &chat->rows[chat->n_rows++];
    snprintf(row->user, sizeof row->user, "%s", user);
    row->text = mesh_strdup((const char *)clean.data);
    mesh_buf_fini(&clean);
    talk_presence_add(chat, user);
}

void talk_presence_end(talk_chat *chat)
{
    chat->rows_at = 0;
    if (chat->conf.tty) {
        talk_presence_watch(chat);
    } else {
        show_rows(chat);
    }
}

mesh_ms talk_presence_turn(talk_chat *chat, mesh_ms now)
{
    size_t known = 0;
    while (known < chat->n_rows &&
           (!chat->rows[known].user[0] || mesh_table_get(chat->presence, mesh_table_str(chat->rows[known].user)))) {
        known++;
    }
    if (chat->n_rows == 0) {
        return MESH_NEVER;
    }
    chat->rows_at = chat->rows_at ? chat->rows_at : now + TALK_CHAT_PRESENCE_WAIT_MS;
    if (known < chat->n_rows && now < chat->rows_at) {
        return chat->rows_at;
    }
    show_rows(chat);
    return MESH_NEVER;
}

/* ---- contacts ---- */

static bool take_user(talk_chat *chat, char *rest, const char *usage, char **after_p)
{
    char *end = rest + strcspn(rest, " ");
    *after_p = end + strspn(end, " ");
    *end = '\0';
    bool valid = rest[0] == '@' && mesh_id_user_valid(rest + 1);
    if (!valid) {
        talk_chat_fail(chat, "%s", usage);
    }
    return valid;
}

bool talk_chat_do_contact(talk_chat *chat, char *rest)
{
    char *name;
    if (!take_user(chat, rest, "usage: /contact @user [NAME], or /contact @user off", &name)) {
        return true;
    }
    Client__Request r = CLIENT__REQUEST__INIT;
    Client__ContactAdd add = CLIENT__CONTACT_ADD__INIT;
    Client__ContactRemove remove = CLIENT__CONTACT_REMOVE__INIT;
    bool off = strcmp(name, "off") == 0;
    add.user = remove.user = rest + 1;
    add.name = name;
    r.body_case = off ? CLIENT__REQUEST__BODY_CONTACT_REMOVE : CLIENT__REQUEST__BODY_CONTACT_ADD;
    if (off) {
        r.contact_remove = &remove;
    } else {
        r.contact_add = &add;
    }
    talk_chat_request(chat, &r, TALK_PENDING_CONFIRM, off ? "contact removed" : "contact added", "");
    return true;
}

bool talk_chat_do_contacts(talk_chat *chat, char *rest)
{
    char *more;
    if (rest[0] && !take_user(chat, rest, "usage: /contacts [@user], where the list starts after @user", &more)) {
        return true;
    }
    Client__Contacts contacts = CLIENT__CONTACTS__INIT;
    contacts.after = rest[0] ? rest + 1 : rest;
    contacts.limit = TALK_CHAT_SHOWN;
    Client__Request r = CLIENT__REQUEST__INIT;
    r.body_case = CLIENT__REQUEST__BODY_CONTACTS;
    r.contacts = &contacts;
    talk_chat_request(chat, &r, TALK_PENDING_CONTACTS, "", "");
    return true;
}

void talk_chat_show_contacts(talk_chat *chat, const Client__ContactList *list)
{
    char text[2 * MESH_USER_ID_MAX + 300];
    talk_presence_begin(chat);
    if (list->n_contacts == 0) {
        talk_chat_print(chat, "(no contacts; add one with /contact @user)");
    }
    for (size_t i = 0; i < list->n_contacts; i++) {
        const Client__Contact *contact = list->contacts[i];
        mesh_utf8_format(text, sizeof text, "  @%s%s%s", contact->user, contact->name[0] ? "  " : "", contact->name);
        talk_presence_row(chat, contact->user, text);
    }
    if (list->has_more && list->n_contacts > 0) {
        snprintf(text, sizeof text, "  ... and more: /contacts @%s", list->contacts[list->n_contacts - 1]->user);
        talk_presence_row(chat, "", text);
    }
    talk_presence_end(chat);
}
