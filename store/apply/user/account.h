/* store/apply/user/account.h: who has come to this server, and the passwords of those who have an account here. It
 * begins with STORE_GROUP_LEVEL_CONVERSATION.
 *
 * With `cluster.users = known` nobody else can be written to, or put into a group: store_fsm_room asks. Most people
 * come with a device, whose row says it. A row of its own (table z) is for those who come without one: by a token of an
 * HTTP request, because the application adds them, or because they make an account.
 *
 * The same row has what is limited by the day: bytes that a user uploads, and ids that they look up. So the limit is
 * the same at all edges, and whoever restarts one gives nobody more.
 *
 * The same row has the password's hash. An edge asks for it, and decides: it takes a processor too long for a store.
 * The app's backend may give a first password to anybody, by a user_put. It needs STORE_GROUP_LEVEL_APPS.
 * Whoever deletes their account is not known any more until a new token brings them back. Nobody can make an account
 * with their id, nor with that of anybody else who has ever acted here. */
#ifndef STORE_ACCOUNT_H
#define STORE_ACCOUNT_H

#include "store/apply/model/fsm_state.h"

/* Danger: these numbers decide what a log entry does. How to change one: proto/README.md, rule 6. */
#define STORE_SPEND_MS (24u * 3600 * 1000) /* a user's day begins with the first thing that is counted in it */
/* Counted requests that are remembered, 8 bytes each, so that one that is repeated counts once. A session has no more
 * without an answer (EDGE_REQUESTS_MAX), so during an outage all that it repeats are among them. */
#define STORE_SPEND_REQUESTS 128

#define STORE_PASSWORD_MAX 127 /* bytes of a hash; libsodium's have 128 with the NUL */

/* Errors: MESH_CORRUPT. */
MESH_MUST mesh_err store_account_came(store_fsm *fsm, mesh_arena *arena, store_user *user, bool *came_p);
/* Has nobody acted as this user yet, with a device or without? Errors: MESH_CORRUPT. */
MESH_MUST mesh_err store_account_never_came(store_fsm *fsm, store_user *user, bool *never_p);
/* Answer account_ask. */
store_fsm_reader store_account_read;
/* Answer card_ask: what others see of a user. */
store_fsm_reader store_account_card;
/* Answer cards: those of these users who have come. */
store_fsm_reader store_account_cards;
/* A revocation may bring a new password, or end the account. FAULT_CONFLICT: the password is another one by now.
 * FAULT_NOT_FOUND: there is no account. FAULT_UNAVAILABLE: rows did not read back, see fsm->error. */
mesh_fault store_account_change(store_fsm *fsm, store_user *user, const Mesh__Revoke *revoke);

/* The user takes so much of what they may have in a day. FAULT_RATE_LIMITED: there is not so much left, see fsm->over.
 * FAULT_UNAVAILABLE: rows did not read back, see fsm->error. */
mesh_fault store_account_spend(store_fsm *fsm, const char *id, Mesh__SpendKind kind, uint64_t amount, uint64_t limit);

/* The user is erased: nothing of the row stays but that nobody else may have the id. */
void store_account_forget(store_fsm *fsm, const store_user *user);

store_fsm_handler store_apply_user_add;
store_fsm_handler store_apply_card_set;
store_fsm_handler store_apply_spend;

#endif
