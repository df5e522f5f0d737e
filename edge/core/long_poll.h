/* edge/core/long_poll.h: sessions without a WebSocket: their socket is one HTTP request after the other.
 *
 * Every poll begins with `hello`, so it can go to any edge. What makes this cheap is that the edge keeps the session
 * for EDGE_LONG_POLL_GAP_MS after each answer: the next poll goes on with it, without an attach, if it names the last
 * answer that came (`hello.last`) and brings the cursor that this answer led to. The edge keeps the last answer until
 * then, and gives it again to a poll that names the one before: it was lost, or the client sent more frames before it
 * came.
 *
 * Whatever else comes begins a new session, from the cursor that the client has: the edge was restarted, or the poll
 * went to another one. The router then replaces the old session, as at any reconnect. So nothing rests on an edge's
 * memory.
 *
 * If each poll goes to another edge, each begins a session. Danger: if each was answered at once, with `welcome` alone,
 * the client would never hear of the entries and answers that come a moment later. So `welcome` waits for them or for
 * news, if the client knows already that sessions begin (`hello.patient`): each answer costs an attach then, and a
 * message is there as soon as with one edge.
 *
 * A session holds what waits for the client (EDGE_SENDQ_MAX, EDGE_ANSWERS_MAX) and the last answer, which may be as
 * much, for EDGE_LONG_POLL_GAP_MS at most.
 *
 * A poll is answered as soon as there is something for it, and after EDGE_LONG_POLL_WAIT_MS in any case: proxies give
 * up after 30 to 60 s. A later poll of the same session ends the wait of the earlier one, which is answered `replaced`.
 */
#ifndef EDGE_LONG_POLL_H
#define EDGE_LONG_POLL_H

#include "edge/session/http_types.h"
#include "edge/session/session.h"

#define EDGE_LONG_POLL_WAIT_MS 25000 /* an empty answer after so long */
#define EDGE_LONG_POLL_GAP_MS 10000  /* without a poll for so long, the session ends */

/* The wait or the session is over: s->web->until has come. */
void edge_long_poll_due(const mesh_turn *turn, edge_core *core, edge_session *s);
MESH_MUST mesh_err edge_long_poll_take(const mesh_turn *turn, edge_core *core, const edge_api_request *call);
MESH_MUST mesh_err edge_long_poll_take_events(const mesh_turn *turn, edge_core *core, const edge_api_request *call);
/* Append what tells the client which answer this is, and remember it. */
void edge_long_poll_sign(const mesh_turn *turn, edge_core *core, edge_session *s);

#endif
