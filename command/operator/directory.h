/* Lists the tenants, and lists or counts a tenant's users and chats, for the console and `parley tenant usage`. */
#ifndef CMD_DIRECTORY_H
#define CMD_DIRECTORY_H

#include "command/operator/json.h"
#include "command/operator/user.h"

/* These two functions add one page to the object `page`: the array "items", and "next" unless it is the last page.
 * `after` is empty, or the "next" of the previous page. They return FAULT_INVALID for a malformed argument. */

/* Lists the tenants that have ever stored a user or chat, and whose name starts with `prefix`. `scope` is a tenant, a
 * family, or NULL for all. Returns FAULT_UNSUPPORTED until every shard has its tenant index. */
mesh_fault cmd_directory_tenants(cmd_user *u, const char *scope, const char *prefix, const char *after, json_t *page);
mesh_fault cmd_directory_list(cmd_user *u, const char *tenant, Mesh__ScanTarget target, const char *after,
                              json_t *page);

/* Prints the counts of a tenant, whose name must be valid. Returns false after printing an error. */
bool cmd_directory_print_usage(cmd_user *u, const char *tenant);

#endif
