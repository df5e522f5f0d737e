/* Blocking, message requests, leaving direct chats, and name changes. Requires STORE_GROUP_LEVEL_CONVERSATION.
 *
 * On the chat's shard (store/apply/chat/direct_chat.h), the member's row is authoritative:
 * - A member who blocks the peer of a direct chat, or leaves it, is "away". The member's span ends. A new span starts
 *   once the member has unblocked the peer and rejoined the chat, as applicable. Inboxes, history, unread counts and
 *   receipts therefore need no special handling. The peer is not notified and still sees two members. The peer's
 *   messages are stored as usual and reach the peer's own devices.
 * - A member who has not answered a message request receives everything, but sends no delivery or read receipts.
 *
 * On the user's shard, the row for each chat has a "standing" that determines which limit the chat counts toward:
 *   asked      another user added this user to it (STORE_USER_ASKED_MAX)
 *   assigned   the backend added this user to it with an API key; it counts toward no limit
 *   answered   the user created it, wrote in it or accepted it (STORE_USER_CHATS_MAX)
 *   left       it counts toward no limit
 *
 * With the `requests` setting on, a new chat is a message request unless the user has an answered direct chat with its
 * sender.
 *
 * The two shards update each other with notices (store/apply/common/notice.h), whose counters only increase. */
#ifndef STORE_BLOCKS_H
#define STORE_BLOCKS_H

#include "store/apply/model/fsm_state.h"

/* Call when an entry is appended to the user's inbox. Updates `position`, the user's row for the chat, which records
 * whether the chat is unanswered, answered or left. The caller saves that row. */
void store_blocks_on_entry(store_fsm *fsm, store_user *user, const Mesh__Entry *entry, Store__UserChatRow *position);
/* Like store_blocks_on_entry, for a channel notice. Call it before the notice is recorded in `position`. */
void store_blocks_on_notice(store_fsm *fsm, store_user *user, const char *chat, const Mesh__ChannelNotice *notice,
                            Store__UserChatRow *position);
/* Sets *chat to the ID of the direct chat of two users, or to "" if they cannot have one. Returns chat->s. */
char *store_blocks_direct_chat(const char *user, const char *person, mesh_qid *chat);
/* Returns true if the user has written a message in this direct chat. */
bool store_blocks_has_written(const Store__UserChatRow *position);
/* Returns true if the notice reports that the user left a direct chat, but earlier entries of that chat have not
 * reached the inbox yet. Such a notice must be retried later. Otherwise those entries would look as if the user had
 * rejoined. */
bool store_blocks_leave_is_early(store_fsm *fsm, const Mesh__Marks *marks);
/* Applies a notice that the user has left a direct chat. */
void store_blocks_apply_leave(store_fsm *fsm, store_user *user, const Mesh__Marks *marks);
/* Blocks or unblocks `person`. Returns FAULT_INVALID beyond STORE_USER_BLOCKS_MAX. */
mesh_fault store_blocks_set(store_fsm *fsm, store_user *user, const char *person, bool on);
/* Accepts a message request. Errors: FAULT_NOT_FOUND, FAULT_TOO_MANY_CHATS, FAULT_UNAVAILABLE. */
mesh_fault store_blocks_accept_request(store_fsm *fsm, store_user *user, const char *chat);
/* Sets the user's name from a token, unless the user has a profile name. */
void store_blocks_set_token_name(store_fsm *fsm, store_user *user, const char *name);
/* Sets the user's name and notifies all of the user's chats. */
void store_blocks_rename_user(store_fsm *fsm, store_user *user, const char *name);
/* Sets the user's profile name. Does nothing if the user already has that profile name. */
void store_blocks_set_profile_name(store_fsm *fsm, store_user *user, const char *name);
/* Serves blocks: returns a page of the users that the user blocks, in ID order. */
store_fsm_reader store_blocks_read;

#endif
