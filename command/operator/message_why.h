/* Explains what became of a message, for `parley message why` and the console. The result reveals blocks, so it is only
 * for operators. The stores write each lookup to the audit log. */
#ifndef CMD_MESSAGE_WHY_H
#define CMD_MESSAGE_WHY_H

#include <stdio.h>

#include "command/operator/message_question.h"
#include "command/operator/user.h"

/* Prints the explanation. The cluster must have been polled. Returns false if the explanation is incomplete; its last
 * line then says why. */
bool cmd_message_why_print(cmd_user *requests, const cmd_message_question *question, FILE *to);

#endif
