/* Enforces the per-user chat limits, and the daily quotas for new chats and group invitations. */
#ifndef STORE_CHAT_QUOTA_H
#define STORE_CHAT_QUOTA_H

#include "store/apply/model/fsm_state.h"

/* Checks whether `by` may add each of these users to one more chat. Chats that have not reached a user's inbox yet are
 * not counted, and users of API keys have no limit (Begin.apps). Errors:
 * - FAULT_TOO_MANY_CHATS: one of the users is at the limit. fsm->quota_fault names the user and the limit. The limits
 *   on unanswered chats do not apply to a request with an API key.
 * - FAULT_NO_SUCH_USER: fsm->registered_only is set and a user is not registered. fsm->quota_fault names that user.
 * - FAULT_RATE_LIMITED: `by` has used up a daily quota (fsm->quotas). fsm->quota_fault holds the error with the retry
 *   time.
 * - FAULT_ASK_ROOM: a user is on another shard, which the router must query first (router/handler/chat_quota.h).
 *   fsm->fault_users lists the users to check.
 * - FAULT_UNAVAILABLE: a row is unreadable; see fsm->error. */
mesh_fault store_chat_quota_check(store_fsm *fsm, const char *by, const char *const *users, size_t n, bool group);

/* Returns true if the message being applied marks this user as belonging to an API key. Such a user has no chat limit,
 * because an application's backend may need a chat with every user of the application. */
bool store_chat_quota_is_app(const store_fsm *fsm, const char *user);

/* Serves room_ask: checks the chat limits and registration of users on this shard, on behalf of a chat on another
 * shard. */
store_fsm_reader store_chat_quota_read;

#endif
