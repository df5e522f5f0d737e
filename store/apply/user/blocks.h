/* Blocking, message requests, leaving direct chats, and name changes. Requires STORE_GROUP_LEVEL_CONVERSATION.
 *
 * On the chat's shard (store/apply/chat/direct_chat.h), the member's row is authoritative:
 * - A member who blocks the peer of a direct chat, or leaves the chat, is "away". The member's span (period of
 *   membership) ends, as it does on leaving a group. Inboxes, history, unread counts and receipts therefore need no
 *   special handling. A new span starts once the member is back in the chat and does not block the peer. The peer is
 *   not notified and still sees two members. The peer's messages are stored as usual and reach the peer's own devices.
 * - A member who has not answered a message request receives everything, but sends no delivery or read receipts.
 *
 * On the user's shard, the row for each chat has a "standing" that determines which limit the chat counts toward:
 *   asked      another user added this user to it (STORE_USER_ASKED_MAX)
 *   assigned   the backend added this user to it with an API key; it counts toward no limit
 *   answered   the user created it, wrote in it or accepted it (STORE_USER_CHATS_MAX)
 *   left       it counts toward no limit
 *
 * If the user's `requests` setting is on, a chat that another user adds them to is a message request. The exception is
 * when the user has an answered direct chat with that other user.
 *
 * The two shards update each other with notices (store/apply/common/notice.h). A notice carries a counter that only
 * increases, so an outdated notice is ignored. */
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
/* Blocks or unblocks `person`. Returns FAULT_INVALID if the user has already blocked STORE_USER_BLOCKS_MAX other users,
 * including those who were later unblocked. */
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
