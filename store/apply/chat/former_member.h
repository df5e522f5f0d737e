/* Keeps responses from revealing what happened in a chat after a member left or was removed.
 *
 * None of these functions changes a row, so replicas of different releases still apply the log to the same rows. */
#ifndef STORE_FORMER_MEMBER_H
#define STORE_FORMER_MEMBER_H

#include "store/apply/model/fsm_state.h"

/* Returns true if msg is a former member's request to delete "for me" an entry that was created after they left. The
 * leader rejects such a request without logging it. Applying it would leak whether the message exists: a dedupe row is
 * written only if it does, and the user could detect that row by reusing the client_msg_id. Call only between log
 * entries. */
bool store_former_member_rejects(store_fsm *fsm, const Mesh__Msg *msg);

/* Keeps an ack from revealing the chat's latest entry to a former member. A request that changes nothing is normally
 * acknowledged with the chat's last entry. If the user had already left by that entry, this function substitutes the
 * last entry that the user received. The ack's ID and time are 0 if the substitute has expired or does not exist. */
void store_former_member_limit_ack(store_fsm *fsm, const Mesh__Msg *msg, Mesh__Msg *answer);

#endif
