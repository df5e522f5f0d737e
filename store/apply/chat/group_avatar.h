/* store/apply/chat/group_avatar.h: the picture of a group. The entry that set it names the file, and whoever may see
 * the entry may fetch the file. So that entry stays as long as the picture does, also when it is older than the chat's
 * entries may be (store/apply/chat/message_retention.h).
 *
 * Who may delete a message may delete such an entry, too, for everyone: the file is taken out of it. If it was the
 * group's picture, the group has none then. */
#ifndef STORE_GROUP_AVATAR_H
#define STORE_GROUP_AVATAR_H

#include "store/apply/model/fsm_state.h"

bool store_group_avatar_is(const Mesh__Entry *entry); /* Has it set a picture? Also when that was deleted. */
/* Is this the entry of the group's picture, and all around it is deleted because of its age? */
bool store_group_avatar_stays(const store_chat *chat, uint64_t seq);
/* The group has another picture; seq 0: none. Copies ref. The caller saves the chat. */
void store_group_avatar_set(store_fsm *fsm, store_chat *chat, uint64_t seq, const char *ref);
/* Message seq is deleted, by this entry, which is not stored yet. If it was the picture, the members learn that there
 * is none. */
void store_group_avatar_deleted(store_fsm *fsm, store_chat *chat, uint64_t seq, const Mesh__Entry *by);

#endif
