/* Blocking, leaving and message requests on the chat's shard. store/apply/user/blocks.h describes the design. */
#ifndef STORE_DIRECT_CHAT_H
#define STORE_DIRECT_CHAT_H

#include "store/apply/model/fsm_state.h"

/* A direct chat is about to begin. blocks: for each user, the number to give to store_people_enter. FAULT_DENIED: the
 * first user blocks the second. */
mesh_fault store_people_begin(store_fsm *fsm, const char *chat, const char *const *users, size_t n, uint32_t *blocks);

/* A member of a new chat, from its first entry on. */
void store_people_enter(store_fsm *fsm, store_chat *chat, const char *user, Mesh__Role role, uint32_t block);

/* May the user write in this direct chat? FAULT_DENIED: not while they block the other. */
mesh_fault store_people_may_write(const store_chat *chat, const char *user);

/* The user writes: that ends a request, and brings back who has left a direct chat. */
void store_people_write(store_fsm *fsm, store_chat *chat, const char *user);

/* The user leaves a direct chat. */
void store_people_leave(store_fsm *fsm, store_chat *chat, const char *user);

/* Marks of a user. chat: NULL if it does not exist yet. */
void store_people_take_chat(store_fsm *fsm, store_chat *chat, const Mesh__Marks *marks);
bool store_people_away(const store_chat *chat, const store_member *member); /* from a direct chat */

/* Do the others see the member? Who is away from a direct chat is shown as if nothing had happened. */
bool store_people_listed(const store_chat *chat, const store_member *member);

#endif
