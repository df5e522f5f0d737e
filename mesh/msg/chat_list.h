/* Keeps a chat list within the size limits of one message. A store applies it to the chats of its shard. A router
 * applies it to the list that it merges from several shards. */
#ifndef MESH_CHAT_LIST_H
#define MESH_CHAT_LIST_H

#include "mesh/wire/wire.h"

/* maximum chats in one list, including those still to be fetched from other shards */
#define MESH_CHAT_LIST_MAX 200u
/* Beyond this size of a list, last entries are truncated. */
#define MESH_CHAT_LIST_BYTES (256u * 1024)
/* Maximum tags that a user can give one chat. Danger: stores use this limit when they apply Raft log entries, so
 * replicas with different values would diverge. */
#define MESH_CHAT_TAGS_MAX 10

/* Shortens the list in place so that it is within the limits of mesh_wire_unpack. Returns the number of chat
 * summaries that it marked unavailable.
 *
 * Once the list exceeds its size budget, the last message of each remaining chat is reduced to a preview. A preview
 * has only the start of the body, and no users, attachments, mentions or reactions. A summary that is still too
 * large is marked unavailable. */
size_t mesh_chat_list_fit(Mesh__ChatList *list);

/* Truncates a chat's last entry as mesh_chat_list_fit does. */
void mesh_chat_list_cut(Mesh__Entry *last);

/* Initializes s as the summary of a chat whose details are not available. Borrows chat. */
void mesh_chat_list_set_unavailable(Mesh__Summary *s, char *chat, uint64_t inbox_seq);

#endif
