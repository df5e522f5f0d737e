/* Display names of users and chat members. Each member row caches the member's name, because the user's own row may be
 * on another shard.
 *
 * An alias is a sender name from `as_name`, and labels only its own entry. From STORE_GROUP_LEVEL_V1_2 on, the row of a
 * member who has never had a name also keeps the last alias, which lists show instead. Any change of name removes it
 * for good, including the one that starts an erasure. */
#ifndef STORE_NAMES_H
#define STORE_NAMES_H

#include "store/apply/model/fsm_state.h"

/* Danger: this value affects how log entries are applied. To change it, follow rule 6 in proto/README.md. */
#define STORE_NAMED_USERS 50 /* maximum names per entry; clients find the rest in the member list */

/* Returns a user's display name, or an empty string if there is none or the user is on another shard. Borrows from
 * arena. */
char *store_names_user(store_fsm *fsm, mesh_arena *arena, const char *user);

/* Returns the member's display name, or an empty string if it is unknown. Borrows from arena. */
char *store_names_member(store_fsm *fsm, mesh_arena *arena, const store_member *member);

/* Like store_names_member, for chat lists and member lists: falls back to the member's alias, and sets *alias_p to
 * whether it did. */
char *store_names_listed(store_fsm *fsm, mesh_arena *arena, const store_member *member, int *alias_p);

/* Returns true if the current request's sender name is from `as_name`, and so must not become a member's name. */
bool store_names_is_alias(const store_fsm *fsm);

/* Records the sender name of a new entry as the member's name or alias, unless the member has a profile name. */
void store_names_record_sender(store_fsm *fsm, store_chat *chat, const Mesh__Entry *entry);

/* Records the sender name of the current request as the subscriber's name or alias. The caller saves the row. */
void store_names_record_subscriber(const store_fsm *fsm, Store__SubscriberRow *row, const char *name);

/* Fills in the current display names of the first STORE_NAMED_USERS users of a membership entry. */
void store_names_fill_users(store_fsm *fsm, mesh_arena *arena, const store_chat *chat, Mesh__Entry *entry);

/* Like store_names_fill_users, for an entry that has no names yet and whose chat is moving to another shard. Does
 * nothing for other chats, or if the shard's feature level is below STORE_GROUP_LEVEL_CHANNELS. */
void store_names_fill_leaving(store_fsm *fsm, mesh_arena *arena, const char *chat, Mesh__Entry *entry);

/* Fills in the sender's current name if the message has none, as in imported history. The result must not be written to
 * a row. */
void store_names_fill_sender(mesh_arena *arena, const store_chat *chat, Mesh__Entry *entry);

#endif
