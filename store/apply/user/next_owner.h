/* The next owner of an erased user's ID. Level 17.
 *
 * The ID is *in use* again from its first login, registration or message after the erasure. The user's direct chats are
 * then told, and deliver their later messages (store/apply/chat/vacancy.h).
 *
 * A login waits for the end of the erasure, because the chats show the erased user's history until their handover
 * (store/apply/user/erasure/handover.h). Over HTTP, a token check is only a read. It therefore sets
 * BlockList.awaits_login, and the edge sends a UserAdd in place of an attach. A backend's request with `as` waits too,
 * but does not put the ID in use.
 *
 * An erasure that has finished below level 17 lacks the handover. A login, a registration or the leader's retention
 * scan starts it. If a device has logged in since the erasure, logins do not wait, so that an upgrade locks no user
 * out.
 *
 * All functions do nothing for a user who has never been erased. They set fsm->error if a row is unreadable. */
#ifndef STORE_NEXT_OWNER_H
#define STORE_NEXT_OWNER_H

#include "store/apply/model/fsm_state.h"

/* A batch of the handover is repeated if it has waited this long, because a restore can lose its notices. Danger: this
 * value affects how log entries are applied. To change it, follow rule 6 in proto/README.md. */
#define STORE_NEXT_OWNER_RESUME_MS 60000
#define STORE_NEXT_OWNER_RETRY_MS 250 /* after which the router repeats a login that waits */

/* Queues the next step of the user's erasure, for a later log entry. */
void store_next_owner_queue_step(store_fsm *fsm, const store_user *user);

/* Returns true if a handover has yet to start, or may have stalled. `erasing` may be NULL. */
bool store_next_owner_needs_handover(const store_fsm *fsm, const Store__ErasingRow *erasing);
/* Starts or resumes such a handover. */
void store_next_owner_resume_handover(store_fsm *fsm, store_user *user);

/* Returns true if the user was erased, and store_next_owner_log_in has yet to put the ID in use. */
bool store_next_owner_is_awaited(const store_fsm *fsm, const store_user *user);
/* Returns true if the user's erasure is running, or lacks its handover. */
bool store_next_owner_is_erasing(const store_fsm *fsm, const store_user *user);
/* Call for a request with `as`. Returns false, and sets `answer`, if the request must wait. */
bool store_next_owner_act_as(store_fsm *fsm, store_user *user, Mesh__Msg *answer);
/* Call for a login with a valid token. Returns false, and sets `answer`, if the login must wait. */
bool store_next_owner_log_in(store_fsm *fsm, store_user *user, Mesh__Msg *answer);
/* Call before the user is registered. */
void store_next_owner_register(store_fsm *fsm, store_user *user);
/* Call when the user's inbox gets the user's own message. */
void store_next_owner_on_message(store_fsm *fsm, store_user *user, const Mesh__Entry *message);
/* Call when the erasure has finished. The ID may have been registered meanwhile. */
void store_next_owner_on_erased(store_fsm *fsm, store_user *user);

#endif
