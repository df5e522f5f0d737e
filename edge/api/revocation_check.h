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
#include "edge/session/session.h"

#define EDGE_REVOCATION_CHECK_MS 4000 /* so a revoked token is good for less than 5 s */

/* Do first calls make their users known? Then those with an API key are asked about, too. */
bool edge_revocation_check_adds(const edge_core *core);
/* May s do this call now? False: the call was copied, and edge_revocation_check_take returns it; or it was answered. */
bool edge_revocation_check_ask(const mesh_turn *turn, edge_core *core, edge_session *s, const edge_api_request *call);
/* The store has admitted s. A user who never came is added before the call is done, if edge_revocation_check_adds.
 * True: that is under way, or the call is answered. */
bool edge_revocation_check_add(const mesh_turn *turn, edge_core *core, edge_session *s, const Mesh__Msg *answer);
/* The store has admitted s. The call that waited, valid for this turn. */
edge_api_request edge_revocation_check_take(const mesh_turn *turn, edge_core *core, edge_session *s);
void edge_revocation_check_drop(edge_core *core, edge_session *s); /* the session ends */

#endif
