/* command/talk/chat/chat.h: the core of `parley chat`, without terminal and socket. Typed lines become requests to the
 * session, what the session reports becomes text. Every message is shown once, however often the connection breaks. */
#ifndef COMMAND_CHAT_H
#define COMMAND_CHAT_H

#include "client/session.h"
#include "mesh/id.h"

typedef struct talk_chat talk_chat;

typedef struct talk_chat_conf {
    bool tty;                                        /* a person is typing: the typed line is on the screen already */
    void (*print)(void *arg, const char *text);      /* whole lines */
    void (*stored)(void *arg, client_cursor cursor); /* everything up to here was printed; may be NULL */
    void (*hello)(void *arg, uint64_t attempt);      /* the next hello has this number; may be NULL */
    void *arg;
} talk_chat_conf;

talk_chat *talk_chat_new(const talk_chat_conf *conf);
void talk_chat_destroy(talk_chat **chat_p);

/* The calls to give to the session, with the chat as arg. */
const client_handler *talk_chat_handler(void);
void talk_chat_set_session(talk_chat *chat, client_session *session); /* borrowed; before the first line */

/* One line typed, without its newline. False: /quit. */
bool talk_chat_line(talk_chat *chat, const char *line);
/* Must the next line wait for an answer on which it may depend: a new chat, a name? line: with its newline. */
bool talk_chat_busy(const talk_chat *chat, mesh_slice line);
/* After each key on a terminal: somebody is there. Without a key for a while the user counts as away, and what comes is
 * not marked as read. */
void talk_chat_touched(talk_chat *chat, mesh_ms now);
void talk_chat_left(talk_chat *chat); /* nobody looks at the terminal, until the next key */
/* After each key: is the user writing a message? The others who have the chat open see it. */
void talk_chat_typing(talk_chat *chat, bool on, mesh_ms now);
/* Append the name of the open chat, for a prompt; nothing if none is open. */
void talk_chat_put_place(const talk_chat *chat, mesh_buf *out);
/* Append what a person sees above the line that they type: how the other one is or that somebody types, one's own
 * status, and the chats with unread messages. Nothing if there is nothing of that. */
void talk_chat_put_bar(const talk_chat *chat, mesh_buf *out);
/* How many typed lines were not carried out, or refused by the server? */
unsigned talk_chat_failed(const talk_chat *chat);
/* Append what is missing of the command, person or chat whose beginning was typed last; nothing if that is not clear:
 * then choices gets a line with what it may be. */
void talk_chat_complete(const talk_chat *chat, const char *typed, mesh_buf *out, mesh_buf *choices);
/* After each turn: tells the server what has been read. */
void talk_chat_flush(talk_chat *chat);
/* After each turn: does what is due. While chats of the last list are unavailable, asks for the list again, with
 * growing pauses. Returns the time of the next turn at the latest. */
mesh_ms talk_chat_turn(talk_chat *chat, mesh_ms now);

#endif
