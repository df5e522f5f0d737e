/* store/apply/model/permissions.h: who may do what in a chat. Each action needs a role; owners and admins change which
 * one. */
#ifndef STORE_PERMISSIONS_H
#define STORE_PERMISSIONS_H

#include "store/apply/model/chat.h"

/* The role that the action needs: a member with this role or a higher one may do it. */
Mesh__Role store_permissions_role(const store_chat *chat, store_action action);
bool store_permissions_may(const store_chat *chat, const store_member *by, store_action action);
/* Owners and admins of a group: they delete messages of others, notify everybody, and change the rules. */
bool store_permissions_manages(const store_member *by);
/* All of them, as the client gets them: of a direct chat, only how long it keeps messages. Borrowed from arena. */
Mesh__Rules *store_permissions_list(const store_chat *chat, mesh_arena *arena);

#endif
