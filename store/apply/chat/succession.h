/* Chooses the next owner of a chat whose owner has left, or was removed, banned or erased. */
#ifndef STORE_SUCCESSION_H
#define STORE_SUCCESSION_H

#include "store/apply/model/fsm_state.h"

/* Returns true if the leader should set Msg.guests_inherit_last in the log entry of this request. A leader of an
 * earlier release may not have, so a replica obeys the entry. An erasure passes the value on to each chat. */
bool store_succession_wants_guests_last(const store_fsm *fsm, const Mesh__Msg *msg);

/* Returns the admin who joined first or, without admins, the member who joined first. Ties go to the lowest ID. With
 * `guests_last`, every other member precedes the guests. Returns NULL if the chat has no members. */
store_member *store_succession_choose(const store_chat *chat, bool guests_last);

#endif
