/* store/apply/chat/read_count.h: how many have read the last message of a chat. Goes along with answers, so that
 * routers can show it to those who have the chat open. */
#ifndef STORE_READ_COUNT_H
#define STORE_READ_COUNT_H

#include "store/apply/model/chat.h"

/* Borrows from arena. NULL: nobody has written yet, or the group is above MESH_HINT_SOCKET_MEMBERS_MAX. */
Mesh__ReadBy *store_read_count(const store_chat *chat, mesh_arena *arena);

#endif
