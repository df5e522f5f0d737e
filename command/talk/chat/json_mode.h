/* command/talk/chat/json_mode.h: the core of `parley chat --json`, for programs. A line is one frame of the client
 * protocol (docs/protocol.md) as JSON: requests in, everything that the server sends out. The session connects, says
 * hello, pings and acknowledges; a line that was printed counts as stored. No terminal and no socket in here. */
#ifndef COMMAND_JSON_MODE_H
#define COMMAND_JSON_MODE_H

#include "client/session.h"

typedef struct talk_json_mode talk_json_mode;

typedef struct talk_json_mode_conf {
    void (*print)(void *arg, const char *text);      /* whole lines */
    void (*stored)(void *arg, client_cursor cursor); /* everything up to here was printed */
    void (*hello)(void *arg, uint64_t attempt);      /* the next hello has this number */
    void *arg;
} talk_json_mode_conf;

talk_json_mode *talk_json_mode_new(const talk_json_mode_conf *conf);
void talk_json_mode_destroy(talk_json_mode **bot_p);
const client_handler *talk_json_mode_handler(void);                            /* with the bot as arg */
void talk_json_mode_set_session(talk_json_mode *bot, client_session *session); /* borrowed; before the first line */

/* One line, without its newline. What is wrong with it is answered like the server answers. */
void talk_json_mode_line(talk_json_mode *bot, mesh_slice line);
/* How many lines were refused, here or by the server? */
unsigned talk_json_mode_failed(const talk_json_mode *bot);

#endif
