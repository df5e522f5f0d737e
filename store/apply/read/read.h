/* store/apply/read/read.h: requests that are answered from the rows, without the log. The rows show everything that is
 * applied. */
#ifndef STORE_READ_H
#define STORE_READ_H

#include "store/apply/model/fsm_state.h"

/* Answer msg, which is of STORE_KIND_READ (store/apply/validate.h). The answer borrows from arena. now_ms: wall time.
 */
void store_read(store_fsm *fsm, mesh_arena *arena, const Mesh__Msg *msg, uint64_t now_ms, Mesh__Msg *answer);
void store_read_history(store_fsm *fsm, mesh_arena *arena, const Mesh__Msg *msg, Mesh__Msg *answer); /* one of them */
void store_read_user_chats(store_fsm *fsm, mesh_arena *arena, const Mesh__Msg *msg, Mesh__Msg *answer);

void store_read_state(store_fsm *fsm, mesh_arena *arena, const Mesh__Msg *msg, Mesh__Msg *answer);
void store_read_who(store_fsm *fsm, mesh_arena *arena, const Mesh__Msg *msg, Mesh__Msg *answer);
void store_read_file(store_fsm *fsm, mesh_arena *arena, const Mesh__Msg *msg, Mesh__Msg *answer);

/* How many of a page's STORE_PAGE_ELEMENTS this entry takes, with what holds it in the list. */
size_t store_read_elements(const Mesh__Entry *entry);

void store_presence_permit(store_fsm *fsm, mesh_arena *arena, const Mesh__Msg *msg, Mesh__Msg *answer);
void store_presence_contacts(store_fsm *fsm, mesh_arena *arena, const Mesh__Msg *msg, Mesh__Msg *answer);

#endif
