/* The mark of a deleted account, which keeps the user from owning a chat that has another member. Level 16.
 *
 * A token from the backend reactivates the account, so its deletion removes no membership. `deleted_version` in the
 * user's row counts the changes of the mark, and is odd while the account is deleted. Notices copy it to the user's
 * member rows, like the guest mark (store/apply/user/guest_mark.h). Each chat then replaces a marked owner
 * (store/apply/chat/members/succession.h). From level 17, it also ends the user's invite links, and withdraws a queued
 * `undelivered` event. A reactivation returns neither the ownership nor the links.
 *
 * An account that was deleted below level 16 has no mark. From level 17, the leader's retention scan adds it. */
#ifndef STORE_DELETED_MARK_H
#define STORE_DELETED_MARK_H

#include "store/apply/model/fsm_state.h"

static inline bool store_deleted_mark_is_set(uint32_t version)
{
    return version % 2 == 1;
}

/* Sets or removes the mark, and sends a change to the user's chats. Does nothing below level 16. */
void store_deleted_mark_set(store_fsm *fsm, store_user *user, bool is_deleted);
/* Sends the mark to a chat in which the user may have a new member row. */
void store_deleted_mark_send(store_fsm *fsm, const store_user *user, char *chat);

#endif
