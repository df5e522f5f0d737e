/* Placeholder users: users who were sent a message or added to a group, but have never attached a device. Any ID is a
 * valid user, so there can be very many placeholders.
 *
 * A placeholder is stored as one 'u' row per chat. That row holds the user's position in the chat: the last entry that
 * the inbox would contain. There is no user row. There are no inbox rows either, because no device would read them: the
 * user's first device attaches without a cursor, so it starts by loading the chat list. The list is built from the
 * positions, and the messages come from the chats. After that first attach, the inbox gets rows.
 *
 * Placeholders are used once the log shows that every voter supports STORE_GROUP_LEVEL_SPARSE. Users who already have
 * inbox rows continue to get them.
 *
 * The first attach converts a placeholder to a regular user ("wakes" it). A placeholder is also woken in these cases:
 * - It has many chats, like an application that only receives webhooks. Loading it would read all of its positions.
 * - It has written in a chat and receives a read receipt there. */
#ifndef STORE_PLACEHOLDER_USER_H
#define STORE_PLACEHOLDER_USER_H

#include "mesh/arena.h"
#include "store/apply/model/user.h"

/* Danger: this value affects how log entries are applied. To change it, follow rule 6 in proto/README.md. */
/* A placeholder with this many chats becomes a regular user. Applies at feature level STORE_GROUP_LEVEL_APPS and
 * above. */
#define STORE_PLACEHOLDER_USER_CHATS_MAX 5000

/* Loads a user who has neither a user row nor an inbox row. If the user also has no device, marks the user as a
 * placeholder (`is_placeholder`) and derives `head` and `chats` from the user's per-chat rows. Errors: MESH_CORRUPT. */
MESH_MUST mesh_err store_placeholder_user_load(store_kv *kv, mesh_arena *arena, store_user *user);
/* Converts a placeholder to a regular user with rows. Does nothing for other users. */
void store_placeholder_user_wake(store_user *user, store_rows *rows);
/* Converts all placeholders in a slot that is moving, because the voters of the new shard may not support placeholders.
 * Errors: MESH_CORRUPT. */
MESH_MUST mesh_err store_placeholder_user_wake_slot(store_users *users, store_kv *kv, mesh_slot slot, store_rows *rows);

#endif
