/* Placeholder users: users who were sent a message or added to a group, but have never attached a device. Any ID is a
 * valid user, so there can be very many placeholders.
 *
 * For a placeholder, the store keeps only one row per chat (table 'u'), with the seq of the last chat entry delivered
 * to the user. There is no user row. There are no inbox rows either, because no device would read them. The user's
 * first device has no cursor, so it loads the chat list from the 'u' rows and the messages from the chats.
 *
 * Placeholders exist from the feature level STORE_GROUP_LEVEL_SPARSE on. Users who already have inbox rows continue to
 * get them.
 *
 * The first attach converts a placeholder to a regular user ("wakes" it). Other reasons to convert one include:
 * - The user has many chats, like an application that only receives webhooks. Loading a placeholder reads all of its
 *   'u' rows, which would be slow.
 * - The user has written in a chat and receives a read receipt there. The receipt must be stored in the state feed,
 *   which a placeholder lacks.
 * - A change must be stored in the user row, such as a new name, block or contact.
 * - The user saves settings or other state (store/apply/user/state/early_state.h). */
#ifndef STORE_PLACEHOLDER_USER_H
#define STORE_PLACEHOLDER_USER_H

#include "mesh/base/arena.h"
#include "store/apply/model/user.h"

/* Danger: this value affects how log entries are applied. To change it, follow rule 6 in proto/README.md. */
/* A user who has never connected becomes a regular user at this number of chats, because loading a placeholder reads
 * one row per chat. Applies at feature level STORE_GROUP_LEVEL_APPS and above. */
#define STORE_PLACEHOLDER_USER_CHATS_MAX 5000

/* Finishes loading a user for whom no user row or inbox row was found. If the user has no device either, sets
 * `is_placeholder`. The user's last inbox position (`head`) and chat counts are then computed from the per-chat 'u'
 * rows. Errors: MESH_CORRUPT. */
mesh_err store_placeholder_user_load(store_kv *kv, mesh_arena *arena, store_user *user);
/* Converts a placeholder (see above) to a regular user, who has a user row and receives inbox rows. Does nothing for
 * other users. */
void store_placeholder_user_wake(store_user *user, store_rows *rows);
/* Converts all placeholders in a moving slot to regular users, because the slot's new shard may run a release that does
 * not support placeholders. Errors: MESH_CORRUPT. */
mesh_err store_placeholder_user_wake_slot(store_users *users, store_kv *kv, mesh_slot slot, store_rows *rows);

#endif
