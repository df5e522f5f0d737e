/* Looks up the names that the console shows with reports and bans. */
#ifndef CMD_REPORT_NAMES_H
#define CMD_REPORT_NAMES_H

#include "command/operator/json.h"
#include "command/operator/user.h"

#define CMD_REPORT_NAMES_MS 3000 /* no lookup starts after this time; the remaining reports show IDs */

/* Sets `sender_name`, `chat_name`, each reporter's `name` and `of_sender.banned` in an array of reports. Omits a name
 * that is empty, and whatever a shard does not return in time. */
void cmd_report_names_add(cmd_user *u, json_t *reports);

/* Sets `name` for the user `id` of each object in the array, in the same way. */
void cmd_report_names_add_users(cmd_user *u, json_t *items);
/* Sets `name` for the chat `id` of each object in the array, in the same way. */
void cmd_report_names_add_chats(cmd_user *u, json_t *items);
/* Returns the user's current name, which may be empty, as a new JSON string. Returns NULL if the shard does not
 * respond. */
json_t *cmd_report_names_of_user(cmd_user *u, const char *user);
/* Sets these in the object `to`: `name` if the user has one, `active` if the user is registered or has done anything,
 * and `exists` if the user is active or in a chat. Returns false if the shard does not respond. */
bool cmd_report_names_describe(cmd_user *u, const char *user, json_t *to);

#endif
