/* store/apply/user/push.h: which devices are rung by push notifications, and for what.
 *
 * A device that is registered has its marks in its own row ('v', store_push in store/apply/model/user.h), and how it is
 * rung in a row 'y'. An entry of the user's inbox is owed to the device when
 *   - it is a message of somebody else, above the device's notified_upto,
 *   - nobody has seen it: the user has not read it, has not written in that chat since, and no device acked it while
 *     the user looked at it (store_device.seen),
 *   - the chat may ring: it is neither muted (a mention rings all the same) nor a stranger's request.
 * An ack alone says that a message is stored. A laptop that nobody looks at acks everything, and the phone still rings.
 *
 * A log entry only notes who got a message (fsm->rings). The leader looks at them some seconds later
 * (store/push/pusher.h), and what a push node has done comes back into the log as PushFates.
 *
 * A token rings for one device only: phones change hands, and apps forget to log out. The row 'a' of the token, in the
 * slot of its own id, says who registered it last; whoever had it before loses the registration. The news go as marks
 * (store/apply/common/notice.h).
 *
 * A phone that has rung still shows its notification when the user has read everything elsewhere. The next one replaces
 * it, or the app when it is opened. Phones are also told at once, without a sound: as far as their makers let that
 * through, and twice an hour at most.
 *
 * The ledger, rows 'j', has what became of the last STORE_FATES_MAX notifications of each user. */
#ifndef STORE_PUSH_H
#define STORE_PUSH_H

#include "store/apply/model/fsm_state.h"

/* Danger: as the numbers in store/apply/model/user.h */
#define STORE_FATES_MAX 100
#define STORE_PUSH_ENTRIES 500 /* inbox entries that are looked at for one job, and not trimmed before: the newest */

#define STORE_FATES_MS (7LL * 24 * 3600 * 1000) /* older lines of the ledger are not shown */
#define STORE_PUSH_BEHIND 100                /* entries that a mark may be behind when there is nothing to ring for */
#define STORE_PUSH_NAMED 100                 /* entries read for one job, of those that rows of the inbox only name */
#define STORE_PUSH_CHATS 20                  /* chats in one job: those with the newest messages */
#define STORE_PUSH_BADGE_CHATS 1000          /* chats of the user that are counted for the badge */
#define STORE_PUSH_CLEAR_MS (30 * 60 * 1000) /* a device is told at most so often that its notification is read */
#define STORE_PUSH_PREVIEW 500               /* bytes of the newest message's text, if the user wants previews */

/* Users who got messages by this log entry and have devices to ring. In the arena of the fsm. */
typedef struct store_ring {
    struct store_ring *next;
    store_user *user; /* only until the end of the log entry */
    char *id;
} store_ring;

void store_push_note(store_fsm *fsm, store_user *user); /* the user has registrations, and something for them */
void store_push_settle(store_fsm *fsm);                 /* at the end of a log entry */
/* The user has read something: phones may show what is no news any more. */
void store_push_read(store_fsm *fsm, store_user *user);
/* The device had the inbox up to here when the user looked at it. The caller saves the device. */
void store_push_seen(store_user *user, store_device *device, uint64_t upto);
/* Rows of the inbox above this are needed to ring somebody; UINT64_MAX: none is. */
uint64_t store_push_needs(const store_user *user);
uint64_t store_push_seen_upto(const store_user *user);     /* inbox_seq that somebody has looked at, on any device */
void store_push_release(store_fsm *fsm, store_user *user); /* other wishes: what was held may ring now */
void store_push_drop(store_fsm *fsm, store_user *user);    /* with the ledger; the devices must be loaded */
/* The tokens of this device are void ("": of all devices), so it is not rung any more. The caller saves the user. */
void store_push_end(store_fsm *fsm, store_user *user, const char *device);
/* Marks with a claim. */
void store_push_claimed(store_fsm *fsm, const Mesh__Marks *marks);

store_fsm_handler store_apply_push_set;
store_fsm_handler store_apply_push_fates;

#endif
