/* A chat's part of the handover of an erased user's ID (store/apply/user/erasure/handover.h). Level 17.
 *
 * The chat sets `erased_seq` in the member's row to its last seq at the time when the erasure made the user leave. The
 * dedupe row of that departure has the seq, whichever release has run the erasure.
 *
 * A direct chat cannot add a member, so the erased user's place in it stays *vacant*. It is *claimed* once the ID is in
 * use again, and the next owner then joins with the chat's next message. Until that, the chat looks to the next owner
 * as if it did not exist. A voluntary departure or a block of the erased user ends in the same way. */
#ifndef STORE_VACANCY_H
#define STORE_VACANCY_H

#include "store/apply/model/fsm_state.h"

/* Returns the client_msg_id with which this erasure makes its user leave a chat. */
char *store_vacancy_departure_id(mesh_arena *arena, uint64_t erasure);
/* Call when an erasure starts in the chat. Ends the claim of a next owner who is now being erased too. */
void store_vacancy_withdraw(store_fsm *fsm, store_chat *chat, const char *user);
/* Applies Marks.handover on the chat's shard. */
void store_vacancy_apply_notice(store_fsm *fsm, const Mesh__Marks *marks);

#endif
