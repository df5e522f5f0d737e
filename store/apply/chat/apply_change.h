/* Log entry handler for edits, deletions, pins and reactions. */
#ifndef STORE_APPLY_CHANGE_H
#define STORE_APPLY_CHANGE_H

#include "store/apply/model/fsm_state.h"

store_fsm_handler store_apply_change;

/* Deletes the message for everyone, on behalf of `user`. If `erased` is set, `user` is the author, whose data is being
 * erased. Otherwise `user` is a moderator. Returns the number of inbox rows read. */
size_t store_apply_change_erase(store_fsm *fsm, store_chat *chat, const char *user, bool erased, Mesh__Entry *message);
/* Removes the user's reaction from the message as a moderator would, without a client's request. */
void store_apply_change_unreact(store_fsm *fsm, store_chat *chat, const char *user, Mesh__Entry *message,
                                char *reaction);
/* Deletes a message whose timer has ended, with its row in the due index, or a discarded stream. Returns the deletion,
 * whose sender is the author. */
Mesh__Entry *store_apply_change_disappear(store_fsm *fsm, store_chat *chat, Mesh__Entry *message);
/* Patches the metadata of the message for its author `by`, as `message.edit` does. Sets *edit_p to the appended edit.
 */
mesh_fault store_apply_change_patch(store_fsm *fsm, store_chat *chat, const store_member *by, Mesh__Entry *message,
                                    char *patch, Mesh__Entry **edit_p);

#endif
