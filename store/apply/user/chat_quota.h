/* Enforces the per-user chat limits, and the daily quotas for new chats and group invitations. */
#ifndef STORE_CHAT_QUOTA_H
#define STORE_CHAT_QUOTA_H

#include "store/apply/model/fsm_state.h"

/* Checks whether `by` may add each of these users to one more chat. A chat counts toward a user's limits only once it
 * has reached the user's inbox. A user ID that belongs to an API key has no limits (store_chat_quota_is_app). Errors:
 * - FAULT_TOO_MANY_CHATS: one of the users is at a limit. fsm->message.quota_fault names the user and the limit. There
 *   are separate limits on chats that a user was added to but has not responded to. Those are not checked if the
 *   request was authenticated with an API key.
 * - FAULT_NO_SUCH_USER: fsm->message.registered_only is set and a user is not registered. quota_fault names that user.
 * - FAULT_RATE_LIMITED: `by` has used up a daily quota (fsm->message.quotas). quota_fault holds the error with the
 *   retry time.
 * - FAULT_ASK_ROOM: a user is on another shard, which the router must query first (router/handler/chat_quota.h).
 *   fsm->message.fault_users lists the users to check.
 * - FAULT_UNAVAILABLE: a row is unreadable; see fsm->error. */
mesh_fault store_chat_quota_check(store_fsm *fsm, const char *by, const char *const *users, size_t n, bool group);
/* The same for a user who joins an open channel by posting or reacting in it. */
mesh_fault store_chat_quota_check_newcomer(store_fsm *fsm, const char *user);

/* Returns true if the message being applied marks this user as belonging to an API key. Such a user has no chat limit,
 * because an application's backend may need a chat with every user of the application. */
bool store_chat_quota_is_app(const store_fsm *fsm, const char *user);

/* Serves the `room_ask` request, which asks whether users on this shard may be added to a chat on another shard. Checks
 * each user's chat limits and, if required, that the user is registered. */
store_fsm_reader store_chat_quota_read;

#endif
