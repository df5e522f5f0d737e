/* Checks that the token of a single HTTP request has not been revoked.
 *
 * A WebSocket session gets this check when it attaches to its inbox, but a single HTTP request never attaches. The
 * edge therefore holds the request, queries the user's store, and runs the request when the store responds. An
 * accepted token is cached for EDGE_REVOCATION_CHECK_MS.
 *
 * The same query has five other purposes:
 * - It says whether the backend has marked the user as a guest, which restricts the token.
 * - It returns the user's display name, which messages carry. The edge therefore also sends the query for writes with
 *   an API key.
 * - It delays a request for an erased ID, whose chats show the erased user's history until the erasure has finished.
 *   The edge therefore also sends the query for every request that acts as another user.
 * - With `cluster.users = known`, it checks that the user named in an API key request's `as` field exists. A mistyped
 *   user ID then causes an error.
 * - With `cluster.users = known`, or with accounts enabled, it lets the edge register a user on their first request.
 *   Some users never attach, because they use only HTTP or only the backend acts for them. If they were not registered
 *   here, anyone could sign up with their ID. */
#ifndef EDGE_REVOCATION_CHECK_H
#define EDGE_REVOCATION_CHECK_H

#include "edge/session/http_types.h"
#include "edge/upstream/pending.h"

/* How long an accepted token is cached. Must stay below the documented 5 s within which a revocation takes effect. */
#define EDGE_REVOCATION_CHECK_MS 4000

/* Returns true if the cluster registers unknown users on their first request. The revocation query also reports whether
 * the user is registered. Such a cluster therefore runs the query for all API key requests too. */
bool edge_revocation_check_registers_users(const edge_core *core);
/* Starts the revocation check for the token of s. Returns true if the request can run now, because the token is in
 * the cache of accepted tokens. Otherwise returns false, saves a copy of the request for edge_revocation_check_take,
 * and queries the store. The store's response goes to on_response. If the query cannot be sent, the client gets an
 * error. */
bool edge_revocation_check_ask(const mesh_turn *turn, edge_core *core, edge_session *s, const edge_api_request *call,
                               edge_on_response *on_response);
/* Registers the user if the user is unknown and edge_revocation_check_registers_users is true, and marks a new guest.
 * Call this when the store has accepted the token. Returns true if the caller must not run the request now, because a
 * registration is in flight or the client got an error. The response to the registration goes to on_response. */
bool edge_revocation_check_add(const mesh_turn *turn, edge_core *core, edge_session *s, const Mesh__Msg *answer,
                               edge_on_response *on_response);
/* Called when the store has accepted the token. Caches that result and returns the request that was saved during the
 * check. The returned request is valid until the end of this event loop iteration. */
edge_api_request edge_revocation_check_take(const mesh_turn *turn, edge_core *core, edge_session *s);
void edge_revocation_check_drop(edge_core *core, edge_session *s); /* frees the saved request, if any */

/* Asks the user's store whether the user is banned. The query needs no token or session. Returns the query's
 * correlation ID, or 0 if the router is down. For a banned user, the store responds with the error `banned`. */
uint64_t edge_revocation_check_ban(edge_core *core, const char *user, mesh_out *out);

#endif
