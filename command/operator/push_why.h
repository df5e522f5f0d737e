/* Delivery results of a user's push notifications, for `parley push why` and the console. */
#ifndef CMD_PUSH_WHY_H
#define CMD_PUSH_WHY_H

#include <stdio.h>

#include "command/operator/operator.h"

/* Prints the results as human-readable text. user is a qualified ID. Returns NULL on success, or an error message. */
const char *cmd_push_why(cmd_operator *op, const char *user, FILE *to);

#endif
