/* Group avatars. The entry that set the avatar references the file, and any user who may see the entry may download the
 * file. The entry of the current avatar is therefore kept, even past the chat's retention period
 * (store/apply/chat/message_retention.h).
 *
 * A user who may delete messages may also delete an avatar's entry for everyone, which removes the entry's file
 * reference. Deleting the current avatar's entry leaves the group without an avatar. */
#ifndef STORE_GROUP_AVATAR_H
#define STORE_GROUP_AVATAR_H

#include "store/apply/model/fsm_state.h"

/* Returns true if the entry set an avatar, even if the entry has since been deleted. */
bool store_group_avatar_is_entry(const Mesh__Entry *entry);
/* Returns true if the entry seq has expired but is still stored because it set the current avatar. */
bool store_group_avatar_is_retained(const store_chat *chat, uint64_t seq);
/* Sets the group's avatar. seq identifies the chat entry that sets it, or is 0 to remove the avatar. ref identifies the
 * image file, and is copied. The caller saves the chat. */
void store_group_avatar_set(store_fsm *fsm, store_chat *chat, uint64_t seq, const char *ref);
/* Call when the message with this seq is deleted. `by` is the entry that announces the deletion, and is not stored yet.
 * If the message set the current avatar, removes the avatar and notifies the members. */
void store_group_avatar_deleted(store_fsm *fsm, store_chat *chat, uint64_t seq, const Mesh__Entry *by);

#endif
