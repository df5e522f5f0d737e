/* A channel's announcements: its newest posts that mention all subscribers.
 *
 * The channel keeps the list in its notice queue's row. Every notice carries the part that its recipient has not read,
 * and the subscriber's shard keeps the list of the newest notice (store/apply/user/unread/mentions.h). Duplicate and
 * late notices thus cannot restore a mention that an edit or a deletion has removed. Needs feature level 12.
 *
 * The list has 20 posts, and the subscriber's shard keeps it apart from the user's other mentions. An edit or a
 * deletion removes the post from the list and starts a round. A conversion to a channel empties the list, which bounds
 * the size of its 1,000 notices. */
#ifndef STORE_ANNOUNCEMENTS_H
#define STORE_ANNOUNCEMENTS_H

#include "store/apply/common/announcement_list.h"

/* Appends the post, and drops the oldest one from a full list. */
void store_announcements_add(mesh_arena *arena, ProtobufCBinaryData *list, const Mesh__Entry *post);
/* Returns false if the post is not in the list. */
bool store_announcements_remove(mesh_arena *arena, ProtobufCBinaryData *list, uint64_t seq);

#endif
