/* Removes edited, deleted or expired text from the copies of a chat's entries on other shards
 * (store/apply/user/inbox/copy.h). The chat sends an existing entry that describes the change through the outbox again,
 * and each receiving shard updates its copies. An inbox that already has the entry gets no new row.
 *
 * Using the outbox ensures that no copy is missed. The outbox reaches former members, and follows an inbox that moves
 * to another shard. An inbox also accepts an entry only after all earlier ones.
 *
 * Redelivery is enabled only once the cluster has a second shard and has reached the feature level
 * STORE_GROUP_LEVEL_OPERATIONS.
 *
 * After each batch of entries expires, the chat adds the highest expired seq to its newest entry, and delivers that
 * entry again. Each receiving shard records a job in an 'E' row, which removes the text from the copies up to that seq.
 *
 * Other shards may still have outdated copies from a chat that was created under an older release. Below cluster level
 * 8, a shard did not report expired entries to other shards. Below level 6, it also did not deliver edits and deletions
 * to former members. The background scan for message retention therefore makes one pass over each chat created below
 * level 8, and sends the missing updates. One step of the pass reads at most 256 entries or 1 MiB, and delivers at most
 * 16 changes. The progress of the pass is stored in the chat's row. */
#ifndef STORE_REDELIVERY_H
#define STORE_REDELIVERY_H

#include "store/apply/model/fsm_state.h"

/* The limits of one step. Danger: these values affect how log entries are applied. To change one, follow rule 6 in
 * proto/README.md. */
#define STORE_REDELIVERY_ROWS 256             /* entries read */
#define STORE_REDELIVERY_BYTES (1024u * 1024) /* bytes of entries read */
#define STORE_REDELIVERY_CHANGES 16           /* edits and deletions delivered again */

bool store_redelivery_is_enabled(const store_fsm *fsm);

/* Tells other shards that the chat's entries up to chat->expired_seq have expired. To do so, it adds that seq to the
 * chat's last entry and delivers the entry again. Each receiving shard then removes the text from its copies of the
 * expired entries (store/apply/user/inbox/erase_names.h). */
void store_redelivery_announce_expiry(store_fsm *fsm, const store_chat *chat);

/* Delivers the entry again, unless it is cold or gone. An inbox that lacks earlier entries reports the gap. */
void store_redelivery_repeat(store_fsm *fsm, const store_chat *chat, uint64_t seq);

/* Call for a new chat. If the cluster has reached STORE_GROUP_LEVEL_OPERATIONS, marks the chat so that
 * store_redelivery_step skips it. The caller saves the chat. */
void store_redelivery_chat_created(const store_fsm *fsm, store_chat *chat);

/* Runs one step of a one-time pass that sends what an older chat has failed to send. Below the feature level
 * STORE_GROUP_LEVEL_OPERATIONS, chats did not announce expired entries to other shards. Below
 * STORE_GROUP_LEVEL_REFERENCES, they also did not deliver edits and deletions to former members. The progress is stored
 * in the chat's row, so the pass continues if the chat moves to another shard. Returns false if the chat needs no
 * step. */
bool store_redelivery_step(store_fsm *fsm, store_chat *chat);

#endif
