/* An in-memory cache of the newest rows of an inbox (the tail). It covers only consecutive entries of one chat. When a
 * device acks inbox rows, the store sends delivery receipts for the messages in them. Most acks cover only the tail, so
 * the store finds those messages without reading the database.
 *
 * Danger: replicas have different caches, for example after a restart. The tail must therefore give exactly the same
 * result as reading the committed rows. Code that changes an existing inbox row must increment fsm->inbox_rewrites,
 * which invalidates all tails. */
#ifndef STORE_INBOX_TAIL_H
#define STORE_INBOX_TAIL_H

#include "store/apply/model/fsm_state.h"

#define STORE_INBOX_TAIL_ROWS 256 /* maximum rows in a tail */

/* Adds a chat entry to the cache of the user's newest inbox rows. Call it after appending the entry to the inbox, when
 * user->head is the new row's inbox_seq. */
void store_inbox_tail_append(const store_fsm *fsm, store_user *user, const Mesh__Entry *entry);

/* Looks up the inbox rows (from, upto] in the cache of the newest rows, which all belong to one chat. If the whole
 * range is cached, returns that chat, valid until the next append. *seq_p is then the seq of the range's last message
 * from another user, or 0 if there is none. Otherwise returns NULL, and the caller must read the rows from the
 * database. */
const char *store_inbox_tail_received(const store_fsm *fsm, const store_user *user, uint64_t from, uint64_t upto,
                                      uint64_t *seq_p);

#endif
