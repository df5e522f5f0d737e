/* store/apply/chat/message_retention.h: messages leave the disk when they are older than they may be kept: by
 * `store.keep_days`, or by a shorter rule of their chat.
 *
 * The leader looks for what is too old (store/expiry.h) and writes Expire into the log. The time that counts
 * is in the log, too (store/apply/common/retention_clock.h), so all replicas delete the same. One log entry deletes a
 * portion, and the leader asks again.
 *
 * Danger: an owner may mistype a rule, and what was deleted does not come back. So a rule that is shorter than the one
 * before counts from STORE_MESSAGE_RETENTION_NOTICE_MS on, and a longer one at once. The members learn of it by an
 * entry, and it can be taken back. Of a direct chat, either of the two may set the rule. While one of them blocks the
 * other it does not begin to count: who is blocked must not delete what the other may want to show.
 *
 * Of a chat, the entries from the first one on go, with everything that belongs to them: repeated requests, reactions,
 * replies' places in threads, pins. store_chat.gone is the last one that went. Nobody misses the entries up to
 * there:
 *   history begins behind them; who asks for one of them gets FAULT_NOT_FOUND
 *   an inbox that lacks them gets the next one that is there (store/outbox/outbox_gap.c)
 *   a request that is repeated after so long is a new one
 *   hooks that have not taken them never get them
 * The last entry of a chat is its head, so its row stays, without text. So does the entry of a group's picture
 * (store/apply/chat/group_avatar.h), with the file.
 *
 * Inbox rows are copies. They go by the strictest rule of the chats in the inbox (store/apply/user/inbox_retention.h):
 * the inbox loses its first rows, and a device that has been away for longer begins with the list of chats. So do the
 * long texts that a shard keeps of other shards' chats, EXPIRE_COPIES_DAYS later, when no inbox names them any more.
 *
 * The age counts from when an entry was stored, not from the time that an imported message has. */
#ifndef STORE_MESSAGE_RETENTION_H
#define STORE_MESSAGE_RETENTION_H

#include "store/apply/model/fsm_state.h"

/* Danger: these numbers decide what a log entry does. How to change one: proto/README.md, rule 6. */
#define STORE_KEEP_DAYS_MAX 36500        /* of a chat's rule: this and more is none */
#define STORE_MESSAGE_RETENTION_ROWS 500 /* entries of one chat that one log entry deletes, or copies ... */
#define STORE_MESSAGE_RETENTION_BYTES (4u * 1024 * 1024) /* ... and their bytes: the rest waits for the next one */
#define STORE_MESSAGE_RETENTION_NOTES 20000 /* reactions to them: the message that brings so many is the last one */
#define STORE_MESSAGE_RETENTION_INBOX 2000  /* rows of an inbox */

void store_message_retention_set_rule(store_fsm *fsm, store_chat *chat, uint32_t days); /* the caller saves the chat */
/* Somebody of a direct chat may have begun or ended to block the other, or a rule was set. The caller saves the chat.
 */
void store_message_retention_hold_rule(store_fsm *fsm, store_chat *chat);

/* After all other messages of a log entry, because these may still have changed what goes. */
void store_message_retention_settle(store_fsm *fsm);

store_fsm_handler store_apply_expire;

#endif
