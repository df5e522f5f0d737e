/* The guest mark, which shows other users and the backend who is a guest. The latest login or the backend sets it. A
 * store restricts only the requests with Msg.guest. Level 14.
 *
 * From level 17, a mark that the backend has set is `guest_by_backend`. No login removes it, and each token check
 * reports it, so that the edge sets Msg.guest for every token. An older mark counts as set by a token, because some
 * backends promote a guest by token alone.
 *
 * A password login has no backend that could choose the token's rights, so it takes them from the mark. From level 16,
 * such a token never changes the mark.
 *
 * `guest_version` in the user's row counts the changes of the mark, so it is odd for a guest. Notices copy it to the
 * user's member rows, because the choice of a group's next owner cannot read another shard. The higher version wins. */
#ifndef STORE_GUEST_MARK_H
#define STORE_GUEST_MARK_H

#include "store/apply/model/fsm_state.h"

static inline bool store_guest_mark_is_set(uint32_t version)
{
    return version % 2 == 1;
}

/* Returns true if a password login issued the token with full rights, and the user is a guest now, or has been one
 * since. */
static inline bool store_guest_mark_ends_token(const store_user *user, const Mesh__Token *token, bool is_guests_token)
{
    const bool precedes_mark = user->marked_ms > 0 && token->issued_ms <= user->marked_ms;
    return token->by_password && !is_guests_token && (precedes_mark || store_guest_mark_is_set(user->guest_version));
}

/* Sets or removes the mark, and sends a change to the user's chats. Does nothing below level 14. */
void store_guest_mark_set(store_fsm *fsm, store_user *user, bool is_guest);
/* The same for `user.set`. */
void store_guest_mark_set_by_backend(store_fsm *fsm, store_user *user, bool is_guest);
/* Sends the mark to a chat in which the user may have a new member row. */
void store_guest_mark_send(store_fsm *fsm, const store_user *user, char *chat);
/* Returns the mark for a member list. A subscriber has no copy of it, so one on another shard gives false. The edge
 * takes that user's mark from the profile. */
bool store_guest_mark_of_member(store_fsm *fsm, mesh_arena *arena, const store_member *member);

#endif
