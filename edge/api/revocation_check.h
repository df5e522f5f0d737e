/* Token revocation check for single HTTP requests. These requests have no attach, so the edge queries the user's store
 * and runs the request when the store responds. An accepted token is cached for EDGE_REVOCATION_CHECK_MS.
 *
 * The store's response also contains the user's display name, which messages carry. The edge therefore queries the
 * store for writes with an API key as well.
 *
 * With `cluster.users = known`, the query also checks the existence of the user that an API key acts as. A mistyped
 * user ID then causes an error.
 *
 * With `cluster.users = known`, or with accounts enabled, a user's first request registers the user. Some users never
 * attach, because they only use HTTP or only the backend acts for them. Without this registration, anyone could sign up
 * with such a user's ID. */
#ifndef EDGE_REVOCATION_CHECK_H
#define EDGE_REVOCATION_CHECK_H

#include "edge/session/http_types.h"
#include "edge/upstream/pending.h"

/* how long an accepted token is cached; a revoked token thus stops working within 5 s */
#define EDGE_REVOCATION_CHECK_MS 4000

/* Returns true if the cluster registers unknown users on their first request. In that case, every request with an API
 * key also queries the user's store. */
bool edge_revocation_check_adds(const edge_core *core);
/* Returns true if the token of s is cached and the request can run now. Otherwise saves a copy of the request for
 * edge_revocation_check_take and queries the store, whose response goes to on_response. If the query cannot be sent,
 * responds with an error. */
bool edge_revocation_check_ask(const mesh_turn *turn, edge_core *core, edge_session *s, const edge_api_request *call,
                               edge_on_response *on_response);
/* Registers an unknown user before the request runs, if edge_revocation_check_adds is true. Call this when the store
 * has accepted the token. Returns true if the request must not run now: either the registration was sent and its
 * response will go to on_response, or the client got an error. */
bool edge_revocation_check_add(const mesh_turn *turn, edge_core *core, edge_session *s, const Mesh__Msg *answer,
                               edge_on_response *on_response);
/* Called when the store has accepted the token. Caches that result and returns the request that was saved during the
 * check. The returned request is valid until the end of this turn. */
edge_api_request edge_revocation_check_take(const mesh_turn *turn, edge_core *core, edge_session *s);
void edge_revocation_check_drop(edge_core *core, edge_session *s); /* frees the saved request, if any */

#endif
