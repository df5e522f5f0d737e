/* store/apply/user/blocks.h: what people want of each other: whom they block, which strangers they answer, which direct
 * chats they leave, and how they are called.
 *
 * At the chat's store (direct_chat.c) the member's row has the truth:
 *   Who blocks the other of a direct chat, or has left it, is away: the member's span ends, and begins again when both
 *     are over. So inboxes, history, unread counts and marks need to know nothing of it. The other is not told, and
 *     still sees two members. What the other writes is stored as always, and reaches the other's own devices.
 *   Who has not answered a stranger's request gets everything, and the others do not see what was got and read.
 *
 * At the user's store (blocks.c) the row of each chat has a standing, by which the chat counts:
 *   asked      others have put the user into it (STORE_USER_ASKED_MAX)
 *   answered   the user has made it, written in it or accepted it (STORE_USER_CHATS_MAX)
 *   left       it does not count
 * A stranger is somebody with whom the user has no direct chat that was answered. Whoever switches on the setting
 * `requests` gets the chats that strangers begin as requests.
 *
 * News go from one store to the other as marks (store/apply/common/notice.h), with numbers that only rise.
 * All of it begins with STORE_GROUP_LEVEL_CONVERSATION. */
#ifndef STORE_BLOCKS_H
#define STORE_BLOCKS_H

#include "store/apply/model/fsm_state.h"

/* Danger: this number decides what a log entry does. How to change it: proto/README.md, rule 6. */
#define STORE_NAMED_USERS 50 /* of an entry; the others' names are in the list of members */

typedef enum store_standing {                         /* Danger: values of rows */
                              STORE_STANDING_OLD = 0, /* from before there were standings: it does not count */
                              STORE_STANDING_ASKED = 1,
                              STORE_STANDING_ANSWERED = 2,
                              STORE_STANDING_LEFT = 3
} store_standing;

/* ---- at the chat's store ---- */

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
/* The sender of a new entry is called so, unless a profile says otherwise. */
void store_people_named(store_fsm *fsm, store_chat *chat, const Mesh__Entry *entry);

bool store_people_away(const store_chat *chat, const store_member *member); /* from a direct chat */
/* Do the others see the member? Who is away from a direct chat is shown as if nothing had happened. */
bool store_people_listed(const store_chat *chat, const store_member *member);
/* Put the display names of the first users into an entry that is about people: as they are called now. */
void store_people_users(store_fsm *fsm, mesh_arena *arena, const store_chat *chat, Mesh__Entry *entry);
/* The member's display name; empty: not known. Borrows from arena. */
char *store_people_name(store_fsm *fsm, mesh_arena *arena, const store_member *member);
/* A message that does not say how its sender is called, as those of an older system, says it as of now. It must not go
 * into a row so. */
void store_people_sender(mesh_arena *arena, const store_chat *chat, Mesh__Entry *entry);

/* ---- at the user's store ---- */

/* An entry comes into the user's inbox. Changes position, which the caller saves. */
void store_people_entry(store_fsm *fsm, store_user *user, const Mesh__Entry *entry, Store__UserChatRow *position);
/* Has the user written a message in this direct chat? */
bool store_people_wrote(const Store__UserChatRow *position);
/* Do the marks say that the user has left a direct chat, of which the inbox lacks entries of before? Whose store takes
 * them now would take those entries for a return. */
bool store_people_left_early(store_fsm *fsm, const Mesh__Marks *marks);
/* Marks of a direct chat that the user has left. */
void store_people_take_left(store_fsm *fsm, store_user *user, const Mesh__Marks *marks);
mesh_fault store_people_block(store_fsm *fsm, store_user *user, const char *person, bool on);
mesh_fault store_people_accept(store_fsm *fsm, store_user *user, const char *chat);
/* Tokens may name a user until a profile does. */
void store_people_lend_name(store_fsm *fsm, store_user *user, const char *name);
void store_people_rename(store_fsm *fsm, store_user *user, const char *name);
/* The same, if the user does not have this name of their own already. */
void store_people_call(store_fsm *fsm, store_user *user, const char *name);
/* Answer `blocks`: a page of those whom the user blocks, by id. */
void store_people_read(store_fsm *fsm, mesh_arena *arena, const Mesh__Msg *msg, Mesh__Msg *answer);

#endif
