/* Permissions of a session. A user's token grants all user permissions unless one of its claims restricts them. An API
 * key grants the permissions that it was created with. edge/auth/request_types.h lists the permission that each request
 * type needs. */
#ifndef EDGE_PERMISSIONS_H
#define EDGE_PERMISSIONS_H

#include <stdbool.h>

#include "mesh/base/buf.h"

typedef enum edge_right {
    EDGE_RIGHT_NONE = 0,
    EDGE_RIGHT_READ = 1 << 0,   /* read chats, history and members */
    EDGE_RIGHT_SEND = 1 << 1,   /* send and change messages */
    EDGE_RIGHT_MANAGE = 1 << 2, /* change chats, members and the public profile; delete history and keys */
    /* change private state (receipts, drafts, settings); for API keys, `manage` includes this permission */
    EDGE_RIGHT_OWN = 1 << 3,
    EDGE_RIGHT_IMPORT = 1 << 5, /* API keys only: import messages with their original timestamps */
    EDGE_RIGHT_AS = 1 << 4,     /* API keys only: act as any user of the tenant */
    EDGE_RIGHT_USERS = 1 << 6,  /* API keys only: create users and revoke their tokens */
    EDGE_RIGHT_EXPORT = 1 << 7, /* API keys only: export a user's data */
    EDGE_RIGHT_ERASE = 1 << 8,  /* API keys only: erase a user's data */
    EDGE_RIGHT_ADMIN = 1 << 10, /* API keys only: act on every chat of the tenant without being a member */
    EDGE_RIGHT_ACCOUNT = 1 << 9 /* change the password, log out, delete the account; part of `users` for API keys */
} edge_right;

/* Combined permissions for request types that need `admin` together with `read` or `manage`. An API key that has only
 * `admin` can neither read messages nor change anything. */
#define EDGE_RIGHT_ADMIN_READ ((edge_right)(EDGE_RIGHT_ADMIN | EDGE_RIGHT_READ))
#define EDGE_RIGHT_ADMIN_MANAGE ((edge_right)(EDGE_RIGHT_ADMIN | EDGE_RIGHT_MANAGE))

#define EDGE_PERMISSIONS_ALL "read,send,manage,import,as,users,export,erase,admin"
#define EDGE_RIGHTS_USER (EDGE_RIGHT_READ | EDGE_RIGHT_SEND | EDGE_RIGHT_MANAGE | EDGE_RIGHT_OWN | EDGE_RIGHT_ACCOUNT)
#define EDGE_RIGHTS_READ_ONLY (EDGE_RIGHT_READ | EDGE_RIGHT_OWN)

/* Returns the permission's name in API keys and errors. OWN is reported as "manage", and ACCOUNT as "users". */
const char *edge_permissions_name(edge_right right);

/* Parses a list such as "read,send" into bits. Returns false if the list is empty or has an unknown name. */
bool edge_permissions_parse(const char *words, unsigned *rights);
void edge_permissions_print(unsigned rights, mesh_buf *out);

#endif
