/* Role-based permissions in a chat. Each action requires a minimum role, which owners and admins can change. */
#ifndef STORE_PERMISSIONS_H
#define STORE_PERMISSIONS_H

#include "store/apply/model/chat.h"

/* Returns the minimum role required for the action. */
Mesh__Role store_permissions_role(const store_chat *chat, store_action action);
bool store_permissions_may(const store_chat *chat, const store_member *by, store_action action);
/* Returns true for the owner and admins of a group, who may delete others' messages, mention everyone and change the
 * rules. */
bool store_permissions_manages(const store_member *by);
bool store_permissions_may_mention_all(const store_chat *chat, const store_member *by);

typedef enum store_access { STORE_ACCESS_JOIN, STORE_ACCESS_READ } store_access;
/* Returns true if the rule `join` or `read` admits a user who is not in the chat. Always false for a guest. */
bool store_permissions_admits_outsider(const store_chat *chat, store_access access, bool guest);

/* Returns the chat's rules as sent to clients, allocated in arena. A direct chat has only a retention period. */
Mesh__Rules *store_permissions_list(const store_chat *chat, mesh_arena *arena);

#endif
