/* Delivers existing entries of a chat again, so that other shards remove old text from their copies of the entries
 * (store/apply/common/copy.h). This uses an ordinary outbox delivery, for three reasons: a delivery reaches former
 * members, it follows slot moves, and an inbox accepts it only after all earlier entries. An inbox that already has the
 * entry gets no new row.
 *
 * Redelivery is enabled only once the cluster has a second shard and has reached the feature level
 * STORE_GROUP_LEVEL_OPERATIONS. */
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

/* Runs one step of a one-time pass over a chat that was created below the feature level STORE_GROUP_LEVEL_OPERATIONS.
 * Those levels did not announce expired entries to other shards. Levels below STORE_GROUP_LEVEL_REFERENCES also did not
 * deliver edits and deletions to former members. The pass sends what was missed in both cases. Its progress is stored
 * in the chat's row, so the pass continues if the chat moves to another shard. Returns false if the chat needs no
 * step. */
bool store_redelivery_step(store_fsm *fsm, store_chat *chat);

#endif
