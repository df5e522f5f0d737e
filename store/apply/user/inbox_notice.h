/* Applies channel notices on the subscriber's shard. A subscriber's inbox does not receive the channel's posts. Instead
 * it receives notices, which report new posts, a mention, or a change to the subscription or the channel's details.
 * store/apply/channel/notices.h sends them, and store/apply/user/apply_inbox.c appends them to the inbox.
 *
 * Notices arrive at least once and in any order. Each carries the channel's latest seq and the version of its
 * subscriber list (roster_version). To detect duplicate and late notices, the user's row for the channel records the
 * highest values so far. The functions below take that row as `position`. A notice never changes position->last_seq, so
 * it does not affect the order of chat entries.
 *
 * The inbox accepts a notice in two cases:
 * - The notice is newer than all accepted notices. The inbox compares the roster versions first, and uses `seq` to
 *   break a tie.
 * - The notice reports an unread mention that is not counted yet.
 *
 * In either case, the inbox rejects the notice if the user has already received a chat entry of that channel with a
 * higher `seq`. Subscribers receive no chat entries, so the user must have become a member since the notice was sent,
 * and the notice is obsolete. If its post lists the user, the mention is still counted.
 *
 * When a deletion or an edit removes a mention, the channel reports the removal to the mentioned subscriber's shard,
 * without creating an inbox entry. This report can overtake the original `mention` notice. The shard therefore
 * remembers the post's `seq`, so that it does not count the late mention. Once the subscriber has read the post, the
 * shard can forget the `seq`, because mentions in read posts are never counted. */
#ifndef STORE_INBOX_NOTICE_H
#define STORE_INBOX_NOTICE_H

#include "store/apply/model/fsm_state.h"

/* Returns true if marks->channel_notice is newer than every notice that this user's inbox has received from the
 * channel, or if it reports a new unread mention. */
bool store_inbox_notice_is_new(store_fsm *fsm, store_user *user, const Mesh__Marks *marks,
                               const Store__UserChatRow *position);

/* Returns the notice to apply in place of `marks`. The result differs only for a notice with details_only that has
 * overtaken a notice of a join or of new posts. The inbox will drop that one, so the result takes its meaning. */
const Mesh__Marks *store_inbox_notice_resolve(store_fsm *fsm, const Mesh__Marks *marks,
                                              const Store__UserChatRow *position);

/* Returns the inbox row for the notice. The row points into `marks`, so `marks` must outlive it. */
Mesh__Entry store_inbox_notice_row(const store_fsm *fsm, const Mesh__Marks *marks, const Store__UserChatRow *position);

/* Applies a channel notice for which store_inbox_notice_is_new is true. Updates the unread count and the mentions, and
 * records whether the user has joined, was added to or has left the channel. Also schedules a push notification. The
 * caller saves `position`, the user's row for the channel. */
void store_inbox_notice_apply(store_fsm *fsm, store_user *user, const Mesh__Marks *marks, Store__UserChatRow *position);

/* Applies a notice for which store_inbox_notice_is_new is false. If the user's promotion has overtaken it, its mention
 * still counts. Returns true if the caller must save `position`. */
bool store_inbox_notice_apply_late(store_fsm *fsm, store_user *user, const Mesh__Marks *marks,
                                   Store__UserChatRow *position);

/* Records how far the user has read the channel, if the notice says so. Notices about a change to the subscription
 * (NOTICE_ROSTER) carry that information. Call it even for an outdated notice, and only after saving the user's row for
 * the channel. */
void store_inbox_notice_apply_read(store_fsm *fsm, const Mesh__Marks *marks);
/* Returns the notice, or a copy that causes no mention and no push notification if the user has blocked its author
 * (store/apply/user/state/block_policy.h). Call it before the other functions. */
const Mesh__Marks *store_inbox_notice_silence(store_fsm *fsm, store_user *user, const Mesh__Marks *marks);

#endif
