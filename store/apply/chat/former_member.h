/* Keeps responses from revealing what happened in a chat after a member left or was removed.
 *
 * None of these functions changes a row, so replicas of different releases still apply the log to the same rows. */
#ifndef STORE_FORMER_MEMBER_H
#define STORE_FORMER_MEMBER_H

#include "store/apply/model/fsm_state.h"

/* True if msg is a former member's deletion "for me" of an entry after the membership ended. The leader rejects it
 * without logging it. Applying it would write a dedupe row only if the message exists, and a later request with the
 * same client_msg_id would reveal that. Call only between log entries. */
bool store_former_member_rejects(store_fsm *fsm, const Mesh__Msg *msg);

/* The ack of a request that changes nothing names the chat's last entry, and so does the ack of its retry. If the user
 * was not a member at that entry, this replaces it with the last entry before it that the user received. The ID and
 * time are 0 if that entry has expired or if there is none. */
void store_former_member_limit_ack(store_fsm *fsm, const Mesh__Msg *msg, Mesh__Msg *answer);

#endif
