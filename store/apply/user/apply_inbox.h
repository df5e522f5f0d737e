/* Appends chat entries to users' inboxes, and trims the inboxes. */
#ifndef STORE_APPLY_INBOX_H
#define STORE_APPLY_INBOX_H

#include "store/apply/model/fsm_state.h"

/* Maximum rows deleted by one ack. Danger: this value affects how log entries are applied. To change it, follow rule 6
 * in proto/README.md. */
#define STORE_INBOX_TRIM_ROWS 512

store_fsm_handler store_apply_append;

/* Delivers new chat entries to the inboxes on this shard. Runs at the end of the Raft log entry that created them, so
 * the inbox rows are part of the same commit. Writes at most STORE_ENTRY_APPENDS_MAX inbox rows. The outbox delivers to
 * all other inboxes, including any inbox that still lacks an earlier entry of the chat. */
void store_apply_inboxes(store_fsm *fsm);

/* Call when a device's cursor moves from `from` to `to`. Periodically trims the inbox up to by_all, the lowest
 * cursor among the user's devices. */
void store_inbox_acked(store_fsm *fsm, store_user *user, uint64_t from, uint64_t to, uint64_t by_all);
bool store_inbox_ack_trims(const store_fsm *fsm, const store_user *user, uint64_t from, uint64_t to);
/* Returns true if the inbox has all rows after the device's cursor. Otherwise the device must resync. */
bool store_inbox_resumes(const store_fsm *fsm, const store_user *user, const Mesh__Attach *attach);

/* Empties the user's inbox in steps, deleting at most `rows` rows per call. The final step keeps the newest row but
 * removes its content, and returns true. */
bool store_inbox_drop(store_fsm *fsm, store_user *user, uint64_t rows);

/* Deletes at most `rows` inbox rows that are older than before_ms. If the newest row is that old too, only its content
 * is removed. The row itself must stay, because its key records the inbox's latest sequence number. */
void store_inbox_expire(store_fsm *fsm, store_user *user, uint64_t before_ms, uint64_t rows);

/* Appends a row that belongs to no chat's sequence of entries, and so leaves the chat list as it is. Returns false and
 * does nothing for a user who has never attached a device. */
bool store_inbox_append_notice(store_fsm *fsm, store_user *user, const Mesh__Entry *row);

#endif
