/* Names the operator's user in each tenant. */
#include "command/operator/report_admin.h"

#include <stdio.h>
#include <string.h>

#define ADMIN_USER "parley-operator"

mesh_qid cmd_report_admin_user_of(const char *qid)
{
    mesh_qid admin;
    (void)snprintf(admin.s, sizeof admin.s, "%.*s/" ADMIN_USER, (int)strcspn(qid, "/"), qid);
    return admin;
}

char *cmd_report_admin_address(cmd_report_admin *admin, char *chat, Mesh__Msg *msg)
{
    admin->user = cmd_report_admin_user_of(chat);
    mesh__api_key__init(&admin->key);
    admin->key.user = admin->user.s;
    admin->key.admin = true;
    msg->api_key = &admin->key;
    msg->key = chat;
    return admin->user.s;
}
