/* Core of `parley chat --json`, the mode for bots and scripts. It is independent of the terminal and the socket. Each
 * line is one JSON frame of the client protocol (docs/reference/protocol.md): requests on input, server events on
 * output. The session handles connecting, `hello`, pings and acks. It acknowledges an inbox entry as stored once the
 * entry has been printed. */
#ifndef COMMAND_JSON_MODE_H
#define COMMAND_JSON_MODE_H

#include "client/session.h"

typedef struct talk_json_mode talk_json_mode;

typedef struct talk_json_mode_conf {
    void (*print)(void *arg, const char *text); /* prints complete lines */
    /* Called when all inbox entries up to the cursor have been printed. */
    void (*stored)(void *arg, client_cursor cursor);
    /* Called with the attempt number of the next `hello` frame, so that the caller can save it. */
    void (*hello)(void *arg, uint64_t attempt);
    void *arg;
} talk_json_mode_conf;

talk_json_mode *talk_json_mode_new(const talk_json_mode_conf *conf);
void talk_json_mode_destroy(talk_json_mode **bot_p);
/* session callbacks; pass the talk_json_mode as their arg */
const client_handler *talk_json_mode_handler(void);
/* Sets the session, which is borrowed. Call it before the first input line. */
void talk_json_mode_set_session(talk_json_mode *bot, client_session *session);

/* Processes one input line, without its newline. An invalid line produces an error frame like the server's. */
void talk_json_mode_line(talk_json_mode *bot, mesh_slice line);
/* Returns the number of lines rejected locally or by the server. */
unsigned talk_json_mode_failed(const talk_json_mode *bot);

#endif
