/* Appends chat entries to users' inboxes, and trims the inboxes. */
#ifndef STORE_APPLY_INBOX_H
#define STORE_APPLY_INBOX_H

#include "store/apply/model/fsm_state.h"

store_fsm_handler store_apply_append;

/* Runs at the end of a log entry. Appends the chat entries that the log entry created to this shard's inboxes in the
 * same commit, within the limit STORE_ENTRY_APPENDS_MAX. The outbox delivers to the remaining inboxes, and to those
 * that are missing an earlier entry of the chat. */
void store_apply_inboxes(store_fsm *fsm);

/* Call when a device's cursor moves from `from` to `to`. Periodically trims the inbox up to by_all, the lowest
 * cursor among the user's devices. */
void store_inbox_acked(store_fsm *fsm, store_user *user, uint64_t from, uint64_t to, uint64_t by_all);

/* Deletes at most `rows` of the user's inbox rows. Returns true when it is finished: only the last row is left, and
 * its content is removed. */
bool store_inbox_drop(store_fsm *fsm, store_user *user, uint64_t rows);

/* Deletes at most `rows` inbox rows that are older than before_ms. The newest row is never deleted, because its key
 * records the inbox's position. If that row has expired, only its content is removed. */
void store_inbox_expire(store_fsm *fsm, store_user *user, uint64_t before_ms, uint64_t rows);

#endif
