/* Keeps ordinary users from acting as the user of an API key.
 *
 * That user (`app` by default) owns every chat that the backend creates. Users often choose their own IDs, so one of
 * them could choose this ID. A token from an identity provider can therefore never act as that user. With
 * edge.token_require_app_claim, our own tokens and one-time codes can do so only if they have the claim `app`, and the
 * ID stays reserved after the key is revoked. */
#ifndef EDGE_APP_USER_H
#define EDGE_APP_USER_H

#include "edge/auth/api_keys.h"
#include "edge/auth/jwt.h"
#include "edge/common/types.h"

/* Returns true if only credentials with the claim `app` may act as `user`, which is a qualified ID. */
bool edge_app_user_needs_claim(const edge_core *core, const char *user);
/* Whether a verified token or one-time code with these claims may act as `user`. */
bool edge_app_user_allows(const edge_core *core, const char *user, const edge_jwt_claims *claims);
/* Call this before the key set `next` replaces the current API keys. If `next` reserves a user ID that was not reserved
 * before, that user's sessions expire, so that their tokens are verified again. */
void edge_app_user_expire_sessions(edge_core *core, const edge_api_keys *next);

#endif
