/* store/apply/chat/apply_rules.h: the edits of a group that say who may do what: chat_edit with EDIT_ROLE or
 * EDIT_RULES. */
#ifndef STORE_APPLY_RULES_H
#define STORE_APPLY_RULES_H

#include "store/apply/model/fsm_state.h"

/* May `by` do this? *changes: false if it is so already. FAULT_NOT_FOUND: the user is no member. */
mesh_fault store_rules_check(const store_chat *chat, const store_member *by, const Mesh__ChatEdit *edit, bool *changes);
/* Do what was checked, and put it into the entry that tells the members. */
void store_rules_change(store_fsm *fsm, store_chat *chat, store_member *by, const Mesh__ChatEdit *edit,
                        Mesh__Entry *entry);

#endif
