/* command/talk/bot.h: the core of `parley chat --json`, for programs. A line is one frame of the client protocol
 * (docs/protocol.md) as JSON: requests in, everything that the server sends out. The session connects, says hello,
 * pings and acknowledges; a line that was printed counts as stored. No terminal and no socket in here. */
#ifndef TALK_BOT_H
#define TALK_BOT_H

#include "client/session.h"

typedef struct talk_bot talk_bot;

typedef struct talk_bot_conf {
    void (*print)(void *arg, const char *text);      /* whole lines */
    void (*stored)(void *arg, client_cursor cursor); /* everything up to here was printed */
    void (*hello)(void *arg, uint64_t attempt);      /* the next hello has this number */
    void *arg;
} talk_bot_conf;

talk_bot *talk_bot_new(const talk_bot_conf *conf);
void talk_bot_destroy(talk_bot **bot_p);
const client_handler *talk_bot_handler(void);                      /* with the bot as arg */
void talk_bot_set_session(talk_bot *bot, client_session *session); /* borrowed; before the first line */

/* One line, without its newline. What is wrong with it is answered like the server answers. */
void talk_bot_line(talk_bot *bot, mesh_slice line);
/* How many lines were refused, here or by the server? */
unsigned talk_bot_failed(const talk_bot *bot);

#endif
