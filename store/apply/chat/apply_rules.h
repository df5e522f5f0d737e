/* Changes to member roles and chat rules: chat_edit with EDIT_ROLE or EDIT_RULES. */
#ifndef STORE_APPLY_RULES_H
#define STORE_APPLY_RULES_H

#include "store/apply/model/fsm_state.h"

/* Checks whether `by` may make this change. *changes is false if it would have no effect. Returns FAULT_NOT_FOUND if
 * the target user is not a member. */
mesh_fault store_apply_rules_check(store_fsm *fsm, const store_chat *chat, const store_member *by,
                                   const Mesh__ChatEdit *edit, uint32_t encrypted_max, bool *changes);
/* Applies a change that passed store_apply_rules_check. Also fills in `entry`, which announces the change to the
 * members. */
void store_apply_rules_change(store_fsm *fsm, store_chat *chat, const Mesh__ChatEdit *edit, Mesh__Entry *entry);
/* Call after appending the entry for a role or rule change. If the entry demotes an admin of a channel, that user
 * becomes a subscriber. The caller saves the chat. */
void store_apply_rules_appended(store_fsm *fsm, store_chat *chat, const Mesh__Entry *entry);

/* Returns true if the request shortens the retention period although the edge has set no_shorter_period. */
bool store_apply_rules_shortens_without_right(const store_chat *chat, const Mesh__ChatEdit *edit);

#endif
