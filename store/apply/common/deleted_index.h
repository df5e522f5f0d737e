/* A chat's index of deleted messages (table 'U'). The index is used to count how many messages after a read position
 * are deleted.
 *
 * A message is identified by its `count`, which is its position among the chat's messages. The index consists of trees
 * of counters. The three levels of a tree count the deletions in ranges of 1, 256 and 65,536 messages. An update or a
 * query therefore touches at most three rows per tree. A row is stored only if it covers at least one deletion.
 *
 * One tree counts the messages that were deleted for everyone. Each user also has a tree for the messages that this
 * user deleted with `for_me`. A message that is in the first tree is not in any user's tree.
 *
 * Deletions are indexed only from the feature level STORE_GROUP_LEVEL_OPERATIONS on. Errors are reported in
 * fsm->error. */
#ifndef STORE_DELETED_INDEX_H
#define STORE_DELETED_INDEX_H

#include "store/apply/model/fsm_state.h"

/* Adds a deleted message to the index. `deletion` is the new chat entry that deletes it. Set `hidden` if some member
 * may already have deleted the message with `for_me`. A deletion for everyone then replaces those `for_me` deletions,
 * so that the message is not counted twice. If it replaces any, deletion->ref_hidden is set. */
void store_deleted_index_add(store_fsm *fsm, const store_chat *chat, Mesh__Entry *deletion, bool hidden);
/* Call for each entry that expires. If it is a deletion, removes its message from the index. */
void store_deleted_index_expire(store_fsm *fsm, const store_chat *chat, const Mesh__Entry *entry);

/* Returns true if the row with this number has one counter per message. *first_p is the `count` of its first one. */
bool store_deleted_index_is_leaf(uint64_t number, uint64_t *first_p);
/* Returns the number of messages after position `count` that were deleted for everyone or only for `user`. */
uint64_t store_deleted_index_after(store_fsm *fsm, mesh_arena *arena, const store_chat *chat, const char *user,
                                   uint64_t count);
/* Sets the recount_* fields of `marks`, which tell the recipient's shard how many of the recipient's unread messages
 * are deleted. Does nothing if there are none. marks->to must be a current member or a subscriber, and
 * marks->read_count must be that user's read position. */
void store_deleted_index_attach(store_fsm *fsm, const store_chat *chat, Mesh__Marks *marks);
/* Sets marks->read_seq and marks->read_count so that all of the chat's expired messages count as read. */
void store_deleted_index_skip_expired(const store_chat *chat, Mesh__Marks *marks);
/* Fills in `marks` so that the recipient's unread count excludes both expired and deleted messages. Advances the
 * recipient's read position in `marks` past the expired messages, then calls store_deleted_index_attach. */
void store_deleted_index_attach_removed(store_fsm *fsm, const store_chat *chat, Mesh__Marks *marks);

#endif
