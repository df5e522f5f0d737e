/* Replies, threads, mentions and the origin of forwarded messages. */
#ifndef STORE_REPLY_H
#define STORE_REPLY_H

#include "store/apply/model/fsm_state.h"

/* Validates the reply target, mentions and forwarding information, and copies them into a new entry that is not stored
 * yet. On failure nothing is changed. Errors: FAULT_NOT_FOUND if the message being replied to does not exist or the
 * sender may not see it; FAULT_DENIED if the sender may not mention everyone; FAULT_UNAVAILABLE (see fsm->error). */
mesh_fault store_reply_prepare(store_fsm *fsm, const store_chat *chat, const store_member *by, const Mesh__Send *send,
                               Mesh__Entry *entry);
/* Adds a stored reply to its thread. Returns the thread's first message in fsm->arena, or NULL if that has expired. */
const Mesh__Entry *store_reply_count(store_fsm *fsm, const store_chat *chat, const Mesh__Entry *entry);

/* Sets entry->mentions to those of the `users` who are current members or subscribers. Other IDs are dropped. */
void store_reply_mention(store_fsm *fsm, const store_chat *chat, char *const *users, size_t n, Mesh__Entry *entry);
/* Reads an entry of any kind, as stored. Returns FAULT_NOT_FOUND if it does not exist or the member may not see it.
 * For the entry that ends a stream, reads the streamed message, which webhooks announce under that seq. */
mesh_fault store_reply_entry(store_fsm *fsm, const store_chat *chat, const store_member *by, uint64_t seq,
                             Mesh__Entry **entry_p);
/* Returns true if at least one current member may not see the chat's entry `seq`. */
bool store_reply_closed(const store_chat *chat, uint64_t seq);

#endif
