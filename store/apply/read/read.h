/* store/apply/read/read.h: requests that are answered from the rows, without the log. The rows show everything that is
 * applied. */
#ifndef STORE_READ_H
#define STORE_READ_H

#include "store/apply/model/fsm_state.h"

#define STORE_PAGE_BYTES (256u * 1024)
#define STORE_PAGE_ROWS 200
#define STORE_PAGE_ELEMENTS 4096 /* as mesh/wire.c counts them: every receiver takes MESH_WIRE_ELEMENTS */

/* Answer msg, which is of STORE_KIND_READ (store/apply/validate.h). The answer borrows from arena. now_ms: wall time.
 */
void store_read(store_fsm *fsm, mesh_arena *arena, const Mesh__Msg *msg, uint64_t now_ms, Mesh__Msg *answer);
void store_read_history(store_fsm *fsm, mesh_arena *arena, const Mesh__Msg *msg, Mesh__Msg *answer); /* one of them */
void store_read_user_chats(store_fsm *fsm, mesh_arena *arena, const Mesh__Msg *msg, Mesh__Msg *answer);

void store_read_state(store_fsm *fsm, mesh_arena *arena, const Mesh__Msg *msg, Mesh__Msg *answer);
void store_read_who(store_fsm *fsm, mesh_arena *arena, const Mesh__Msg *msg, Mesh__Msg *answer);
void store_read_file(store_fsm *fsm, mesh_arena *arena, const Mesh__Msg *msg, Mesh__Msg *answer);

/* A user's display name; empty: there is none, or another shard has it. Borrows from arena. */
char *store_read_name(store_fsm *fsm, mesh_arena *arena, const char *user);
/* What `to` may know of how far the member has read. */
uint64_t store_read_shown(const store_member *member, const char *to);

/* How many of a page's STORE_PAGE_ELEMENTS this entry takes, with what holds it in the list. */
size_t store_read_elements(const Mesh__Entry *entry);

#endif
