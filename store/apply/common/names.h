/* Display names of users and chat members. Each member row caches the member's name, because the user's own row may be
 * on another shard. */
#ifndef STORE_NAMES_H
#define STORE_NAMES_H

#include "store/apply/model/fsm_state.h"

/* Danger: this number decides what a log entry does. How to change it: proto/README.md, rule 6. */
#define STORE_NAMED_USERS 50 /* of an entry; the others' names are in the list of members */

/* A user's display name; empty: there is none, or another shard has it. Borrows from arena. */
char *store_read_name(store_fsm *fsm, mesh_arena *arena, const char *user);

/* The member's display name; empty: not known. Borrows from arena. */
char *store_people_name(store_fsm *fsm, mesh_arena *arena, const store_member *member);

/* The sender of a new entry is called so, unless a profile says otherwise. */
void store_people_named(store_fsm *fsm, store_chat *chat, const Mesh__Entry *entry);

/* Put the display names of the first users into an entry that is about people: as they are called now. */
void store_people_users(store_fsm *fsm, mesh_arena *arena, const store_chat *chat, Mesh__Entry *entry);

/* A message that does not say how its sender is called, as those of an older system, says it as of now. It must not go
 * into a row so. */
void store_people_sender(mesh_arena *arena, const store_chat *chat, Mesh__Entry *entry);

#endif
