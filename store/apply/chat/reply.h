/* store/apply/chat/reply.h: what a message may have besides its text: the message that it answers, whom it mentions,
 * and whose it was before it was forwarded. */
#ifndef STORE_REPLY_H
#define STORE_REPLY_H

#include "store/apply/model/fsm_state.h"

/* Put all that into the new entry, which is not stored yet, and check it. FAULT_NOT_FOUND: there is no such message to
 * answer, or the sender may not see it. FAULT_DENIED: the sender may not notify everybody. FAULT_UNAVAILABLE: see
 * fsm->error. Nothing has changed then. */
mesh_fault store_reply_prepare(store_fsm *fsm, const store_chat *chat, const store_member *by, const Mesh__Send *send,
                               Mesh__Entry *entry);
/* The entry is stored: put it into its thread. */
void store_reply_count(store_fsm *fsm, const store_chat *chat, const Mesh__Entry *entry);

/* Those of the ids who are present members, for entry->mentions. The rest is nobody's business here. */
void store_reply_mention(store_fsm *fsm, const store_chat *chat, char *const *users, size_t n, Mesh__Entry *entry);
/* An entry, of any kind, that this member may see. FAULT_NOT_FOUND: there is none. entry: as its row has it. */
mesh_fault store_reply_entry(store_fsm *fsm, const store_chat *chat, const store_member *by, uint64_t seq,
                             Mesh__Entry **entry_p);
/* Is there a member who may not see this entry of the chat? */
bool store_reply_closed(const store_chat *chat, uint64_t seq);

#endif
