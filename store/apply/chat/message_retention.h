/* Message retention: deletes messages from disk once they are older than `store.keep_days`, or than their chat's own
 * shorter retention period.
 *
 * The leader finds expired data (store/leader/retention_scan.h) and writes Expire to the log. The time also comes from
 * the log (store/apply/retention/retention_clock.h), so all replicas delete the same rows. Each log entry deletes one
 * batch, and the leader repeats until nothing is left.
 *
 * Danger: an owner may mistype a period, and deleted messages cannot be restored. A shorter period therefore takes
 * effect only after STORE_RETENTION_RULES_GRACE_MS, while a longer one applies immediately. A chat entry announces the
 * new period to the members, and the change can be reverted in the meantime. In a direct chat, a shorter period does
 * not take effect while one user blocks the other, who may need the messages as evidence. From level 17, only the
 * backend can shorten that period.
 *
 * A chat's entries are deleted from the oldest onward, along with their dedupe rows, reactions, thread index rows and
 * pins. store_chat.expired_seq is the last deleted seq. Entries up to that seq count as expired, not as lost data:
 * - History starts after them, and a request for one of them fails with FAULT_NOT_FOUND.
 * - An inbox that missed them skips them, and continues with the oldest remaining entry (store/outbox/outbox_gap.c).
 * - A request that is retried after its entry has expired counts as a new request.
 * - Webhooks that have not received them never will, unless they subscribe to `versions`.
 *
 * Two entries are kept after they expire. A chat's last entry defines the chat's head, so it only loses its text. The
 * entry that set a group's avatar is kept with its file (store/apply/chat/settings/group_avatar.h).
 *
 * Inbox rows reference chat entries. The rows expire according to the shortest retention period among the inbox's chats
 * (store/apply/user/inbox/inbox_retention.h). The inbox loses its oldest rows, and a device that had not received those
 * rows resyncs from the chat list.
 *
 * If the chat is on another shard, the inbox row references a local copy of the entry (store/apply/user/inbox/copy.h).
 * The copy is deleted with the last inbox row that references it. If the original expires first, the chat's shard
 * notifies the copy's shard, which removes the text from the copy (store/apply/chat/messages/redelivery.h). Copies in
 * the older format (store/apply/user/inbox/inbox_legacy.h) expire STORE_RETENTION_RULES_COPIES_DAYS after the inbox
 * rows.
 *
 * Expiry stops at a cold block, and continues once the leader has recalled it (store/apply/chat/messages/cold_jobs.h).
 *
 * Age is measured from when an entry was stored, not from the timestamp of an imported message. */
#ifndef STORE_MESSAGE_RETENTION_H
#define STORE_MESSAGE_RETENTION_H

#include "store/apply/model/fsm_state.h"

/* Danger: these values affect how log entries are applied. To change one, follow rule 6 in proto/README.md. */
/* a chat's retention period of this many days or more means no limit */
#define STORE_KEEP_DAYS_MAX 36500
/* maximum chat entries, or copies of them, that one Raft log entry deletes for one chat */
#define STORE_MESSAGE_RETENTION_ROWS 500
/* maximum bytes of chat entries that one Raft log entry deletes */
#define STORE_MESSAGE_RETENTION_BYTES (4u * 1024 * 1024)
/* Limit on the reaction rows that one Raft log entry deletes. In a group, all reactions to a message are deleted
 * together, even if that exceeds the limit. In a channel, the rows over the limit are left for a background cleanup
 * (store/apply/channel/cleanup.h). */
#define STORE_MESSAGE_RETENTION_REACTIONS 20000
#define STORE_MESSAGE_RETENTION_INBOX 2000   /* inbox rows deleted per log entry */
#define STORE_MESSAGE_RETENTION_RECALL 32768 /* how many entries ahead of expiry cold blocks are recalled */

/* Sets the chat's retention period. A period shorter than the current one takes effect only after a grace period. The
 * caller saves the chat. */
void store_message_retention_set_rule(store_fsm *fsm, store_chat *chat, uint32_t days);
/* Postpones a pending shorter retention period for as long as one user of a direct chat blocks the other. Unblocking
 * restarts the grace period. Call it after a block changes or a period is set. The caller saves the chat. */
void store_message_retention_hold_rule(store_fsm *fsm, store_chat *chat);

/* Runs the deletions that store_apply_expire has queued. Call it after all requests in a Raft log entry have been
 * applied, because any of them can affect what expires. */
void store_message_retention_settle(store_fsm *fsm);

store_fsm_handler store_apply_expire;

#endif
