/* The clean-up after a ban (`user.ban` with `delete_messages`). Needs STORE_GROUP_LEVEL_V1_5.
 *
 * The user's shard divides the user's chats into lanes by their slots. Each lane is a chain
 * (store/apply/common/chain.h) that visits one chat at a time. The chat (store/apply/chat/erase_chat.c) deletes the
 * user's messages and reactions, and unlists itself if only the user runs it. Its report is the lane's next step.
 * Lifting the ban does not stop a clean-up.
 *
 * From level 16 on, a lane has one running and one waiting clean-up, and a row (table ':') while it runs. Further
 * requests are merged into the waiting one, because the running one has already passed some chats. The recovery of a
 * chat's shard can lose a report, so a request does not wait for a lane that has stalled. Below that level, any number
 * of clean-ups can overlap.
 *
 * The entries of removed reactions keep their text, because a device that was offline must apply both the addition and
 * the removal. From level 16 on, `history` omits it (store/apply/chat/messages/cleaned_reactions.h).
 *
 * A step can be late by any time. It therefore deletes only what was written up to BanCleanup.until_ms.
 *
 * These remain: votes, reactions to messages in cold storage, and a channel's reactions before its last
 * STORE_BAN_CLEANUP_POSTS entries. A channel has no entries for reactions, and so no index of them by user. */
#ifndef STORE_BAN_CLEANUP_H
#define STORE_BAN_CLEANUP_H

#include "store/apply/model/fsm_state.h"

/* Danger: these values affect how log entries are applied. To change one, follow rule 6 in proto/README.md. */
#define STORE_BAN_CLEANUP_LANES 16
#define STORE_BAN_CLEANUP_POSTS 200
#define STORE_BAN_CLEANUP_STALL_MS (5 * 60 * 1000) /* a lane has stalled if it has waited this long for one chat */

/* Returns the time up to which the request deletes, if it is in the current log entry. */
uint64_t store_ban_cleanup_until(const store_fsm *fsm, const Mesh__UserBan *request);
/* Starts or queues a clean-up on the user's shard. */
void store_ban_cleanup_start(store_fsm *fsm, const store_user *user, const Mesh__UserBan *request);
/* Applies a chat's report on the user's shard. */
void store_ban_cleanup_step(store_fsm *fsm, const Mesh__Marks *marks);

#endif
