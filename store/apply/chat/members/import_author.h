/* Lets imported history name users who are not in the group or channel, without giving them access to it.
 *
 * Export, erasure and name changes find a user's messages through the user's chats. Such an author therefore gets a
 * member row with `imported` set and no new span, and a UserChatRow with `authored` set, which no chat list shows. A
 * user whom an imported message mentions is recorded in the same way. */
#ifndef STORE_IMPORT_AUTHOR_H
#define STORE_IMPORT_AUTHOR_H

#include "store/apply/model/fsm_state.h"

/* Returns a temporary member record with every permission, if the current request is an import in which `user` needs no
 * membership. Otherwise returns NULL. */
const store_member *store_import_author_lookup(store_fsm *fsm, const store_chat *chat, const char *user);

/* Checks that the author and the mentioned users can be recorded. Errors: FAULT_TOO_MANY_MEMBERS, FAULT_BUSY. */
mesh_fault store_import_author_check(store_fsm *fsm, const store_chat *chat, const char *author, char *const *mentions,
                                     size_t n_mentions);
/* Records the entry's sender and mentioned users, unless they are in the chat. Call it after all checks. */
void store_import_author_record(store_fsm *fsm, store_chat *chat, const Mesh__Entry *entry);

/* Gives the user that UserChatRow, so that an export visits the chat. Also used for an outsider who makes a report. */
void store_import_author_notify(store_fsm *fsm, const store_chat *chat, char *user);
/* Applies Marks.authored on the user's shard. */
void store_import_author_apply_notice(store_fsm *fsm, const Mesh__Marks *marks);

#endif
