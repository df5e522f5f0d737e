/* Pending requests of `parley chat`: prints their responses, and decides which input lines must wait for them. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "command/talk/chat/chat_priv.h"
#include "mesh/base/alloc.h"
#include "mesh/base/num.h"
#include "mesh/text/utf8.h"

void talk_chat_disown(talk_chat *chat, const char *msg_id)
{
    free(mesh_table_remove(chat->own, mesh_table_str(msg_id)));
}

talk_pending *talk_chat_add_pending(talk_chat *chat, talk_pending_kind kind, uint64_t id, const char *text)
{
    talk_pending *ask = mesh_alloc(sizeof *ask);
    ask->kind = kind;
    ask->id = id;
    ask->text = mesh_strdup(text);
    talk_pending **end = &chat->pending;
    while (*end) {
        end = &(*end)->next;
    }
    *end = ask;
    return ask;
}

static talk_pending *take_ask(talk_chat *chat, uint64_t id)
{
    for (talk_pending **p = &chat->pending; *p; p = &(*p)->next) {
        if ((*p)->id == id) {
            talk_pending *ask = *p;
            *p = ask->next;
            return ask;
        }
    }
    return NULL;
}

static void on_sent(talk_chat *chat, const talk_pending *ask, const Client__Sent *sent)
{
    talk_room *room = talk_chat_room(chat, sent->chat);
    if (ask->kind == TALK_PENDING_NEW) {
        talk_chat_name_room(room, ask->text);
        talk_chat_open(chat, room);
        return;
    }
    if (ask->kind == TALK_PENDING_CONFIRM) {
        talk_chat_print(chat, "(%s)", ask->text);
    }
    if (ask->kind != TALK_PENDING_SEND) {
        /* Only a new message is displayed on its ack. Edits and other changes are displayed when their inbox entry
         * arrives. */
        return;
    }
    if (ask->peer[0] && strcmp(room->name, room->id) == 0) {
        char name[MESH_USER_ID_MAX + 2];
        room->direct = true;
        snprintf(room->peer, sizeof room->peer, "%s", ask->peer);
        snprintf(name, sizeof name, "@%s", ask->peer);
        talk_chat_name_room(room, name);
    }
    if (ask->peer[0] && strcmp(chat->open_peer, ask->peer) == 0 && !chat->open[0]) {
        talk_chat_set_open(chat, room->id);
    }
    room->last_own = mesh_max(room->last_own, sent->seq);
    talk_chat_show_sent(chat, ask, sent);
}

/* Returns true if the response to this request opens a chat. */
static bool opens(const talk_pending *ask)
{
    return ask->kind == TALK_PENDING_NEW || ask->kind == TALK_PENDING_JOIN ||
           (ask->kind == TALK_PENDING_OPEN && ask->text[0]);
}

