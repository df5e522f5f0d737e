/* Delivery results of a user's push notifications, for `parley push why` and the console. */
#ifndef CMD_PUSH_WHY_H
#define CMD_PUSH_WHY_H

#include <stdio.h>

#include "command/operator/operator.h"

/* Prints the delivery results of the user's push notifications to `to`, as human-readable text. user is a qualified ID
 * (TENANT/ID). Returns NULL on success, or an error message. */
const char *cmd_push_why(cmd_operator *op, const char *user, FILE *to);
/* Prints the first results in a report on one message, or why it has none. Each line starts with `prefix`. */
void cmd_push_why_summarize(const Mesh__PushTold *report, const char *prefix, FILE *to);

#endif
