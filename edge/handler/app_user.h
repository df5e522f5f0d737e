/* Keeps ordinary users from acting as the default user of an API key.
 *
 * That user (`app` unless configured otherwise) owns every chat that the backend creates. Users often choose their own
 * IDs, so one of them could choose this ID. Therefore:
 * - Only a token or one-time code that the application signed with the claim `app` may act as a key's user.
 * - A request with an API key needs the field `app_user` to act as such a user, or to export, erase or ban one. The
 *   backend may be passing on the ID of a customer.
 * - The user ID stays reserved after the API key is revoked. */
#ifndef EDGE_APP_USER_H
#define EDGE_APP_USER_H

#include "edge/auth/api_keys.h"
#include "edge/auth/jwt.h"
#include "edge/common/types.h"
#include "edge/session/ctx.h"

/* Returns true if only credentials with the claim `app` may act as `user`, an ID with its tenant prefix. */
bool edge_app_user_needs_claim(const edge_core *core, const char *user);
/* Whether a verified token or one-time code with these claims may act as `user`. */
bool edge_app_user_allows(const edge_core *core, const char *user, const edge_jwt_claims *claims);
/* Returns true if `user` belongs to an API key, and the request, which must have a key, lacks the field `app_user`. */
bool edge_app_user_lacks_flag(const edge_ctx *ctx, const char *user);
/* In that case, responds with an error about `field`, and returns true. */
bool edge_app_user_rejects(const edge_ctx *ctx, const char *field, const char *user);
/* Call this before `next` replaces the current API keys. If `next` makes an ordinary user ID the user of an API key,
 * expires that user's open sessions. They then need a token with the claim `app`. */
void edge_app_user_expire_sessions(edge_core *core, const edge_api_keys *next);

#endif
