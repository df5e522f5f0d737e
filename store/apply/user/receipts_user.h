/* Delivery and read receipts on the user's shard: unread badges, mentions, and notices to the user's chats.
 * store/apply/chat/receipts_chat.h describes the design. */
#ifndef STORE_RECEIPTS_USER_H
#define STORE_RECEIPTS_USER_H

#include "store/apply/model/fsm_state.h"

/* Applies a STORE_NOTICE_USER_UPDATE, such as a read position or the receipts of other members. */
void store_receipts_user_apply(store_fsm *fsm, const Mesh__Marks *marks);

/* Sends delivery receipts for the inbox entries after `from` up to `upto`, which a device has received. */
void store_receipts_user_delivered(store_fsm *fsm, store_user *user, uint64_t from, uint64_t upto);

/* Call when an entry is appended to the user's inbox. Unarchives the chat and updates its unread count and mentions, as
 * needed. Updates `position` (the user's row for the chat), which the caller saves. */
void store_receipts_user_on_entry(store_fsm *fsm, store_user *user, const Mesh__Entry *entry,
                                  Store__UserChatRow *position);

/* Writes the chat's number of unread mentions to the state feed. Needed when a user attaches a device for the first
 * time. Until then, mentions are counted, but the user has no state feed to publish them in. */
void store_receipts_user_mentions(store_fsm *fsm, store_user *user, const char *chat,
                                  const Store__UserChatRow *position);

/* Sends the update that `sweep` describes, such as a receipt or a new name, to each of the user's chats. The current
 * log entry notifies up to STORE_SCAN_CHATS chats, and later log entries notify the rest. */
void store_receipts_scan(store_fsm *fsm, store_user *user, const Mesh__Sweep *sweep);
void store_receipts_scan_step(store_fsm *fsm, const Mesh__Marks *marks); /* continues such a scan */
/* Sends delivery receipts for a device that loads the chat list instead of the inbox entries after `from`, which must
 * be below the head. Each chat with such an entry gets one for its last entry. */
void store_receipts_scan_resync(store_fsm *fsm, store_user *user, uint64_t from);
/* Returns true if that function looks for those chats in the inbox, instead of scanning all of the user's chats. */
bool store_receipts_scan_reads_inbox(const store_fsm *fsm, const store_user *user, uint64_t from);
/* Like store_receipts_scan, for a new name or setting. An iterator misses a chat that the user has joined in the same
 * log entry, and that chat has received the previous value. The scan is then repeated in a later entry. */
void store_receipts_scan_changed(store_fsm *fsm, store_user *user, const Mesh__Sweep *sweep);
/* Call when the user's key directory has changed. Outdates the epochs of the user's chats
 * (store/apply/chat/settings/epoch.h).
 */
void store_receipts_scan_keys_changed(store_fsm *fsm, store_user *user);

/* Call when a channel notifies the user of new posts. Unarchives the chat unless it is muted. If mention_seq is not 0,
 * records the post with that seq as an unread mention. The caller saves `position`. */
void store_receipts_user_on_notice(store_fsm *fsm, store_user *user, const char *chat, uint64_t mention_seq,
                                   bool reply_only, Store__UserChatRow *position);

/* Call after recording an entry or a notice in `position`, which may have turned a member into a subscriber or back.
 * Drops the mentions that do not count in the user's current role. The caller saves `position`. */
void store_receipts_user_apply_role(store_fsm *fsm, store_user *user, const char *chat, Store__UserChatRow *position);

#endif
