/* The large version of a user's avatar. It has its own row, because the account row is read for every member list and
 * rewritten whenever a daily quota is charged. */
#ifndef STORE_LARGE_AVATAR_H
#define STORE_LARGE_AVATAR_H

#include "store/apply/model/fsm_state.h"

/* Replaces the large avatar, or removes it if `image` is empty. Does nothing below STORE_GROUP_LEVEL_V1. */
void store_large_avatar_set(store_fsm *fsm, const store_user *user, const char *image);

/* Adds the large avatar of card->user to `card`, if there is one. Errors: MESH_CORRUPT. */
mesh_err store_large_avatar_read(store_fsm *fsm, mesh_arena *arena, Mesh__Card *card);

#endif
