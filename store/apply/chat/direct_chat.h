/* Blocking, leaving and message requests on the chat's shard. store/apply/user/blocks.h describes the design. */
#ifndef STORE_DIRECT_CHAT_H
#define STORE_DIRECT_CHAT_H

#include "store/apply/model/fsm_state.h"

/* Call before creating a direct chat. Fills `blocks` with each user's block counter, which is odd while that user
 * blocks the other. Pass the counters to store_direct_chat_add_member. Returns FAULT_DENIED if the first user blocks
 * the second. */
mesh_fault store_direct_chat_prepare(store_fsm *fsm, const char *chat, const char *const *users, size_t n,
                                     uint32_t *blocks);

/* Adds a member to a new chat, starting at its first entry. */
void store_direct_chat_add_member(store_fsm *fsm, store_chat *chat, const char *user, Mesh__Role role, uint32_t block);

/* Checks whether the user may write in this direct chat. Returns FAULT_DENIED while the user blocks the peer. */
mesh_fault store_direct_chat_may_write(const store_chat *chat, const char *user);

/* Call when the user writes in the chat. This accepts a message request, and rejoins a direct chat that the user had
 * left. */
void store_direct_chat_on_write(store_fsm *fsm, store_chat *chat, const char *user);

/* Call when `by` is about to write in the chat, or asks to create it. In a direct chat, the next owner of an erased ID
 * then becomes a member, if that is `by` or the ID is in use again (store/apply/chat/vacancy.h). */
void store_direct_chat_admit_next_owners(store_fsm *fsm, store_chat *chat, const char *by);

/* For a chat that does not exist yet: lowers the user's block counter to `to`, if it is still `from`. */
void store_direct_chat_lower_early_block(store_fsm *fsm, const char *chat, const char *user, uint32_t from,
                                         uint32_t to);

/* Makes the user leave a direct chat. */
void store_direct_chat_leave(store_fsm *fsm, store_chat *chat, const char *user);
/* Tells the shard of a member who has left. */
void store_direct_chat_announce_leave(store_fsm *fsm, const store_chat *chat, store_member *member);

/* Applies an update from a user's shard to that user's member record. The update can change the user's name, whether
 * the user blocks the peer, and whether the user has accepted the chat. `chat` is NULL if the chat does not exist
 * yet. */
void store_direct_chat_apply_notice(store_fsm *fsm, store_chat *chat, const Mesh__Marks *marks);
/* Returns true if the member has left this direct chat or blocks the peer. */
bool store_direct_chat_is_away(const store_chat *chat, const store_member *member);

/* Returns true if others see the member in the member list. A member who has left a direct chat or blocks the peer is
 * still listed. */
bool store_direct_chat_is_listed(const store_chat *chat, const store_member *member);
/* Ends or resumes the membership after a reconciliation has corrected member->block or member->left. A member who
 * returns is also entitled to the entries from the time `ms` on, which the caller delivers again. */
void store_direct_chat_update_since(store_fsm *fsm, store_chat *chat, store_member *member, uint64_t ms);

#endif
