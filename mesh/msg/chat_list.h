/* Keeps a chat list within the limits of one message. A store applies it to the chats of its
 * shard, and a router to the list that it joins from several shards. */
#ifndef MESH_CHAT_LIST_H
#define MESH_CHAT_LIST_H

#include "mesh/wire.h"

#define MESH_CHAT_LIST_MAX 200u /* chats in one list, including those in `elsewhere` */

/* Shortens the list in place so that mesh_wire_unpack accepts it. Starting with the summary that exceeds the page's
 * byte or element budget, each last entry becomes a preview: the start of its body, without users, attachments,
 * mentions or reactions. A summary that is still too large is marked unavailable. Returns the number of those. */
size_t mesh_chat_list_fit(Mesh__ChatList *list);

/* Initializes s as the summary of a chat whose details are not available. Borrows chat. */
void mesh_chat_list_set_unavailable(Mesh__Summary *s, char *chat, uint64_t inbox_seq);

#endif
