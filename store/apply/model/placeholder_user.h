/* store/apply/model/placeholder_user.h: users who never came: somebody wrote to them or put them into a group, and no
 * device of theirs was ever attached. Any id is a user, so there may be very many of them.
 *
 * Of such a user only the positions are stored: one row 'u' for each chat, with the last entry that the inbox would
 * have. There are no inbox rows, because no device has a cursor that could ask for them, and no user row. The first
 * attach starts with the list of chats, as every one without a cursor does; the list comes from the positions, and the
 * messages from the chats. From then on the inbox has rows.
 *
 * It begins when the log says that every voter knows it (STORE_GROUP_LEVEL_SPARSE). Who has inbox rows of before then
 * goes on getting them.
 *
 * To load such a user takes all positions. So who has many chats is woken: an app that only hears hooks. */
#ifndef STORE_PLACEHOLDER_USER_H
#define STORE_PLACEHOLDER_USER_H

#include "mesh/arena.h"
#include "store/apply/model/user.h"

/* Danger: this number decides what a log entry does. How to change it: proto/README.md, rule 6. */
#define STORE_PLACEHOLDER_USER_CHATS_MAX 5000 /* from STORE_GROUP_LEVEL_APPS on */

/* user: neither a user row nor an inbox row was found. Set asleep and, from the positions, head and chats. Errors:
 * MESH_CORRUPT. */
MESH_MUST mesh_err store_placeholder_user_load(store_kv *kv, mesh_arena *arena, store_user *user);
/* The user comes, or gets rows like all others. Nothing to do for who is not asleep. */
void store_placeholder_user_wake(store_user *user, store_rows *rows);
/* The slot goes to another shard, whose voters may not know all this: wake its users. Errors: MESH_CORRUPT. */
MESH_MUST mesh_err store_placeholder_user_wake_slot(store_users *users, store_kv *kv, mesh_slot slot, store_rows *rows);

#endif
