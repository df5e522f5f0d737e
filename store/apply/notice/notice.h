/* Notices: one-way updates between a chat and a user, which may be stored on different shards. A notice is a
 * Mesh__Marks, and has one of the kinds in notice_kind.h.
 *
 * A notice for a recipient on this shard is applied immediately. Any other notice goes through the outbox to the Raft
 * log of the recipient's shard. A duplicate or late notice has no effect, because notices carry numbers that only
 * increase. For example, a receipt has a seq, and a name or a block has a change counter. A notice that continues a
 * long task must be queued with store_chain_queue (store/apply/common/chain.h). */
#ifndef STORE_NOTICE_H
#define STORE_NOTICE_H

#include "store/apply/model/fsm_state.h"

/* Danger: these values affect how log entries are applied. To change one, follow rule 6 in proto/README.md. */
/* When messages become delivered or read, the store loads them to find their authors, and sends receipts only to those
 * authors. If more than this number of messages change at once, it sends receipts to all members instead. */
#define STORE_RECEIPTS_AUTHORS 256
#define STORE_RECEIPTS_BYTES (256u * 1024) /* from level 10, likewise once the loaded texts exceed this size */
/* Limits on the work that notices may cause in one Raft log entry. Each applied notice counts toward STORE_NOTICE_WORK,
 * as does each message that is read to find its author. STORE_NOTICE_BYTES limits the size of the queued notices. At
 * either limit, requests that would create notices fail with FAULT_BUSY, and notices from other shards are rejected and
 * retried later. */
#define STORE_NOTICE_WORK 20000
#define STORE_NOTICE_BYTES (256u * 1024)
#define STORE_NOTICES_PER_ITEM 1000 /* notices per outbox item */
/* Maximum inbox entries to read in order to send the delivery receipts for one ack. If an ack covers more entries,
 * the receipts are derived from a scan of the user's chats instead. */
#define STORE_RECEIPTS_INBOX 1024
#define STORE_SCAN_CHATS 100   /* a scan of a user's chats sends notices to at most this many chats per step */
#define STORE_SCAN_ROWS 2000   /* maximum chats that one step of such a scan examines */
#define STORE_MENTIONS_MAX 100 /* maximum unread mentions counted per user and chat */

/* Returns true if the current Raft log entry has reached STORE_NOTICE_WORK or STORE_NOTICE_BYTES. */
bool store_notice_budget_spent(const store_fsm *fsm);
/* Counts a row that a search has read toward that budget. */
void store_notice_count_row(store_fsm *fsm, size_t bytes);
/* Sends a notice to marks->to: applies it now if the recipient is on this shard, and otherwise queues a copy. Under
 * Msg.notices_via_outbox, every recipient counts as one on another shard. */
void store_notice_send(store_fsm *fsm, const Mesh__Marks *marks);
/* Queues a deep copy of the notice until the end of the log entry, even if the recipient is on this shard. */
void store_notice_enqueue(store_fsm *fsm, const Mesh__Marks *marks);

#endif
