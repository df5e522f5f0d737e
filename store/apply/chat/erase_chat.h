/* User erasure on the chat's shard. store/apply/user/erasure/erase.h describes the procedure. */
#ifndef STORE_ERASE_CHAT_H
#define STORE_ERASE_CHAT_H

#include "store/apply/model/fsm_state.h"

/* Applies a notice that asks to delete a user's content from a chat. The work waits for store_erase_chat_settle. */
void store_erase_chat_apply_notice(store_fsm *fsm, const Mesh__Marks *marks);
/* Call instead for any notice that is skipped because of a bad row (Recipient.skipped). If the user's shard waits for
 * this chat, tells it to continue with the others. The notice itself is repeated until the row is repaired. */
void store_erase_chat_postpone(store_fsm *fsm, const Mesh__Marks *marks);

/* Starts deleting the user's messages in the chat up to the seq `upto`, on behalf of the moderator `by`. The work runs
 * in later log entries, and counts toward the same limits per log entry as user erasure. */
void store_erase_chat_delete_messages(store_fsm *fsm, const store_chat *chat, char *user, char *by, uint64_t upto);

/* Runs the deferred erasure work. Call it after all messages of a log entry, and before appending to the inboxes. */
void store_erase_chat_settle(store_fsm *fsm);

#endif
