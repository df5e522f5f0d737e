/* Enforces the per-user chat limits, and the daily quotas for new chats and group invitations. */
#ifndef STORE_CHAT_QUOTA_H
#define STORE_CHAT_QUOTA_H

#include "store/apply/model/fsm_state.h"

/* May each of these users have one more chat, into which `by` puts them? FAULT_TOO_MANY_CHATS: one of them may not.
 * FAULT_NO_SUCH_USER: one of them never came (fsm->known), whom fsm->strangers names, for the answer.
 * FAULT_RATE_LIMITED: `by` may not do this any more today (fsm->begin); fsm->over says until when, for the answer.
 * FAULT_UNAVAILABLE: rows did not read back, see fsm->error. FAULT_ASK_ROOM: somebody is of another shard, and the
 * router shall ask there first (router/chat_quota.h); fsm->strangers names those who come, for the answer. Chats that
 * are still on their way into an inbox are not counted. Users of API keys have any number of chats (Begin.apps). */
mesh_fault store_fsm_room(store_fsm *fsm, const char *by, const char *const *users, size_t n, bool group);

/* Does the log entry say that this is a user of an API key? An app's backend writes to all of its people. */
bool store_fsm_is_app(const store_fsm *fsm, const char *user);

/* Answer room_ask: the same of users of this shard, for the store of a chat in another one. */
store_fsm_reader store_fsm_room_read;

#endif
