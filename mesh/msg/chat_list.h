/* Keeps a chat list within the size limits of one message. A store applies it to the chats of its shard. A router
 * applies it to the list that it merges from several shards. */
#ifndef MESH_CHAT_LIST_H
#define MESH_CHAT_LIST_H

#include "mesh/wire.h"

#define MESH_CHAT_LIST_MAX 200u /* chats in one list, including those in `elsewhere` */

/* Shortens the list in place so that mesh_wire_unpack accepts it. Once the list exceeds its byte or element budget, the
 * last entry of each remaining chat is reduced to a preview: the start of its body, without users, attachments,
 * mentions or reactions. A summary that is still too large is marked unavailable. Returns the number of summaries
 * marked unavailable. */
size_t mesh_chat_list_fit(Mesh__ChatList *list);

/* Initializes s as the summary of a chat whose details are not available. Borrows chat. */
void mesh_chat_list_set_unavailable(Mesh__Summary *s, char *chat, uint64_t inbox_seq);

#endif
