/* Chooses the next owner of a chat whose owner has left, was removed, banned or erased, or has deleted the account. */
#ifndef STORE_SUCCESSION_H
#define STORE_SUCCESSION_H

#include "store/apply/model/fsm_state.h"

/* Returns true if the leader should set Msg.guests_inherit_last in the log entry of this request. A leader of an
 * earlier release may not have, so a replica obeys the entry. An erasure passes the value on to each chat. */
bool store_succession_wants_guests_last(const store_fsm *fsm, const Mesh__Msg *msg);

/* Returns the admin who joined first or, without admins, the member who joined first. Ties go to the lowest ID. With
 * `guests_last`, every other member precedes the guests. Deleted accounts come last of all. Returns NULL if the chat
 * has no members. */
store_member *store_succession_choose(const store_chat *chat, bool guests_last);

/* Returns the owner if that user's account is deleted (store/apply/user/deleted_mark.h) and another member's is not.
 * Otherwise returns NULL. */
store_member *store_succession_deleted_owner(const store_chat *chat);
/* If there is such an owner, queues the step that runs store_apply_chat_succeed. Call it after a change of the members,
 * their roles or their marks. */
void store_succession_schedule(store_fsm *fsm, const store_chat *chat);

#endif
