/* Push notification state: which devices are registered, and which messages they are notified of.
 *
 * A registered device keeps its notification positions in its device row ('v', store_push in store/apply/model/user.h)
 * and its push target in a 'y' row. An inbox entry needs a notification on a device if all of these hold:
 * - It is another user's message, above the device's notified_upto.
 * - The user has not seen it. A message counts as seen once the user reads it or writes in its chat. It also counts as
 *   seen if a device acks it while the user is active on that device (store_device.seen).
 * - The chat is not a message request, and is not muted. Mentions override muting.
 *
 * An ack alone only means that a device has stored the message. For example, an unattended laptop acks everything, and
 * the user's phone must still be notified.
 *
 * A log entry only records which users received a message (fsm->entry.push_candidates). The leader checks them a few
 * seconds later (store/push/pusher.h), and the push node's delivery results are logged as PushFates.
 *
 * A *hold* defers a device's notification until held_until_ms. After a failed request, it covers only the messages that
 * were in that request (held_upto), unless the push service has asked for the delay. The row also counts these
 * failures, so that the push node can double the wait for each device.
 *
 * A push token may belong to only one device, because a phone can change owners without the app having logged out. Each
 * token has an 'a' row, stored in the slot that the token's own ID hashes to. The row records the token's latest
 * registration. When another device registers the token, the previous device is unregistered. These updates travel as
 * notices (store/apply/notice/notice.h).
 *
 * A registration can have a secret, with which the app removes it after a logout, without a token. The device row keeps
 * the secret's hash until the next registration, even if the device is unregistered meanwhile. A removal spends the
 * secret, so that a registration that was delayed in the network cannot undo the logout.
 *
 * A phone keeps showing its notification after the user has read everything on another device, until the next
 * notification replaces it or the app is opened. Phones are therefore also sent a silent push to clear it, at most
 * twice an hour. The platform may not deliver it.
 *
 * The notification log ('j' rows) holds the results of each user's last STORE_PUSH_LOG_MAX notifications. */
#ifndef STORE_PUSH_H
#define STORE_PUSH_H

#include "store/apply/model/fsm_state.h"

/* Danger: STORE_PUSH_LOG_MAX and STORE_PUSH_ENTRIES affect how log entries are applied. To change one, follow rule 6 in
 * proto/README.md. */
#define STORE_PUSH_LOG_MAX 100
/* A push job reads this many of the newest inbox entries. Older ones are searched in steps of this size
 * (store_read_push_search). Below STORE_GROUP_LEVEL_V1_5, the older ones are trimmed once all devices have acked them.
 */
#define STORE_PUSH_ENTRIES 500

#define STORE_PUSH_LOG_MS (7LL * 24 * 3600 * 1000) /* older lines of the notification log are not shown */
/* If there is nothing to send, a device's notified_upto is advanced only when it is this many entries behind the
 * inbox. */
#define STORE_PUSH_BEHIND 100
/* A push job reads each message to check that it was not deleted. Long messages are expensive to read, so the job stops
 * checking after this many of them. */
#define STORE_PUSH_REFERENCED 100
#define STORE_PUSH_CHATS 20 /* maximum chats per job; those with the newest messages are chosen */
/* Of the older messages, a search keeps the newest of this many chats, and this many others. It exceeds
 * STORE_PUSH_CHATS, because the user may read some of the chats before the job is built. */
#define STORE_PUSH_OLDER 40
#define STORE_PUSH_BADGE_CHATS 1000 /* chats scanned for the badge */
/* Once the user has read all unmuted chats, a silent push removes the outdated notification from a device. This is the
 * minimum interval between such pushes to one device. */
#define STORE_PUSH_CLEAR_MS (30 * 60 * 1000)
#define STORE_PUSH_PREVIEW 500 /* bytes of the newest message's text, if previews are enabled */

/* A user who received messages in the current log entry and has registered devices. Allocated in fsm->arena. */
typedef struct store_push_candidate {
    struct store_push_candidate *next;
    store_user *user; /* valid only until the end of the log entry */
    char *id;
    bool only_if_in_flight; /* the user needs a check only if a notification awaits its result */
    bool released;          /* see store_push_release */
} store_push_candidate;

/* Lists the user in fsm->entry.push_candidates, so that the leader checks for notifications to send. */
void store_push_schedule(store_fsm *fsm, store_user *user);
void store_push_settle(store_fsm *fsm); /* call at the end of a log entry */
/* Call when the user has read something, so that outdated notifications can be cleared from phones. */
void store_push_read(store_fsm *fsm, store_user *user);
/* Records that the user was active on the device after the device had received the inbox up to `upto`. Those entries
 * therefore need no push notification. The caller saves the device. */
void store_push_seen(store_user *user, store_device *device, uint64_t upto);
/* Returns the inbox_seq above which inbox rows must be kept for pending push notifications, or UINT64_MAX if no rows
 * are needed. The rows still expire after STORE_INBOX_KEEP_MS. */
uint64_t store_push_needs(const store_fsm *fsm, const store_user *user);
/* Returns the highest inbox_seq that the user has viewed on any device. */
uint64_t store_push_seen_upto(const store_user *user);
/* Returns true if a hold defers the device's notification of the message at this inbox position. */
bool store_push_is_held(const store_push *push, uint64_t inbox_seq, uint64_t now_ms);
/* Call when the user's notification preferences change. Ends the delay of deferred push notifications, so that the
 * leader checks them again under the new preferences. */
void store_push_release(store_fsm *fsm, store_user *user);
/* Deletes all registrations and the notification log. The devices must be loaded. */
void store_push_drop(store_fsm *fsm, store_user *user);
/* Unregisters a device whose tokens were revoked, or all devices if `device` is empty. The caller saves the user. */
void store_push_unregister(store_fsm *fsm, store_user *user, const char *device);
/* Applies a notice about which device owns a push token: a device has registered the token, released it, or lost it to
 * another device. */
void store_push_apply_claim(store_fsm *fsm, const Mesh__Marks *marks);

store_fsm_handler store_apply_push_set;
store_fsm_handler store_apply_push_results;

#endif
