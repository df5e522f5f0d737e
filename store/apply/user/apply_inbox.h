/* Appends chat entries to users' inboxes, and trims the inboxes. */
#ifndef STORE_APPLY_INBOX_H
#define STORE_APPLY_INBOX_H

#include "store/apply/model/fsm_state.h"

store_fsm_handler store_apply_append;

/* At the end of a log entry: append the chat entries that it made to the inboxes of this shard, in the same commit,
 * until STORE_ENTRY_APPENDS_MAX. The outbox appends to the others, and to inboxes that lack an earlier entry of the
 * chat. */
void store_apply_inboxes(store_fsm *fsm);

/* A device's cursor moved, and all devices have the inbox up to by_all: from time to time, delete what nobody needs. */
void store_inbox_acked(store_fsm *fsm, store_user *user, uint64_t from, uint64_t to, uint64_t by_all);

/* Delete so many of the user's inbox rows. True: none is left but the head, which has no content any more. */
bool store_inbox_drop(store_fsm *fsm, store_user *user, uint64_t rows);

/* Deletes at most `rows` inbox rows that are older than before_ms. An expired head row becomes a tombstone. */
void store_inbox_expire(store_fsm *fsm, store_user *user, uint64_t before_ms, uint64_t rows);

/* Make the row that `inboxes` inboxes get of this entry. */
void store_inbox_pack(store_fsm *fsm, const Mesh__Entry *entry, size_t inboxes, mesh_buf *out);

/* The same row for one inbox: put in where it has the chat's entry before. */
void store_inbox_link(store_fsm *fsm, mesh_buf *row, uint64_t before);

#endif
