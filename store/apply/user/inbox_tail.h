/* Remembers the newest rows of an inbox (the tail), as long as they are consecutive entries of one chat. Most acks
 * cover only such rows, so their delivery receipts can be sent without reading the database.
 *
 * Danger: replicas have different caches, for example after a restart. The tail must therefore give exactly the same
 * result as reading the committed rows. Code that changes an existing inbox row must increment fsm->inbox_rewrites,
 * which invalidates all tails. */
#ifndef STORE_INBOX_TAIL_H
#define STORE_INBOX_TAIL_H

#include "store/apply/model/fsm_state.h"

#define STORE_INBOX_TAIL_ROWS 256 /* maximum rows in a tail */

/* Call after writing the entry's row at user->head. */
void store_inbox_tail_append(const store_fsm *fsm, store_user *user, const Mesh__Entry *entry);

/* Looks up the inbox rows in the range (from, upto] in the cached tail. Returns the chat that they all belong to, or
 * NULL if the caller must read the rows from the database. Sets *seq_p to the seq of the last message from another user
 * among them, or to 0 if there is none. The result is valid until the next append. */
const char *store_inbox_tail_received(const store_fsm *fsm, const store_user *user, uint64_t from, uint64_t upto,
                                      uint64_t *seq_p);

#endif
