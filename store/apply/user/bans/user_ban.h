/* Bans of users from their tenant. A ban is a 'J' row in the user's slot.
 *
 * A ban is handled like a token revocation (store/apply/model/revoked_tokens.h), and uses the same request, Revoke.
 * That request forces the user's sessions to attach again, and the store checks for a ban wherever it checks a token.
 * Unlike a revocation, a ban applies to all tokens, and the tokens become valid again when the ban ends.
 *
 * The row of a ban that has ended stays until the user is banned again, the ban is lifted, or the user is erased. */
#ifndef STORE_USER_BAN_H
#define STORE_USER_BAN_H

#include "store/apply/model/fsm_state.h"

bool store_user_ban_is_current(const Mesh__UserBan *ban, uint64_t now_ms);
/* Sets *ban_p to the ban that is in effect at now_ms, or to NULL. Allocates from arena. Errors: MESH_CORRUPT. */
mesh_err store_user_ban_get(store_fsm *fsm, mesh_arena *arena, const store_user *user, uint64_t now_ms,
                            Mesh__UserBan **ban_p);
/* Returns true if a user of this shard is banned at the time of the log entry. Does not load the user. */
bool store_user_ban_applies(store_fsm *fsm, const char *user);
/* Returns true if the user is not banned at now_ms. Otherwise puts the error into `answer`. */
bool store_user_ban_admits(store_fsm *fsm, mesh_arena *arena, const store_user *user, uint64_t now_ms,
                           Mesh__Msg *answer);
/* Sets or lifts the user's ban. */
void store_user_ban_set(store_fsm *fsm, const store_user *user, const Mesh__UserBan *request);
/* Removes the stored reason from an erased user's ban. A current ban stays in effect, so that a user cannot evade it
 * through erasure. */
void store_user_ban_erase(store_fsm *fsm, const store_user *user);

#endif
