/* User erasure (`parley user erase`): deletes everything that a user has written. Requires
 * STORE_GROUP_LEVEL_CONVERSATION.
 *
 * The work is done in batches, one per Raft log entry. Progress is recorded in the user's row and in the outbox
 * messages that the shards send each other (store/apply/notice/notice.h). Both are durable, so erasure resumes by
 * itself after crashes and slot moves.
 *
 * On the user's shard (erase_user.c), in this order:
 *   1. Tokens are revoked, as by a logout. Devices, status, settings, display name, password and profile are deleted.
 *   2. Contacts are deleted, along with the names that the user gave them.
 *   3. Chats are notified, STORE_ERASE_CHATS at a time, and report back when they are done. Drafts are deleted.
 *   4. The chats with forwards of the user's messages are notified in the same way
 *      (store/apply/user/erasure/forwards.h).
 *   5. The chats and the state feed are prepared for the ID's next owner, and blocks are lifted
 *      (store/apply/user/erasure/handover.h).
 *   6. Inbox rows are deleted. The newest row stays, without content, to record the inbox's sequence number.
 *
 * On a chat's shard (store/apply/chat/erase_chat.c), the chat is unlisted if only the user runs it, and the user leaves
 * it. Then all entries that the chat has at that time are processed:
 * - The user's messages, forwarded copies of them, and group avatars that the user set are deleted for everyone, as
 *   with `message.delete`. The resulting entries propagate the deletion to all inboxes and clients.
 * - The user's name and mentions of the user are removed.
 * - The versions that webhooks have not received are deleted (store/apply/webhooks/webhook_versions.h).
 *
 * The following remain: the user's ID in entries, roles and reactions; messages forwarded below level 16 to chats that
 * the user was never in. */
#ifndef STORE_ERASE_H
#define STORE_ERASE_H

#include "store/apply/model/fsm_state.h"

/* Danger: these values affect how log entries are applied. To change one, follow rule 6 in proto/README.md. */
#define STORE_ERASE_CHATS 50                 /* chats in which the user is erased concurrently */
#define STORE_ERASE_CONTACTS 500             /* contacts deleted per log entry */
#define STORE_ERASE_INBOX 2000               /* inbox rows deleted per log entry */
#define STORE_ERASE_ROWS 1000                /* chat entries examined per log entry */
#define STORE_ERASE_BYTES (4u * 1024 * 1024) /* bytes of chat entries examined per log entry */
#define STORE_ERASE_TEXTS 32                 /* messages deleted per log entry */
#define STORE_ERASE_ANNOUNCED 256            /* erased users that one chat entry lists, from level 15 on */
/* Maximum old-format inbox rows (inbox_legacy.h) that one Raft log entry searches. Such rows can hold their own copy of
 * the user's messages. */
#define STORE_ERASE_COPIES 20000

/* If an erasure is still unfinished after this long, a new erase request restarts it. Each batch of an erasure is
 * triggered by a message in an outbox. Restoring a backup can lose that message, and the erasure then stalls. From
 * level 17, a request also restarts an erasure during which a shard was recovered. */
#define STORE_ERASE_RESTART_MS (3600u * 1000)

/* Runs the next batch of a user's erasure, on the user's shard. If marks->chat is set, first records that the user's
 * data has been erased from that chat. */
void store_erase_user_apply_notice(store_fsm *fsm, const Mesh__Marks *marks);

store_fsm_handler store_apply_erase;

#endif
