/* The clean-up after a ban (`user.ban` with `delete_messages`). Needs STORE_GROUP_LEVEL_V1_5.
 *
 * The user's shard divides the user's chats into lanes by their slots. Each lane is a chain
 * (store/apply/common/chain.h) that visits one chat at a time. The chat (store/apply/chat/erase_chat.c) deletes the
 * user's messages and reactions, and unlists itself if only the user runs it. Its report is the lane's next step. The
 * steps carry all of the state, so several clean-ups of one user can overlap, and lifting the ban stops none.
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

/* Returns the time up to which the request deletes, if it is in the current log entry. */
uint64_t store_ban_cleanup_until(const store_fsm *fsm, const Mesh__UserBan *request);
/* Starts a clean-up on the user's shard. */
void store_ban_cleanup_start(store_fsm *fsm, const store_user *user, const Mesh__UserBan *request);
/* Applies a chat's report on the user's shard. */
void store_ban_cleanup_step(store_fsm *fsm, const Mesh__Marks *marks);

#endif
