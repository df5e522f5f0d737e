/* Reads how far a chat goes for one user, so that the user's shard can rewind its rows to that point
 * (store/apply/reconcile/rewind.h). It reads the database directly, because a restore has no state machine.
 *
 * Errors: MESH_CORRUPT, MESH_IO. */
#ifndef STORE_CHAT_END_H
#define STORE_CHAT_END_H

#include "store.pb-c.h"
#include "store/kv/scan.h"

typedef struct store_chat_source { /* where a chat's rows are */
    store_kv *kv;
    mesh_arena *arena; /* for the rows that are read */
    mesh_slot slot;
    const char *chat;
} store_chat_source;

/* Fills `end`. `inbox` is what the user's shard has. */
mesh_err store_chat_end_read(store_chat_source from, const char *user, const Mesh__InboxEnd *inbox, Mesh__ChatEnd *end);

/* Reads the seq and the message count of the last entry. Both are 0 if the chat has no entries. */
mesh_err store_chat_end_head(store_chat_source from, uint64_t *seq_p, uint64_t *count_p);
/* Returns the last seq, up to `head`, that the member may read, or 0 if there is none. */
uint64_t store_chat_end_of_member(const Store__MemberRow *member, uint64_t head);
/* A user's own message, or leaving the chat, marks all earlier messages as read. If the chat has lost that entry, they
 * are unread again. This function lowers the read position *count_p to the last entry up to `last_seq` that the user
 * has marked as read (`read_seq`), or that itself marks the chat as read. */
mesh_err store_chat_end_limit_read(store_chat_source from, const char *user, uint64_t read_seq, uint64_t last_seq,
                                   uint64_t *count_p);
/* Returns the last cold block that starts at or before seq, or NULL. */
const Store__ColdBlockRow *store_chat_end_block(store_chat_source from, uint64_t seq);

#endif
