/* Permissions of a session. A user's token grants all user permissions unless one of its claims restricts them. An API
 * key grants the permissions that it was created with. edge/auth/request_types.h lists the one that each request needs.
 */
#ifndef EDGE_PERMISSIONS_H
#define EDGE_PERMISSIONS_H

#include <stdbool.h>

#include "mesh/buf.h"

typedef enum edge_right {
    EDGE_RIGHT_NONE = 0,
    EDGE_RIGHT_READ = 1 << 0,   /* look up: chats, history, members */
    EDGE_RIGHT_SEND = 1 << 1,   /* write messages, and change them */
    EDGE_RIGHT_MANAGE = 1 << 2, /* chats, their members and rules; what others see of a user */
    EDGE_RIGHT_OWN = 1 << 3,    /* what is only about the user: marks, drafts, settings. Of keys, a part of manage */
    EDGE_RIGHT_IMPORT = 1 << 5, /* only of keys: messages of an older system, with their own time */
    EDGE_RIGHT_AS = 1 << 4,     /* only of keys: act for any user of the tenant, not only as the app */
    EDGE_RIGHT_USERS = 1 << 6,  /* only of keys: make people known, and void their tokens */
    EDGE_RIGHT_EXPORT = 1 << 7, /* only of keys: read all that somebody has written */
    EDGE_RIGHT_ERASE = 1 << 8,  /* only of keys: delete it */
    EDGE_RIGHT_ACCOUNT = 1 << 9 /* what voids tokens: a new password, log out. Of keys, a part of users */
} edge_right;

#define EDGE_PERMISSIONS_ALL "read,send,manage,import,as,users,export,erase"
#define EDGE_RIGHTS_USER (EDGE_RIGHT_READ | EDGE_RIGHT_SEND | EDGE_RIGHT_MANAGE | EDGE_RIGHT_OWN | EDGE_RIGHT_ACCOUNT)
#define EDGE_RIGHTS_READ_ONLY (EDGE_RIGHT_READ | EDGE_RIGHT_OWN)

/* The word for the right in keys and errors; of OWN that of MANAGE, of ACCOUNT that of USERS. */
const char *edge_api_right_name(edge_right right);

/* "read,send" as bits. False: a word is not known, or there is none. */
bool edge_permissions_parse(const char *words, unsigned *rights);
void edge_permissions_print(unsigned rights, mesh_buf *out);

#endif
