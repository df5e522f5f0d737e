/* Channel notices on the subscriber's shard. store/apply/channel/notices.h sends them, and
 * store/apply/user/apply_inbox.c appends them to the inbox.
 *
 * Notices arrive at least once and in any order. Each carries a seq and the version of the channel's subscriber list
 * (roster_version). The user's row for the chat (`position`) records the highest values that were accepted. A notice
 * never changes position->last_seq, so it does not affect the order of chat entries. */
#ifndef STORE_INBOX_NOTICE_H
#define STORE_INBOX_NOTICE_H

#include "store/apply/model/fsm_state.h"

/* Returns true if marks->channel_notice is newer than all accepted notices, or reports a new unread mention. */
bool store_inbox_notice_is_new(store_fsm *fsm, store_user *user, const Mesh__Marks *marks,
                               const Store__UserChatRow *position);

/* Returns the notice's inbox row, which borrows from marks. */
Mesh__Entry store_inbox_notice_row(const store_fsm *fsm, const Mesh__Marks *marks, const Store__UserChatRow *position);

/* Applies a channel notice for which store_inbox_notice_is_new is true. Updates the unread count, the mentions, and
 * whether the channel is unanswered, answered or left. Also schedules a push notification. The caller saves
 * `position`. */
void store_inbox_notice_apply(store_fsm *fsm, store_user *user, const Mesh__Marks *marks, Store__UserChatRow *position);

/* Applies the user's read position from a notice about the user's subscription (NOTICE_ROSTER). Call it after saving
 * `position`, even for an outdated notice. */
void store_inbox_notice_apply_read(store_fsm *fsm, const Mesh__Marks *marks);

#endif
