/* Notices: one-way updates between a chat and a user, which may be stored on different shards. A notice is a
 * Mesh__Marks. It carries delivery and read receipts (store/apply/chat/receipts_chat.h), blocks, names, push token
 * claims or erasure steps.
 *
 * If the recipient is on this shard, the current log entry applies the notice. Otherwise the notice is queued, and the
 * outbox delivers it to the other shard's log. The values in notices only increase, so a duplicate or late notice has
 * no effect. */
#ifndef STORE_NOTICE_H
#define STORE_NOTICE_H

#include "store/apply/model/fsm_state.h"

/* Danger: these values affect how log entries are applied. To change one, follow rule 6 in proto/README.md. */
/* When a receipt position advances, the store reads the newly covered messages to find their authors, and notifies only
 * those authors. Above this number of messages, it notifies all members instead. */
#define STORE_RECEIPTS_AUTHORS 256
/* The notice budget of one log entry. STORE_NOTICE_WORK limits messages read plus notices applied, and
 * STORE_NOTICE_BYTES limits the size of queued notices. Once either is reached, requests that would create notices fail
 * with FAULT_BUSY, and notices from other shards are refused and retried later. */
#define STORE_NOTICE_WORK 20000
#define STORE_NOTICE_BYTES (256u * 1024)
#define STORE_NOTICES_PER_ITEM 1000 /* notices per outbox item */
/* Maximum inbox entries to read in order to send the delivery receipts for one ack. If an ack covers more entries,
 * the receipts are derived from a scan of the user's chats instead. */
#define STORE_RECEIPTS_INBOX 1024
#define STORE_SCAN_CHATS 100   /* a scan of a user's chats sends notices to at most this many chats per step */
#define STORE_SCAN_ROWS 2000   /* maximum chats that one step of such a scan examines */
#define STORE_MENTIONS_MAX 100 /* maximum unread mentions counted per user and chat */

/* Returns true if the current log entry has used up its notice budget. */
bool store_notice_budget_spent(const store_fsm *fsm);
/* Sends a notice to marks->to: applies it now if the recipient is on this shard, and otherwise queues a copy. */
void store_notice_send(store_fsm *fsm, const Mesh__Marks *marks);
/* Queues a copy of the notice until the end of the log entry, even if the recipient is on this shard. */
void store_notice_enqueue(store_fsm *fsm, const Mesh__Marks *marks);

#endif
