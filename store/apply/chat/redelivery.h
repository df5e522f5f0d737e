/* Delivers existing entries of a chat again, to remove old text from the copies on other shards
 * (store/apply/common/copy.h). A delivery suits this purpose because it reaches former members, follows slot moves, and
 * is accepted only after all earlier entries. It adds no row to an inbox that already has the entry.
 *
 * Nothing is delivered again until the cluster has a second shard and has reached STORE_GROUP_LEVEL_OPERATIONS. */
#ifndef STORE_REDELIVERY_H
#define STORE_REDELIVERY_H

#include "store/apply/model/fsm_state.h"

/* The limits of one step. Danger: these values affect how log entries are applied. To change one, follow rule 6 in
 * proto/README.md. */
#define STORE_REDELIVERY_ROWS 256             /* entries read */
#define STORE_REDELIVERY_BYTES (1024u * 1024) /* bytes of entries read */
#define STORE_REDELIVERY_CHANGES 16           /* entries delivered */

bool store_redelivery_is_enabled(const store_fsm *fsm);

/* Delivers the chat's last entry again, marked with chat->expired_seq. Each receiving shard then removes the expired
 * text from its copies (store/apply/user/erase_names.h). */
void store_redelivery_announce_expiry(store_fsm *fsm, const store_chat *chat);

/* Exempts a new chat from the pass below if the cluster level allows it. The caller saves the chat. */
void store_redelivery_chat_created(const store_fsm *fsm, store_chat *chat);

/* Runs one step of the pass that a chat from an earlier level needs once. Earlier levels did not announce expiry, and
 * those below STORE_GROUP_LEVEL_REFERENCES did not deliver edits and deletions to former members. The pass does both.
 * Its position is in the chat's row, so it moves with the chat. Returns false if the chat needs no step. */
bool store_redelivery_step(store_fsm *fsm, store_chat *chat);

#endif
