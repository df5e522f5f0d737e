/* edge/api/revocation_check.h: was the token of an HTTP call revoked? A call has no attach, so the edge asks the user's
 * store, and does the call when the store has answered. Its yes is good for EDGE_REVOCATION_CHECK_MS, for this token at
 * this edge.
 *
 * The answer has the user's name, too, which messages bear. So it is also asked about calls with an API key that write.
 *
 * With `cluster.users = known` it also asks about whom an API key acts for: whoever mistypes an id is told so.
 *
 * With `known`, and with accounts, a first call makes its user known. So nobody can sign up with the id of somebody who
 * comes by HTTP alone, or for whom the app acts. */
#ifndef EDGE_REVOCATION_CHECK_H
#define EDGE_REVOCATION_CHECK_H

#include "edge/session/http_types.h"
#include "edge/upstream/pending.h"

#define EDGE_REVOCATION_CHECK_MS 4000 /* so a revoked token is good for less than 5 s */

/* Do first calls make their users known? Then those with an API key are asked about, too. */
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
/* The store has admitted s. The call that waited, valid for this turn. */
edge_api_request edge_revocation_check_take(const mesh_turn *turn, edge_core *core, edge_session *s);
void edge_revocation_check_drop(edge_core *core, edge_session *s); /* the session ends */

#endif
