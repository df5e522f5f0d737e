/* Keeps responses from revealing what happened in a chat after a member left or was removed.
 *
 * None of these functions changes a row, so replicas of different releases still apply the log to the same rows. */
#ifndef STORE_FORMER_MEMBER_H
#define STORE_FORMER_MEMBER_H

#include "store/apply/model/fsm_state.h"

/* Returns true if msg is a former member's request to delete "for me" an entry that was created after the membership
 * ended. The leader rejects such a request without logging it. If it were applied, it would write a dedupe row only if
 * the message exists, and a later request with the same client_msg_id would reveal whether it does. Call only between
 * log entries. */
bool store_former_member_rejects(store_fsm *fsm, const Mesh__Msg *msg);

/* Hides the chat's head from a former member. The ack of a request that changes nothing, or of its retry, refers to the
 * chat's last entry. If the user was not a member at that entry, the ack is changed to refer to the last earlier entry
 * that the user received. The ack's ID and time are 0 if that entry has expired or does not exist. */
void store_former_member_limit_ack(store_fsm *fsm, const Mesh__Msg *msg, Mesh__Msg *answer);

#endif
