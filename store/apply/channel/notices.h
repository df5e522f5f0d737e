/* Tells a channel's subscribers about new posts and membership changes. Runs on the channel's shard.
 *
 * A subscriber gets one notice for new posts, and no other until the subscriber's next `read`. The cost of notices
 * therefore depends on the number of reads, not on posts times subscribers. docs/internals/channel-notices.md describes
 * the design.
 *
 * Before a request calls these functions, it must fail with FAULT_BUSY if store_notice_budget_spent is true. The
 * functions read and rewrite subscriber rows, so the caller must not save an older copy of such a row afterwards. They
 * set fsm->error if a row is unreadable. */
#ifndef STORE_NOTICES_H
#define STORE_NOTICES_H

#include "store/apply/model/fsm_state.h"

/* Call after saving the row of a new subscriber. `own` is true if the user joined on their own request. */
void store_notices_joined(store_fsm *fsm, const store_chat *chat, const char *user, bool own);

/* Call before deleting a subscriber's row. `role` is the user's role afterwards: ROLE_NONE if the user is no longer in
 * the chat, or the role of the member that the subscriber becomes. */
void store_notices_leaving(store_fsm *fsm, const store_chat *chat, const char *user, Mesh__Role role);

/* Call after appending a post to a channel. `replied_to` is the author of the post that it replies to, or NULL. */
void store_notices_posted(store_fsm *fsm, const store_chat *chat, const Mesh__Entry *post, const char *replied_to);

#endif
