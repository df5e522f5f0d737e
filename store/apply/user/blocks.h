/* Blocking, message requests, leaving direct chats, and name changes. Requires STORE_GROUP_LEVEL_CONVERSATION.
 *
 * A message request is a chat that waits for the user to accept it. If the user's `requests` setting is on, every chat
 * that another user adds them to starts as one. The exception is when the user has already created, written in or
 * accepted a direct chat with that other user. store/apply/user/state/block_policy.h adds two rules.
 *
 * Both the chat's shard and the user's shard keep state for these features.
 *
 * The chat's shard (store/apply/chat/direct_chat.h) decides what each member receives, based on the member's row:
 * - A member of a direct chat is "away" after leaving the chat or blocking the peer. The member's span (period of
 *   membership) ends, as it does on leaving a group. Inboxes, history, unread counts and receipts therefore need no
 *   special handling. A new span starts once the member is in the chat and does not block the peer.
 * - The peer of an away member is not notified and still sees two members. The peer's messages are stored as usual and
 *   reach the peer's own devices.
 * - A member who has not accepted a message request receives everything, but sends no delivery or read receipts.
 *
 * The user's shard records a "standing" for each of the user's chats, which selects the limit that applies:
 *   standing   meaning                                              limit
 *   asked      another user added this user to the chat             STORE_USER_ASKED_MAX
 *   assigned   the backend added this user with an API key          none
 *   answered   this user created, wrote in or accepted the chat     STORE_USER_CHATS_MAX
 *   left       this user is no longer in the chat                   none
 *
 * The two shards update each other with notices (store/apply/notice/notice.h). A notice carries a counter that only
 * increases, so an outdated notice is ignored. */
#ifndef STORE_BLOCKS_H
#define STORE_BLOCKS_H

#include "store/apply/encryption/keyring.h"
#include "store/apply/model/fsm_state.h"

/* Call when an entry is appended to the user's inbox. If the entry shows that the user was added to the chat, wrote in
 * it or left it, records that in `position`, the user's row for the chat. The caller saves that row. */
void store_blocks_on_entry(store_fsm *fsm, store_user *user, const Mesh__Entry *entry, Store__UserChatRow *position);
/* Like store_blocks_on_entry, for a channel notice. Call it before the notice is recorded in `position`. */
void store_blocks_on_notice(store_fsm *fsm, store_user *user, const Mesh__Marks *marks, Store__UserChatRow *position);
/* Sets the standing in `position`, after the chat has lost the entry that had set it. The caller saves that row. */
void store_blocks_set_standing(store_fsm *fsm, store_user *user, const char *chat, Store__UserChatRow *position,
                               store_standing standing);
/* Sets *chat to the ID of the direct chat of two users, or to "" if they cannot have one. Returns chat->s. */
char *store_blocks_direct_chat(const char *user, const char *person, mesh_qid *chat);
/* Returns true if the user has written a message in this direct chat. */
bool store_blocks_has_written(const Store__UserChatRow *position);
/* Classifies another user who accesses the user's keys through `chat`, an ID without tenant. The caller is no stranger
 * if the backend assigned that chat, or if the user has answered it or their direct chat. */
store_keyring_caller store_blocks_classify(store_fsm *fsm, store_user *user, const char *caller, const char *chat);
/* Returns true if `marks` reports that the user left a direct chat, but some entries from before that have not reached
 * the inbox yet. The update must then be retried later. An entry that arrives after the user has left is taken as a
 * sign that the user has rejoined. */
bool store_blocks_leave_is_early(store_fsm *fsm, const Mesh__Marks *marks);
/* Sends the user's display name, if there is one, to the chat's shard. */
void store_blocks_send_name(store_fsm *fsm, const store_user *user, const char *chat);
/* Applies a notice that the user has left a direct chat. */
void store_blocks_apply_leave(store_fsm *fsm, const Mesh__Marks *marks);
/* Applies a channel's notice that a post by the subscriber has accepted the message request marks->request. */
void store_blocks_apply_post(store_fsm *fsm, const Mesh__Marks *marks);
/* If the counter of the chat's message request is below the even number `floor`, raises it without changing the
 * request's state, and sends it to the chat. */
void store_blocks_raise_request(store_fsm *fsm, const store_user *user, const char *chat, uint32_t floor);
/* Blocks or unblocks `person`. Returns FAULT_INVALID if the user has already blocked STORE_USER_BLOCKS_MAX other users,
 * including those who were later unblocked. */
mesh_fault store_blocks_set(store_fsm *fsm, store_user *user, const char *person, bool on);
/* Sends the state of the user's block of `person` again, after a shard may have lost a change of it. */
void store_blocks_repeat(store_fsm *fsm, store_user *user, const char *person);
/* Lifts an erased user's block of `person`, if there is one, and conceals its item in the state feed. */
void store_blocks_erase(store_fsm *fsm, store_user *user, const char *person);
/* Records that the user accepts a chat that another user added them to. Errors: FAULT_NOT_FOUND, FAULT_TOO_MANY_CHATS,
 * FAULT_UNAVAILABLE. */
mesh_fault store_blocks_accept_request(store_fsm *fsm, store_user *user, const char *chat);
/* Sets the user's name from a token, unless the user has a profile name. */
void store_blocks_set_token_name(store_fsm *fsm, store_user *user, const char *name);
/* Sets the user's name and notifies all of the user's chats. */
void store_blocks_rename_user(store_fsm *fsm, store_user *user, const char *name);
/* Sets the user's profile name. Does nothing if the user already has that profile name. */
void store_blocks_set_profile_name(store_fsm *fsm, store_user *user, const char *name);
/* Serves the `blocks` request: returns a page of the user's block list, ordered by user ID. */
store_fsm_reader store_blocks_read;

#endif
