/* Notifies a former member's devices when that user deletes a message for themselves ("delete for me").
 *
 * A former member receives no chat entries. The chat therefore sends a notice to the user's shard, and the user's state
 * feed lists the seqs of the deleted messages (ChatState.hidden). Both functions do nothing below
 * STORE_GROUP_LEVEL_CHANNELS. */
#ifndef STORE_HIDDEN_MESSAGES_H
#define STORE_HIDDEN_MESSAGES_H

#include "store/apply/model/fsm_state.h"

/* Maximum seqs per user and chat; the earliest deletion is dropped first. Danger: this value affects how log entries
 * are applied. To change it, follow rule 6 in proto/README.md. */
#define STORE_HIDDEN_MESSAGES_MAX 100

/* Runs on the chat's shard. Tells the user's shard that the user has deleted message `seq` with "delete for me". */
void store_hidden_messages_notify(store_fsm *fsm, char *chat, char *user, uint64_t seq);

/* Runs on the user's shard. Adds the message that the notice reports to ChatState.hidden in the user's state feed. */
void store_hidden_messages_apply(store_fsm *fsm, store_user *user, const Mesh__Marks *marks);

#endif
