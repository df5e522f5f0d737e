/* Delivers existing entries of a chat again, to remove old text from the copies on other shards
 * (store/apply/common/copy.h). An ordinary outbox delivery suits this purpose: it reaches former members, it follows
 * slot moves, and an inbox accepts it only after all earlier entries. If the inbox already has the entry, the delivery
 * adds no row to it.
 *
 * Nothing is delivered again until the cluster has a second shard and has reached STORE_GROUP_LEVEL_OPERATIONS. */
#ifndef STORE_REDELIVERY_H
#define STORE_REDELIVERY_H

#include "store/apply/model/fsm_state.h"

/* The limits of one step. Danger: these values affect how log entries are applied. To change one, follow rule 6 in
 * proto/README.md. */
#define STORE_REDELIVERY_ROWS 256             /* entries read */
#define STORE_REDELIVERY_BYTES (1024u * 1024) /* bytes of entries read */
#define STORE_REDELIVERY_CHANGES 16           /* edits and deletions delivered again */

bool store_redelivery_is_enabled(const store_fsm *fsm);

/* Delivers the chat's last entry again, marked with chat->expired_seq. Each receiving shard then removes the expired
 * text from its copies (store/apply/user/erase_names.h). */
void store_redelivery_announce_expiry(store_fsm *fsm, const store_chat *chat);

/* Marks a new chat as not needing the one-time redelivery pass (see the next function), if the cluster's feature level
 * allows that. The caller saves the chat. */
void store_redelivery_chat_created(const store_fsm *fsm, store_chat *chat);

/* Runs one step of a one-time pass over a chat that was created at an earlier feature level. Earlier levels did not
 * announce expired entries to other shards. Levels below STORE_GROUP_LEVEL_REFERENCES also did not deliver edits and
 * deletions to former members. The pass makes up for both. Its progress is stored in the chat's row, so the pass
 * continues if the chat moves to another shard. Returns false if the chat needs no step. */
bool store_redelivery_step(store_fsm *fsm, store_chat *chat);

#endif
