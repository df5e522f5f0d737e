/* Token revocation.
 *
 * Edges only verify signatures and keep no state. Revocations are stored in the user's row, so they are replicated,
 * backed up and moved with the slot. When a device attaches, the request goes through the Raft log and identifies the
 * device's token. Attach requests and revocations are thus totally ordered, and a revocation applies on every edge.
 *
 * A revocation is a timestamp: tokens issued up to that time are invalid. One timestamp covers all of the user's
 * tokens. Each additional record covers the tokens of one device, or a single token identified by its jti. A token
 * without an issue time is treated as older than any revocation.
 *
 * A token without a `device` claim is *unbound*: it works under any device ID. From level 16, a device's row therefore
 * records its latest unbound token, and revoking the device revokes that token too. A *bare* token has no jti either,
 * and only its issue time identifies it. The user's earlier bare tokens end with it.
 *
 * From level 16, a revocation also records whether it is a *logout*: `device.logout`, `account.logout`,
 * `account.delete` or an erasure. A client erases its data when a logout has ended its token, so no other revocation
 * may count as one. The logout of a device counts only for that device, although it may end the tokens of others.
 *
 * The one-time code in a login link is a token that is revoked when it is first used. Records of tokens and codes that
 * have expired are removed to make space. */
#ifndef STORE_REVOKED_TOKENS_H
#define STORE_REVOKED_TOKENS_H

#include "mesh/wire/fault.h"
#include "mesh/wire/wire.h"
#include "store.pb-c.h"
#include "store/apply/model/user.h"

/* Maximum revocation records per user. A record covers a device, a single token or a redeemed login code. When the list
 * is full, the oldest record is removed. To keep that record's tokens invalid, all of the user's tokens issued up to
 * the record's time are revoked, on every device. With tokens that last 30 days, this revokes an unexpired token only
 * if the user fills the list within 30 days. Danger: this value affects how log entries are applied. To change it,
 * follow rule 6 in proto/README.md. */
#define STORE_REVOKED_TOKENS_MAX 32

/* Returns true if the token is revoked. `device` is NULL for an HTTP request. `token` is NULL if nothing is known about
 * it. */
bool store_revoked_tokens_contains(const store_user *user, const char *device, const Mesh__Token *token);
/* Returns the time of the token's latest revocation, or 0 if it is not revoked. The arguments are the same. */
uint64_t store_revoked_tokens_time(const store_user *user, const char *device, const Mesh__Token *token);
/* Returns true if a logout has ended the token. The arguments are those of store_revoked_tokens_contains. */
bool store_revoked_tokens_logged_out(const store_user *user, const char *device, const Mesh__Token *token);
/* Returns the issue time up to which this device's tokens are revoked, or 0 if none are. */
uint64_t store_revoked_tokens_until(const store_user *user, const char *device);
/* Revokes the matching tokens issued up to now_ms, and the unbound token of `login`, which may be NULL. Those
 * issued up to logged_out_ms, which is at most now_ms, count as logged out. `level` is the shard's. The caller saves
 * the user. */
void store_revoked_tokens_add(store_user *user, const Mesh__Revoke *revoke, const store_login *login,
                              uint64_t logged_out_ms, uint64_t now_ms, uint32_t level);

/* Redeems a one-time login code. The caller saves the user. Errors: FAULT_CONFLICT if another request has used the
 * code; FAULT_UNAUTHORIZED if the code was revoked; FAULT_RATE_LIMITED if the user already has STORE_REVOKED_TOKENS_MAX
 * redeemed codes that have not expired. */
mesh_fault store_revoked_tokens_use(store_user *user, const Mesh__CodeUse *use, uint64_t now_ms);

void store_revoked_tokens_load(store_user *user, const Store__UserRow *row);
/* Copies the revocations into *row. `rows` and `list` need STORE_REVOKED_TOKENS_MAX elements each, and must stay valid
 * until *row is packed. */
void store_revoked_tokens_put(const store_user *user, Store__UserRow *row, Store__RevokedRow *rows,
                              Store__RevokedRow **list);
void store_revoked_tokens_free(store_user *user);

#endif
