/* Delivery and read receipts: how far each member has received and read a chat, and who is notified.
 *
 * The member's row on the chat's shard is authoritative. When a member's position advances, two kinds of users are
 * updated through their state feeds (store/apply/user/state/state_feed.h):
 * - The member gets `read_seq` and `read_count`, so that the unread badge clears on all devices.
 * - An author gets `others_delivered_seq` and `others_read_seq` once all other members have received or read one of the
 *   author's messages. Each value is the lowest position among the current members other than the author. A member does
 *   not hold back the receipts of messages from before they joined. A member who hides read receipts is left out of
 *   `others_read_seq`.
 *
 * A message in a large group therefore causes only two updates for its author (delivered and read) instead of one per
 * member. Updates travel between the chat's shard and the user's shard as notices (store/apply/notice/notice.h). */
#ifndef STORE_RECEIPTS_CHAT_H
#define STORE_RECEIPTS_CHAT_H

#include "store/apply/model/fsm_state.h"

/* The state before a change to receipts or membership. Call store_receipts_chat_begin, make the change, then call
 * store_receipts_chat_end. */
typedef struct store_receipts_change {
    store_lowest delivered, read; /* the members' lowest delivered and read seqs before the change */
    const store_member *member;   /* the member whose receipts change; NULL for a membership change */
    uint64_t member_delivered, member_read;
} store_receipts_change;

void store_receipts_chat_begin(const store_fsm *fsm, store_chat *chat, const store_member *member,
                               store_receipts_change *change);

/* Notifies the authors whose messages are affected by the change. */
void store_receipts_chat_end(store_fsm *fsm, store_chat *chat, const store_receipts_change *change);

/* Call instead of store_receipts_chat_end after `users` have joined or left. Authors may get new receipts, because
 * users who left no longer count. Users who joined are sent their initial read position, and receipts for any messages
 * that they wrote during an earlier membership. */
void store_receipts_chat_members_changed(store_fsm *fsm, store_chat *chat, const store_receipts_change *change,
                                         char *const *users, size_t n);

/* Sends the member's read position to the member's own devices. `seen` means that the member has just read the chat,
 * which updates the last seen time. */
void store_receipts_chat_notify_member(store_fsm *fsm, const store_chat *chat, const store_member *member, bool seen);

/* Call after messages have expired. Clears them from the unread counts of members who had not read them. */
void store_receipts_chat_expired(store_fsm *fsm, const store_chat *chat);

/* Handles a request from the user's shard to count the deleted messages after the user's read position (a recount; see
 * store/apply/user/unread/unread.h). */
void store_receipts_chat_recount(store_fsm *fsm, const Mesh__Marks *ask);

/* Applies an update from a user's shard, such as a receipt, to the chat marks->to on this shard. */
void store_receipts_chat_apply(store_fsm *fsm, const Mesh__Marks *marks);

/* Advances the member's read marker to seq, which must be above the current marker. If `notify_authors` is set,
 * sends read receipts to the authors of the messages. Errors: MESH_CORRUPT. */
mesh_err store_receipts_chat_read(store_fsm *fsm, store_chat *chat, store_member *member, uint64_t seq,
                                  bool notify_authors);

#endif
