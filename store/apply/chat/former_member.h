/* Keeps responses from revealing what happened in a chat after a member left or was removed.
 *
 * None of these functions changes a row. A replica that runs an older release without these checks therefore still
 * writes the same rows. */
#ifndef STORE_FORMER_MEMBER_H
#define STORE_FORMER_MEMBER_H

#include "store/apply/model/fsm_state.h"

/* Returns true if a former member asks to delete an entry for themselves (CHANGE_HIDE), and the entry's seq is later
 * than their membership. The leader rejects such a request without writing it to the log. Call only between log
 * entries.
 *
 * Applying the request would reveal whether the message exists. The store records the request's client_msg_id only for
 * an existing message, and the user could detect that record by reusing the ID. */
bool store_former_member_rejects(store_fsm *fsm, const Mesh__Msg *msg);

/* Keeps an ack from revealing the chat's latest entry to a former member. A request that changes nothing is normally
 * acknowledged with the chat's last entry. If the user left before that entry was added, this function changes the ack
 * to refer to the last entry that the user received. If that earlier entry has expired or does not exist, the ack's ID
 * and time are 0. The retry of a request that created an entry keeps its ack. */
void store_former_member_limit_ack(store_fsm *fsm, const Mesh__Msg *msg, Mesh__Msg *answer);

#endif
