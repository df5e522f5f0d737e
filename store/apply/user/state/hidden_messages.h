/* Notifies a former member's devices when that user deletes a message for themselves ("delete for me").
 *
 * A former member receives no chat entries, so an entry cannot announce the deletion. Instead, the chat's shard reports
 * it to the user's shard, which adds the message's seq to a list in the user's state feed (ChatState.hidden). Both
 * functions do nothing until the shard reaches the feature level STORE_GROUP_LEVEL_CHANNELS. */
#ifndef STORE_HIDDEN_MESSAGES_H
#define STORE_HIDDEN_MESSAGES_H

#include "store/apply/model/fsm_state.h"

/* Maximum number of "delete for me" deletions that the state feed lists per user and chat. When the list is full, the
 * oldest deletion is dropped. Danger: this value affects how log entries are applied. To change it, follow rule 6 in
 * proto/README.md. */
#define STORE_HIDDEN_MESSAGES_MAX 100

/* Runs on the chat's shard. Reports a "delete for me" of message `seq` to the user's shard. */
void store_hidden_messages_notify(store_fsm *fsm, char *chat, char *user, uint64_t seq);

/* Runs on the user's shard. Adds the deleted message's seq (marks->hidden_seq) to ChatState.hidden in the user's state
 * feed. */
void store_hidden_messages_apply(store_fsm *fsm, store_user *user, const Mesh__Marks *marks);

#endif
