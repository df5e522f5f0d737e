/* Counts the members who have read a chat's last message. Responses carry the count, so that routers can show it to
 * users who have the chat open. */
#ifndef STORE_READ_COUNT_H
#define STORE_READ_COUNT_H

#include "store/apply/model/chat.h"

/* Returns how many members have read the chat's last message. The result is allocated in arena. Returns NULL if the
 * chat has no message yet. */
Mesh__ReadBy *store_read_count(store_chat *chat, mesh_arena *arena);

#endif
