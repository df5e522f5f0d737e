/* Detects members who have not received a message in time, for the `undelivered` webhook event. */
#ifndef STORE_WEBHOOK_UNDELIVERED_H
#define STORE_WEBHOOK_UNDELIVERED_H

#include "store/apply/model/fsm_state.h"

store_fsm_handler store_apply_webhook_missed;
/* Applies a notice with Marks.undelivered_seq, on the shard of the user or of the chat. */
void store_webhook_undelivered_apply_notice(store_fsm *fsm, const Mesh__Marks *marks);
/* Deletes the queued event of a user who was banned from the tenant, or has deleted the account. Does nothing below
 * level 14. */
void store_webhook_undelivered_withdraw(store_fsm *fsm, const char *chat, const char *user);

/* For a HOOK_UNDELIVERED event, returns true if the user has since received the message or left the chat. */
bool store_webhook_undelivered_is_resolved(const store_chat *chat, const Mesh__HookNews *news);

#endif
