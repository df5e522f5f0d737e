/* Keeps responses from revealing what happened in a chat after a member left or was removed.
 *
 * None of these functions changes a row, so they need no feature level. */
#ifndef STORE_FORMER_MEMBER_H
#define STORE_FORMER_MEMBER_H

#include "store/apply/model/fsm_state.h"

/* Returns true if a former member asks to delete a message for themselves (CHANGE_HIDE), and names a seq from after
 * they left. The leader rejects such a request without writing it to the Raft log. Call only between log entries.
 *
 * Applying the request would let the user find out whether the message exists. The store remembers the request's
 * client_msg_id only if the message exists. The user could send another request with the same ID, and see whether the
 * store treats the ID as already used. */
bool store_former_member_rejects(store_fsm *fsm, const Mesh__Msg *msg);

/* Keeps an ack from revealing the chat's latest entry to a former member. A request that changes nothing is normally
 * acknowledged with that entry. If the user left before it was added, the ack is changed to describe the last entry
 * that the user received. If there is no such entry or it has expired, the ack's ID and time are 0. An ack that
 * describes the request's own entry, as after a retry, is not changed. */
void store_former_member_limit_ack(store_fsm *fsm, const Mesh__Msg *msg, Mesh__Msg *answer);

#endif
