/* A chat's index of deleted messages (table 'U'). The index is used to count how many messages after a read position
 * are deleted.
 *
 * A message is identified by its `count`, which is its position among the chat's messages. The chat has one tree for
 * the messages that were deleted for everyone. Each user has another tree for the remaining messages that this user
 * deleted with `for_me`. A tree has three levels of sums, which count the deletions in ranges of 1, 256 and 65,536
 * messages. An update or a query therefore touches at most three of its rows. A row is stored only if it covers at
 * least one deletion.
 *
 * Deletions are indexed only from the feature level STORE_GROUP_LEVEL_OPERATIONS on. Errors are reported in
 * fsm->error. */
#ifndef STORE_DELETED_INDEX_H
#define STORE_DELETED_INDEX_H

#include "store/apply/model/fsm_state.h"

/* Adds a deleted message to the index. `deletion` is the new entry that deletes it. Set `hidden` if some user may
 * already have deleted the message with `for_me`. In that case, a deletion for everyone also removes the message from
 * the per-user trees, and sets deletion->ref_hidden if any of them had it. */
void store_deleted_index_add(store_fsm *fsm, const store_chat *chat, Mesh__Entry *deletion, bool hidden);
/* Call for each entry that expires. If it is a deletion, removes its message from the index. */
void store_deleted_index_expire(store_fsm *fsm, const store_chat *chat, const Mesh__Entry *entry);

/* Returns how many messages after the first `count` are deleted for everyone or for the user. */
uint64_t store_deleted_index_after(store_fsm *fsm, mesh_arena *arena, const store_chat *chat, const char *user,
                                   uint64_t count);
/* Adds a recount (the number of deleted messages after the read position) to the notice `marks`. The notice must carry
 * a read position, and be addressed to a current member or a subscriber. Does nothing if no message after that position
 * is deleted. */
void store_deleted_index_attach(store_fsm *fsm, const store_chat *chat, Mesh__Marks *marks);
/* Sets the read position in the notice `marks` so that all of the chat's expired messages count as read. */
void store_deleted_index_skip_expired(const store_chat *chat, Mesh__Marks *marks);
/* Like store_deleted_index_attach, but first moves the read position past any unread messages that have expired. */
void store_deleted_index_attach_removed(store_fsm *fsm, const store_chat *chat, Mesh__Marks *marks);

#endif
