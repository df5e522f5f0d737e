/* Notifies a user's devices when that user votes in a channel's poll, or removes a vote.
 *
 * A reaction in a channel creates no entry, and the live counts are the same for all viewers. The channel therefore
 * sends a notice to the voter's shard, which lists the poll in the state feed (ChatState.voted_seqs). The voter's
 * devices then fetch the poll again. A duplicate notice causes only one more such request. Other reactions send no
 * notice, because they are far more frequent, and a device need not know the old one to choose another. */
#ifndef STORE_VOTES_H
#define STORE_VOTES_H

#include "store/apply/model/fsm_state.h"
#include "store/apply/user/state/state_feed.h"

/* Maximum number of votes that the state feed lists per user and channel. Danger: this value affects how log entries
 * are applied. To change it, follow rule 6 in proto/README.md. */
#define STORE_VOTES_LISTED 10

/* Returns true if a change to the reactions of this message needs store_votes_notify. */
bool store_votes_need_notice(const store_fsm *fsm, const store_chat *chat, const Mesh__Entry *message);
/* Runs on the channel's shard. The caller must have checked store_notice_budget_spent. */
void store_votes_notify(store_fsm *fsm, char *chat, char *user, uint64_t seq);
/* Runs on the user's shard. Adds marks->voted_seq, if it is set, to the chat's item in the state feed. */
void store_votes_apply(store_fsm *fsm, const Mesh__Marks *marks, store_state_item *item);

#endif
