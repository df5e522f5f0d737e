/* Token revocation check for single HTTP requests. They have no attach, so the edge queries the user's store and runs
 * the request after the response. The edge caches a positive result per token for EDGE_REVOCATION_CHECK_MS.
 *
 * The response also has the user's display name, which messages carry. The query is therefore made for writes with an
 * API key as well.
 *
 * With `cluster.users = known`, it also checks that the user that an API key acts for exists, so that a mistyped ID
 * causes an error.
 *
 * With that setting or with accounts, a user's first request registers them. This keeps others from signing up with the
 * ID of a user who only uses HTTP, or for whom only the backend acts. */
#ifndef EDGE_REVOCATION_CHECK_H
#define EDGE_REVOCATION_CHECK_H

#include "edge/session/http_types.h"
#include "edge/upstream/pending.h"

#define EDGE_REVOCATION_CHECK_MS 4000 /* a revoked token works for less than 5 s */

/* Whether a user's first request registers them. If so, all requests with an API key are checked as well. */
bool edge_revocation_check_adds(const edge_core *core);
/* Returns true if the token of s is cached and the request can run now. Otherwise this either responds with an error,
 * or saves a copy of the request for edge_revocation_check_take and queries the store, whose response goes to
 * on_response. */
bool edge_revocation_check_ask(const mesh_turn *turn, edge_core *core, edge_session *s, const edge_api_request *call,
                               edge_on_response *on_response);
/* Called when the store has accepted the token. If edge_revocation_check_adds, an unknown user is registered before the
 * request runs, and that response goes to on_response. Returns true in that case, or if the client got an error. */
bool edge_revocation_check_add(const mesh_turn *turn, edge_core *core, edge_session *s, const Mesh__Msg *answer,
                               edge_on_response *on_response);
/* Called when the check has passed. Caches the result and returns the saved request, valid for this turn. */
edge_api_request edge_revocation_check_take(const mesh_turn *turn, edge_core *core, edge_session *s);
void edge_revocation_check_drop(edge_core *core, edge_session *s); /* frees the saved request, if any */

#endif
