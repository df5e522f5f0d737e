/* Registered users, their password hashes, profiles and daily quotas. Requires STORE_GROUP_LEVEL_CONVERSATION.
 *
 * With `cluster.users = known`, only registered users can be sent messages or added to groups (store_chat_quota_check).
 * Most users register by attaching a device, and the device row is the record of that. The account row (table 'z')
 * records users who have registered without a device. That happens when a user sends an HTTP request with a token or
 * creates an account, or when the application adds the user.
 *
 * The account row also tracks daily quotas, such as uploaded bytes and directory lookups. The quotas are therefore
 * shared by all edges, and restarting an edge does not reset them.
 *
 * The password hash is in the same row. The edge fetches the hash and verifies the password, because verification would
 * take too much CPU time on a store. The application's backend may set an initial password for any user with user_put,
 * which requires STORE_GROUP_LEVEL_APPS.
 *
 * A user who deletes their account is unregistered until they return with a new token. Sign-up accepts only an ID
 * that has never been active, so the ID of a deleted account cannot be used to sign up again. */
#ifndef STORE_ACCOUNT_H
#define STORE_ACCOUNT_H

#include "store/apply/model/fsm_state.h"

/* Danger: these values affect how log entries are applied. To change one, follow rule 6 in proto/README.md. */
#define STORE_QUOTA_PERIOD_MS (24u * 3600 * 1000) /* quota period; it starts with the first counted request */
/* Number of recently charged request IDs to remember (8 bytes each), so that a retried request is charged only once.
 * A session has at most this many requests in flight (EDGE_REQUESTS_MAX), so the list covers every request that it
 * may retry after an outage. */
#define STORE_QUOTA_REQUESTS 128

#define STORE_PASSWORD_MAX 127 /* maximum hash length; libsodium uses 128 bytes including the NUL */

/* Sets *registered_p to whether the user is registered. Errors: MESH_CORRUPT. */
mesh_err store_account_is_registered(store_fsm *fsm, mesh_arena *arena, store_user *user, bool *registered_p);
/* Sets *deleted_p to whether the user's account is deleted, and has not been reactivated. Errors: MESH_CORRUPT. */
mesh_err store_account_is_deleted(store_fsm *fsm, mesh_arena *arena, store_user *user, bool *deleted_p);
/* Returns true from level 17 if the user's account is deleted, but lacks the mark (store/apply/user/deleted_mark.h).
 * Sets fsm->error if a row is unreadable. */
bool store_account_lacks_deleted_mark(store_fsm *fsm, mesh_arena *arena, const char *id);
/* Sets *never_p to true if the user is not registered and has never done anything, such as writing in a chat, blocking
 * a user or adding a contact. Errors: MESH_CORRUPT. */
mesh_err store_account_is_unused(store_fsm *fsm, mesh_arena *arena, store_user *user, bool *never_p);
/* Sets *account_p to the value of Token.account for the user's account, or to 0 if there is none. Errors:
 * MESH_CORRUPT. */
mesh_err store_account_identity(store_fsm *fsm, mesh_arena *arena, const char *id, uint64_t *account_p);
/* Serves account_ask: returns the user's password hash, name and revocation time. */
store_fsm_reader store_account_read;
/* Responds with FAULT_UNAUTHORIZED, and says when the token was revoked, and whether a logout has ended it. `device`
 * is NULL over HTTP. */
void store_account_refuse_token(mesh_arena *arena, const store_user *user, const char *device, const Mesh__Token *token,
                                Mesh__Msg *answer);
/* Returns true if msg is a sign-up for an ID that has chats but no account. Those chats are meant for the ID's owner.
 * The leader rejects such a request before it logs it, so the rule needs no level. */
bool store_account_takes_invited_id(store_fsm *fsm, mesh_arena *arena, const Mesh__Msg *msg);
/* Serves `cards`: returns the profiles of the requested users, omitting those who are not registered. */
store_fsm_reader store_account_read_profiles;
/* Changes the password or deletes the account, if `revoke` asks for that. Both operations also revoke the user's
 * tokens, so they arrive as Revoke requests. Errors: FAULT_CONFLICT if the stored password hash differs from
 * revoke->was; FAULT_NOT_FOUND if there is no account; FAULT_UNAVAILABLE if a row is unreadable (see fsm->error). */
mesh_fault store_account_change(store_fsm *fsm, store_user *user, const Mesh__Revoke *revoke);

/* Charges `amount` to one of the user's daily quotas. Errors: FAULT_RATE_LIMITED if too little remains (see
 * fsm->message.quota_fault); FAULT_UNAVAILABLE if a row is unreadable (see fsm->error). */
mesh_fault store_account_charge_quota(store_fsm *fsm, const char *id, Mesh__SpendKind kind, uint64_t amount,
                                      uint64_t limit);

/* Clears the row of an erased user. The ID stays reserved. */
void store_account_erase(store_fsm *fsm, const store_user *user);

store_fsm_handler store_apply_user_add;
store_fsm_handler store_apply_card_set;
store_fsm_handler store_apply_spend;

/* Reads a user's profile. If `known` is set, only registered users have a profile, and *card_p is NULL for any other
 * user. Errors: MESH_CORRUPT. */
mesh_err store_account_read_card(store_fsm *fsm, mesh_arena *arena, const char *id, bool known, Mesh__Card **card_p);

/* Reads a user's avatar and metadata, and leaves both unchanged if the user has no profile. Returns false if the user
 * is on another shard. */
bool store_account_local_profile(store_fsm *fsm, mesh_arena *arena, const char *user, char **avatar_p,
                                 char **metadata_p);

#endif
