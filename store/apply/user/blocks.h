/* store/apply/user/blocks.h: what people want of each other: whom they block, which strangers they answer, which direct
 * chats they leave, and how they are called.
 *
 * At the chat's store (direct_chat.c) the member's row has the truth:
 *   Who blocks the other of a direct chat, or has left it, is away: the member's span ends, and begins again when both
 *     are over. So inboxes, history, unread counts and marks need to know nothing of it. The other is not told, and
 *     still sees two members. What the other writes is stored as always, and reaches the other's own devices.
 *   Who has not answered a stranger's request gets everything, and the others do not see what was got and read.
 *
 * At the user's store (blocks.c) the row of each chat has a standing, by which the chat counts:
 *   asked      others have put the user into it (STORE_USER_ASKED_MAX)
 *   answered   the user has made it, written in it or accepted it (STORE_USER_CHATS_MAX)
 *   left       it does not count
 * A stranger is somebody with whom the user has no direct chat that was answered. Whoever switches on the setting
 * `requests` gets the chats that strangers begin as requests.
 *
 * News go from one store to the other as marks (store/apply/common/notice.h), with numbers that only rise.
 * All of it begins with STORE_GROUP_LEVEL_CONVERSATION. */
#ifndef STORE_BLOCKS_H
#define STORE_BLOCKS_H

#include "store/apply/model/fsm_state.h"

/* An entry comes into the user's inbox. Changes position, which the caller saves. */
void store_people_entry(store_fsm *fsm, store_user *user, const Mesh__Entry *entry, Store__UserChatRow *position);
/* Has the user written a message in this direct chat? */
bool store_people_wrote(const Store__UserChatRow *position);
/* Do the marks say that the user has left a direct chat, of which the inbox lacks entries of before? Whose store takes
 * them now would take those entries for a return. */
bool store_people_left_early(store_fsm *fsm, const Mesh__Marks *marks);
/* Marks of a direct chat that the user has left. */
void store_people_take_left(store_fsm *fsm, store_user *user, const Mesh__Marks *marks);
mesh_fault store_people_block(store_fsm *fsm, store_user *user, const char *person, bool on);
mesh_fault store_people_accept(store_fsm *fsm, store_user *user, const char *chat);
/* Tokens may name a user until a profile does. */
void store_people_lend_name(store_fsm *fsm, store_user *user, const char *name);
void store_people_rename(store_fsm *fsm, store_user *user, const char *name);
/* The same, if the user does not have this name of their own already. */
void store_people_call(store_fsm *fsm, store_user *user, const char *name);
/* Answer `blocks`: a page of those whom the user blocks, by id. */
store_fsm_reader store_people_read;

#endif
