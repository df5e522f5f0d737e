/* Keeps a removed user from returning through an invite link that existed at the time of the removal.
 *
 * A chat numbers its links from 1, and links from below level 17 have the number 0. A user's floor is the lowest number
 * that admits the user. A removal raises it above all existing links. Only a user who was removed while the chat had a
 * link has a row (table '='), which stays until the chat is deleted. */
#ifndef STORE_LINK_FLOOR_H
#define STORE_LINK_FLOOR_H

#include "store/apply/model/fsm_state.h"

/* Returns the number for a new link, and saves the chat. Returns 0 below level 17. */
uint64_t store_link_floor_next_number(store_fsm *fsm, store_chat *chat);
/* Call when another user removes these members or subscribers. Does nothing below level 17. */
void store_link_floor_raise(store_fsm *fsm, const store_chat *chat, char *const *users, size_t n);
/* Returns false if the user was removed after the link was created. If the row is unreadable, sets fsm->error and
 * returns false. */
bool store_link_floor_admits(store_fsm *fsm, mesh_arena *arena, const store_chat *chat, const char *user,
                             const Mesh__Invite *invite);

#endif
