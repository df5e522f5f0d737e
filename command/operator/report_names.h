/* Looks up the names that the console shows with reports. */
#ifndef CMD_REPORT_NAMES_H
#define CMD_REPORT_NAMES_H

#include "command/operator/json.h"
#include "command/operator/user.h"

#define CMD_REPORT_NAMES_MS 3000 /* no lookup starts after this time; the remaining reports show IDs */

/* Sets `sender_name`, `chat_name`, each reporter's `name` and `of_sender.banned` in an array of reports. Omits a name
 * that is empty, and whatever a shard does not return in time. */
void cmd_report_names_add(cmd_user *u, json_t *reports);

#endif
