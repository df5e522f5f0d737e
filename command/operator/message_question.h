/* Selects the messages that `parley message why` or the console explains. */
#ifndef CMD_MESSAGE_QUESTION_H
#define CMD_MESSAGE_QUESTION_H

#include "mesh/base/clock.h"
#include "mesh/base/id.h"

typedef struct cmd_message_options { /* as typed; empty if absent */
    const char *from, *at, *to, *chat, *seq;
} cmd_message_options;

typedef struct cmd_message_question {
    char tenant[MESH_TENANT_MAX + 1];
    mesh_qid from, to, chat; /* empty if absent */
    mesh_ms wall;
    uint64_t seq; /* 0 to search by sender and time */
    char error[512];
} cmd_message_question;

/* A bare ID belongs to the tenant that another ID names, or else to `tenant`. Returns false after setting
 * question->error. */
bool cmd_message_question_parse(const cmd_message_options *options, const char *tenant, cmd_message_question *question);

#endif
