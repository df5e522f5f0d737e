/* Keeps ordinary users from acting as the user of an API key.
 *
 * That user (`app` by default) owns every chat that the backend creates. Users often choose their own IDs, so one of
 * them could choose this ID. A token from an identity provider is therefore never accepted for that user.
 *
 * The setting edge.token_require_app_claim adds two rules. Tokens and one-time codes that the application signs are
 * accepted for that user only if they have the claim `app`. The user ID also stays reserved after the API key is
 * revoked. */
#ifndef EDGE_APP_USER_H
#define EDGE_APP_USER_H

#include "edge/auth/api_keys.h"
#include "edge/auth/jwt.h"
#include "edge/common/types.h"

/* Returns true if only credentials with the claim `app` may act as `user`, an ID with its tenant prefix. */
bool edge_app_user_needs_claim(const edge_core *core, const char *user);
/* Whether a verified token or one-time code with these claims may act as `user`. */
bool edge_app_user_allows(const edge_core *core, const char *user, const edge_jwt_claims *claims);
/* Call this before `next` replaces the current API keys. If `next` reserves a new user ID for a key, this expires
 * the open sessions of that user. Their tokens are then verified again under the new rules. */
void edge_app_user_expire_sessions(edge_core *core, const edge_api_keys *next);

#endif
