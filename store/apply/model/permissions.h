/* store/apply/rules.h: who may do what in a chat. Each action needs a role; owners and admins change which one. */
#ifndef STORE_RULES_H
#define STORE_RULES_H

#include "store/apply/chat.h"

/* The role that the action needs: a member with this role or a higher one may do it. */
Mesh__Role store_rules_role(const store_chat *chat, store_action action);
bool store_rules_may(const store_chat *chat, const store_member *by, store_action action);
/* Owners and admins of a group: they delete messages of others, notify everybody, and change the rules. */
bool store_rules_manages(const store_member *by);
/* All of them, as the client gets them: of a direct chat, only how long it keeps messages. Borrowed from arena. */
Mesh__Rules *store_rules_list(const store_chat *chat, mesh_arena *arena);

#endif
