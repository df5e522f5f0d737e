/* The identity with which an operator reads and changes a tenant's chats, as a backend with an admin API key would. */
#ifndef CMD_REPORT_ADMIN_H
#define CMD_REPORT_ADMIN_H

#include "mesh/base/id.h"
#include "mesh/wire/wire.h"

/* Returns the operator's user ID in the tenant of this user or chat. */
mesh_qid cmd_report_admin_user_of(const char *qid);

typedef struct cmd_report_admin {
    mesh_qid user;
    Mesh__ApiKey key;
} cmd_report_admin;
/* Addresses msg to the chat, with admin access (store/apply/model/admin.h). Returns the user that its body must name.
 * `admin` provides the memory. */
char *cmd_report_admin_address(cmd_report_admin *admin, char *chat, Mesh__Msg *msg);

#endif
