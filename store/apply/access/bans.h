/* The bans and mutes of a group or channel. Each is a 'B' row that holds a Mesh__Ban.
 *
 * A temporary ban ends when its time has passed, which needs no log entry. Its row stays until the chat reaches
 * STORE_BANS_MAX rows and another ban needs the space. */
#ifndef STORE_BANS_H
#define STORE_BANS_H

#include "store/apply/model/fsm_state.h"

/* Maximum ban rows per chat. Danger: this value affects how log entries are applied. To change it, follow rule 6 in
 * proto/README.md. */
#define STORE_BANS_MAX 10000

typedef enum store_ban_state { STORE_BAN_NONE, STORE_BAN_MUTED, STORE_BAN_BANNED } store_ban_state;

/* Returns whether the user is banned or muted at now_ms. Pass fsm->stamp when applying a Raft log entry, and
 * fsm->read_ms when serving a read request. If the chat has no bans, this needs no database lookup. If the ban's row is
 * unreadable, sets fsm->error and returns STORE_BAN_BANNED. */
store_ban_state store_bans_get(store_fsm *fsm, const store_chat *chat, const char *user, uint64_t now_ms);

/* Returns the user's ban or mute at now_ms, or NULL. The result is valid until the next call into this module. */
const Mesh__Ban *store_bans_current(store_fsm *fsm, const store_chat *chat, const char *user, uint64_t now_ms);

/* Returns true if a stored ban, which may have ended, has removed the user from the chat. */
bool store_bans_has_removed(store_fsm *fsm, const store_chat *chat, const char *user);

/* Returns what the affected user may know about `ban`, allocated in arena. NULL gives RESTRICTION_NONE. */
Mesh__Restriction *store_bans_describe(mesh_arena *arena, const Mesh__Ban *ban);

/* Describes the ban or mute that restricts the requester at now_ms. Returns NULL if there is none. Unless the user is
 * known to have access to the chat (`has_access`), also returns NULL if the result would reveal a private chat. */
Mesh__Restriction *store_bans_restriction(store_fsm *fsm, mesh_arena *arena, const store_chat *chat, const char *user,
                                          bool has_access, uint64_t now_ms);

/* A ban removes the user, whose writes then fail like those of any non-member. Adds the ban to such an error. */
void store_bans_explain(store_fsm *fsm, const char *chat_id, const char *user, Mesh__Fault *fault);

/* Returns true if the requester is in the chat, has the role to post and is not muted. Typing indicators and custom
 * events need this on every transport. */
bool store_bans_may_post(store_fsm *fsm, const store_chat *chat, const store_member *by, uint64_t now_ms);

/* Returns true if the requester is neither banned nor muted, or has admin access. Otherwise sets `answer` to
 * FAULT_DENIED with the reason. */
bool store_bans_allow_write(store_fsm *fsm, mesh_arena *arena, const store_chat *chat, const char *user,
                            uint64_t now_ms, Mesh__Msg *answer);

/* Returns true if none of the users is banned. Otherwise sets `answer` to FAULT_DENIED with the first banned user. */
bool store_bans_allow_add(store_fsm *fsm, const store_chat *chat, char **users, size_t n, Mesh__Msg *answer);

/* Returns true if a ban of the user can be stored. If the chat is at STORE_BANS_MAX, first deletes its ended bans. */
bool store_bans_reserve(store_fsm *fsm, store_chat *chat, const char *user);
/* Records in `ban`, which is not stored yet, that it deletes the user's messages. Returns false if the ban that it
 * replaces has already started that deletion, and the chat has had no new message or avatar since. */
bool store_bans_note_deletion(store_fsm *fsm, const store_chat *chat, Mesh__Ban *ban);
/* Stores the ban, replacing an earlier one of the same user. store_bans_reserve must have returned true. */
void store_bans_put(store_fsm *fsm, store_chat *chat, const Mesh__Ban *ban);
void store_bans_remove(store_fsm *fsm, store_chat *chat, const char *user);

/* Fills `list` with at most `limit` current bans of users whose IDs sort after `after`. Errors: MESH_CORRUPT. */
mesh_err store_bans_list(store_fsm *fsm, mesh_arena *arena, const store_chat *chat, const char *after, size_t limit,
                         Mesh__BanList *list);

#endif
