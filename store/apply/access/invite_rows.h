/* One 'I' row per chat holds all its invite links as a Mesh__InviteList. A link is usable until it expires, is used up
 * or is revoked, and only while its creator may create links. From level 17, the deletion of the creator's account ends
 * it too. */
#ifndef STORE_INVITE_ROWS_H
#define STORE_INVITE_ROWS_H

#include "store/apply/model/fsm_state.h"

/* Returns true if the member's role allows creating links. `member` may be NULL. */
bool store_invite_rows_may_create(const store_chat *chat, const store_member *member);
bool store_invite_rows_has_muted_creator(store_fsm *fsm, const store_chat *chat, const Mesh__Invite *invite,
                                         uint64_t now_ms);

/* Returns the chat's links that are usable at now_ms, disregarding mutes. The returned array has room for one more
 * link. Sets fsm->error if the row is unreadable. */
Mesh__InviteList *store_invite_rows_load(store_fsm *fsm, mesh_arena *arena, const store_chat *chat, uint64_t now_ms);
/* The same without the links of muted users. */
Mesh__InviteList *store_invite_rows_load_unmuted(store_fsm *fsm, mesh_arena *arena, const store_chat *chat,
                                                 uint64_t now_ms);
/* Returns true if the chat has stored links, usable or not. Sets fsm->error if the row is unreadable. */
bool store_invite_rows_exist(store_fsm *fsm, const store_chat *chat);
void store_invite_rows_save(store_fsm *fsm, const store_chat *chat, const Mesh__InviteList *list);

/* Deletes the links that are not usable now. Call it before a change that could make them usable again, such as a
 * promotion, and after a mute, which can end by itself. Does nothing below STORE_GROUP_LEVEL_V1. */
void store_invite_rows_prune(store_fsm *fsm, const store_chat *chat);
/* Deletes the links that the user created without admin access. */
void store_invite_rows_revoke_all(store_fsm *fsm, const store_chat *chat, const char *creator);

#endif
