/* Keeps a removed user from returning through an invite link that existed at the time of the removal.
 *
 * A chat numbers its links from 1, and links from below level 17 have the number 0. A user's floor is the lowest number
 * that admits the user. A removal raises it above all existing links. Only a user who was removed while the chat had a
 * link has a row (table '='), which stays until the chat is deleted.
 *
 * A removal below level 17 wrote no row. The user's floor is then 1 if a stored ban, or the entry that ended the last
 * membership, shows the removal. Nothing shows it once that entry has expired or a full ban list has dropped the ban,
 * or if a subscriber was removed without a ban: a channel's removal log also lists the users who have left. */
#ifndef STORE_LINK_FLOOR_H
#define STORE_LINK_FLOOR_H

#include "store/apply/model/fsm_state.h"

/* Returns the number for a new link, and saves the chat. Returns 0 below level 17. */
uint64_t store_link_floor_next_number(store_fsm *fsm, store_chat *chat);
/* Call when another user removes these members or subscribers. Does nothing below level 17. */
void store_link_floor_raise(store_fsm *fsm, const store_chat *chat, char *const *users, size_t n);
/* Call before deleting or replacing the user's ban, which may be the only record of a removal. */
void store_link_floor_record_ban(store_fsm *fsm, const store_chat *chat, const char *user);
/* Returns the seq of the entry that ended the user's last membership, or 0 if the chat has no such entry. */
uint64_t store_link_floor_departure(const store_chat *chat, const char *user);
/* Returns false if the user was removed after the link was created. If a row is unreadable, sets fsm->error and
 * returns false. */
bool store_link_floor_admits(store_fsm *fsm, mesh_arena *arena, const store_chat *chat, const char *user,
                             const Mesh__Invite *invite);

#endif
