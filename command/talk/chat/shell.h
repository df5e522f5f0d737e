/* The I/O shell of `parley chat` around chat.c, or around json_mode.c with --json. Reads standard input, prints output
 * and runs the event loop. */
#ifndef COMMAND_SHELL_H
#define COMMAND_SHELL_H

#include "command/node/data.h"
#include "command/talk/chat/state_file.h"

typedef struct talk_shell_conf { /* all pointers are borrowed */
    const client_url *url;
    const client_session_conf *session;
    talk_state_file *state;
    bool json;
    const char *chat; /* the chat to open first, as for /open, or NULL */
    bool commands;    /* run the commands in input that is not a terminal */
    mesh_ms linger;   /* how long to keep receiving after the end of input */
} talk_shell_conf;

/* Runs the client until its input has ended or it is stopped. Returns the exit code. */
int talk_shell_run(const talk_shell_conf *conf);

#endif
