/* Records who last set a group's name, avatar and metadata, so that a client can hide what a blocked user wrote. The
 * entry of such a change may have expired, or precede the reader's membership. Needs STORE_GROUP_LEVEL_V2; a detail
 * that was set at a lower level has no author. */
#ifndef STORE_AUTHORS_H
#define STORE_AUTHORS_H

#include "store/apply/model/fsm_state.h"

/* Records that `user` has set the detail. The caller saves the chat. */
void store_authors_set(const store_fsm *fsm, store_chat *chat, store_chat_detail detail, const char *user);
/* Removes the ID of an erased user, and saves the chat if it had that ID. */
void store_authors_erase(store_fsm *fsm, store_chat *chat, const char *user);
/* If the entry ends a membership, records in it who set the name that the former member keeps seeing. */
void store_authors_stamp(const store_chat *chat, Mesh__Entry *entry, mesh_arena *arena);
/* Returns the authors of the details that `summary` has and of the reader's message request (HeadAsk.request_by), or
 * NULL if none is known. Allocates from `arena`. */
Mesh__Authors *store_authors_describe(const store_chat *chat, const Mesh__Summary *summary, const char *request_by,
                                      mesh_arena *arena);

#endif