static void show_answer(talk_chat *chat, const talk_pending *ask, const Client__Event *event)
{
    switch ((int)event->body_case) {
    case CLIENT__EVENT__BODY_ERROR: {
        if (ask->kind == TALK_PENDING_REFRESH) {
            talk_chat_list_refreshed(chat, NULL, true);
            break;
        }
        talk_chat_disown(chat, ask->msg_id);
        if (ask->kind == TALK_PENDING_OPEN || ask->kind == TALK_PENDING_JOIN) {
            talk_chat_open_failed(chat);
        }
        /* Append the user's input line, which is in ask->text, to the error message. Skip this for
         * TALK_PENDING_CONFIRM, whose `text` holds a success message instead. */
        bool repeats = ask->text[0] && ask->kind != TALK_PENDING_CONFIRM;
        talk_chat_fail(chat, "%s (%s)%s%s", event->error->message, event->error->name, repeats ? ": " : "",
                       repeats ? ask->text : "");
        break;
    }
    case CLIENT__EVENT__BODY_ACK:
        on_sent(chat, ask, event->ack);
        break;
    case CLIENT__EVENT__BODY_CHATS:
        if (ask->kind == TALK_PENDING_REFRESH) {
            talk_chat_list_refreshed(chat, event->chats, ask->text[0] == '\0');
            break;
        }
        talk_chat_show_list(chat, event->chats->chats, event->chats->n_chats, event->chats->has_more,
                            ask->text[0] == '\0');
        break;
    case CLIENT__EVENT__BODY_PAGE:
        if (ask->kind == TALK_PENDING_OPEN && !opens(ask) && strcmp(chat->open, event->page->chat) != 0) {
            break; /* Ignore a late response if another chat has been opened since. */
        }
        talk_chat_show_page(chat, event->page, ask->kind == TALK_PENDING_OPEN);
        break;
    case CLIENT__EVENT__BODY_MEMBERS:
        talk_chat_show_members(chat, event->members);
        break;
    case CLIENT__EVENT__BODY_DONE:
        if (ask->kind == TALK_PENDING_NAME) {
            mesh_utf8_format(chat->name, sizeof chat->name, "%s", ask->text);
            talk_chat_print(chat, "(you are now %s)", ask->text);
        } else if (ask->kind == TALK_PENDING_CONFIRM) {
            talk_chat_print(chat, "(%s)", ask->text);
        }
        break;
    case CLIENT__EVENT__BODY_WHO:
        talk_chat_show_seen(chat, event->who);
        break;
    case CLIENT__EVENT__BODY_BLOCKS:
        talk_chat_show_blocks(chat, event->blocks);
        break;
    case CLIENT__EVENT__BODY_CONTACTS:
        talk_chat_show_contacts(chat, event->contacts);
        break;
    case CLIENT__EVENT__BODY_PUSHES:
        talk_chat_show_pushes(chat, event->pushes);
        break;
    case CLIENT__EVENT__BODY_CHAT:
        talk_channel_show_summary(chat, ask, event->chat);
        break;
    default:
        talk_moderation_show(chat, event);
        break;
    }
}

void talk_chat_on_answer(void *arg, uint64_t id, const Client__Event *event)
{
    talk_chat *chat = arg;
    talk_pending *ask = take_ask(chat, id);
    if (!ask) {
        return;
    }
    if (ask->kind == TALK_PENDING_FILE) {
        talk_files_on_answer(chat, event);
    } else if (ask->kind == TALK_PENDING_USER) {
        talk_users_on_answer(chat, ask->text, event);
    } else {
        show_answer(chat, ask, event);
    }
    free(ask->text);
    free(ask);
}

/* Returns true if the pending request `ask` must complete before the next input line is processed. `command` is true
 * if that line is a /command, which may depend on the response. On a terminal, a line of plain text waits only for
 * requests that change which chat is open. */
static bool blocks_input(const talk_chat *chat, const talk_pending *ask, bool command)
{
    if (ask->kind == TALK_PENDING_REFRESH || ask->kind == TALK_PENDING_USER) {
        return false;
    }
    if (ask->kind == TALK_PENDING_SEND) {
        return !chat->open[0] || command;
    }
    return !chat->conf.tty || command || opens(ask);
}

/* Returns true if the line is /open or /quit and may run without waiting for pending requests, so that an unresponsive
 * chat does not block the user. */
static bool bypasses_wait(const talk_chat *chat, mesh_slice line)
{
    static const char open[] = "/open ", quit[] = "/quit";
    bool free = chat->conf.tty && chat->greeted && chat->listed_once && !chat->files;
    for (const talk_pending *ask = chat->pending; ask; ask = ask->next) {
        free = free && !opens(ask);
    }
    return (free && line.size >= sizeof open && memcmp(line.data, open, sizeof open - 1) == 0) ||
           (chat->conf.tty && line.size == sizeof quit && memcmp(line.data, quit, sizeof quit - 1) == 0);
}

bool talk_chat_busy(const talk_chat *chat, mesh_slice line)
{
    bool command = !chat->conf.text_only && line.size > 0 && line.data[0] == '/';
    bool busy = !chat->greeted || !chat->listed_once || (chat->files && (command || !chat->conf.tty));
    for (const talk_pending *ask = chat->pending; ask && !busy; ask = ask->next) {
        busy = blocks_input(chat, ask, command);
    }
    return busy && !bypasses_wait(chat, line);
}
