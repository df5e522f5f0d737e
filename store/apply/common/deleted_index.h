/* A chat's index of deleted messages (table 'U'). The index is used to count how many messages after a read position
 * are deleted.
 *
 * A message is identified by its `count`, which is its position among the chat's messages. The chat has one tree for
 * the messages that were deleted for everyone, and one per user for the other messages that this user deleted with
 * `for_me`. A tree has three levels of sums, so an update or a query touches at most three of its rows. A row is stored
 * only if it covers at least one deletion.
 *
 * Only deletions from STORE_GROUP_LEVEL_OPERATIONS on are indexed. Errors are reported in fsm->error. */
#ifndef STORE_DELETED_INDEX_H
#define STORE_DELETED_INDEX_H

#include "store/apply/model/fsm_state.h"

/* Adds to the index the message that the new entry `deletion` deletes. Set `hidden` if some user may already have
 * deleted that message with `for_me`. A deletion for everyone then also removes the message from the per-user trees,
 * and sets deletion->ref_hidden to whether any of those trees had it. */
void store_deleted_index_add(store_fsm *fsm, const store_chat *chat, Mesh__Entry *deletion, bool hidden);
/* Call for each entry that expires. If it is a deletion, removes its message from the index. */
void store_deleted_index_expire(store_fsm *fsm, const store_chat *chat, const Mesh__Entry *entry);

/* Returns how many messages after the first `count` are deleted for everyone or for the user. */
uint64_t store_deleted_index_after(store_fsm *fsm, mesh_arena *arena, const store_chat *chat, const char *user,
                                   uint64_t count);
/* Adds a recount (the number of deleted messages after the read position) to `marks`, a notice that carries a read
 * position to a current member or a subscriber. Does nothing if no message after that position is deleted. */
void store_deleted_index_attach(store_fsm *fsm, const store_chat *chat, Mesh__Marks *marks);
/* Sets the read position in the notice `marks` so that all of the chat's expired messages count as read. */
void store_deleted_index_skip_expired(const store_chat *chat, Mesh__Marks *marks);
/* Like store_deleted_index_attach, but first moves the read position past any unread messages that have expired. */
void store_deleted_index_attach_removed(store_fsm *fsm, const store_chat *chat, Mesh__Marks *marks);

#endif
