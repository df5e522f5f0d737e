/* Limits on how often the members of a group or channel may post. Owners and admins are exempt.
 *
 * Slow mode is a rule of the chat, so every replica enforces it when it applies a message. The channel post rate is a
 * server setting (`store.channel_posts`), which may differ between replicas. The leader therefore enforces the rate
 * before it logs a message. Only stored posts count towards the rate, so rejected requests cannot use it up. */
#ifndef STORE_POST_LIMITS_H
#define STORE_POST_LIMITS_H

#include "store/apply/model/fsm_state.h"

/* Returns false if the user is under slow mode, which the pieces of a stream would escape. */
bool store_post_limits_may_stream(const store_fsm *fsm, const store_chat *chat, const char *user);
/* Returns true if slow mode allows the message now. Otherwise sets `answer` to FAULT_RATE_LIMITED or, for a stream, to
 * FAULT_UNSUPPORTED, after which every SDK sends an ordinary message. */
bool store_post_limits_allow(store_fsm *fsm, const store_chat *chat, const Mesh__Send *send, Mesh__Msg *answer);

/* Records a post that has been appended. */
void store_post_limits_record(store_fsm *fsm, store_chat *chat, const char *user);

/* Returns true if the post must be rejected because its channel has exceeded the limit on posts per second.
 * The type of msg must have the column `posts` (store/apply/message_types.h). now_ms is the leader's wall clock. */
bool store_post_limits_rejects(store_fsm *fsm, const Mesh__Msg *msg, uint64_t now_ms);

#endif
