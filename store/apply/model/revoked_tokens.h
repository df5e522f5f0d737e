/* store/apply/model/revoked_tokens.h: tokens that do not let their user in any more.
 *
 * Edges check signatures, and keep nothing. What was revoked stands in the user's row: replicated, part of backups, and
 * moved with the slot. Every attach goes through the log, and names its token. So no edge can miss a revocation, and an
 * attach and a revocation have one order.
 *
 * The row has a time: tokens issued until then are void. One time is for all tokens of the user, others are for the use
 * by one device, or for one token by its jti. A token that does not say when it was issued counts as older.
 *
 * The one-time code of a link is a token that edges take only once: who uses it has it revoked. Rows of tokens and
 * codes that have ended by themselves make room for others. */
#ifndef STORE_REVOKED_TOKENS_H
#define STORE_REVOKED_TOKENS_H

#include "mesh/fault.h"
#include "mesh/wire.h"
#include "store.pb-c.h"
#include "store/apply/model/user.h"

/* Devices, single tokens and used codes of one user. Beyond, the oldest makes room: all tokens that were issued until
 * then are void, of whatever device. So nothing that was revoked is ever good again. Where tokens last for 30 days, it
 * ends nothing else, unless somebody revokes so many in that time. Danger: this number decides what a log entry does.
 * How to change it: proto/README.md, rule 6. */
#define STORE_REVOKED_TOKENS_MAX 32

/* device: NULL: the token of an HTTP request. token: NULL: nothing is known of it. */
bool store_revoked_tokens_is(const store_user *user, const char *device, const Mesh__Token *token);
/* Tokens for this device that were issued until then are void; 0: none are. */
uint64_t store_revoked_tokens_until(const store_user *user, const char *device);
/* Tokens issued until now_ms are void; the caller saves the user. */
void store_revoked_tokens_add(store_user *user, const Mesh__Revoke *revoke, uint64_t now_ms);

/* Somebody logs in by a one-time code; the caller saves the user. FAULT_CONFLICT: another request has used it.
 * FAULT_UNAUTHORIZED: it was revoked. FAULT_RATE_LIMITED: there is no room: all rows are of codes. */
mesh_fault store_revoked_tokens_use(store_user *user, const Mesh__CodeUse *use, uint64_t now_ms);

void store_revoked_tokens_load(store_user *user, const Store__UserRow *row);
/* rows and list, of STORE_REVOKED_TOKENS_MAX each, are used by *row until it is packed. */
void store_revoked_tokens_put(const store_user *user, Store__UserRow *row, Store__RevokedRow *rows,
                              Store__RevokedRow **list);
void store_revoked_tokens_free(store_user *user);

#endif
