/* Long polling: a session whose transport is a series of HTTP requests instead of a WebSocket.
 *
 * Every poll begins with `hello`, so any edge can serve it. To make that cheap, the edge keeps the session for
 * EDGE_LONG_POLL_GAP_MS after each response. If the next poll acknowledges the last response (`hello.last`) and has the
 * matching inbox cursor, it resumes the session without a new attach (inbox subscription). If the poll acknowledges the
 * second-to-last response instead, the edge repeats the last response. That happens when the last response was lost, or
 * when the client sent more frames before receiving it.
 *
 * Any other poll starts a new session from the client's cursor, for example after an edge restart or on another edge.
 * The router then replaces the old session, as on any reconnect, so correctness never depends on an edge's memory.
 *
 * If every poll reaches a different edge, every poll starts a new session, whose first event is `welcome`. If each edge
 * responded at once with only `welcome`, the client would never receive any later event. To avoid this, a client that
 * expects new sessions sets `hello.patient`, and the edge defers `welcome` until it has another event to send. Each
 * response then costs an attach, but messages arrive as quickly as with a single edge.
 *
 * Between polls, a session keeps its send queue (EDGE_SENDQ_MAX, EDGE_SENDQ_HARD_MAX) and its last response, which can
 * be as large as the queue. It holds this memory for at most EDGE_LONG_POLL_GAP_MS.
 *
 * A poll returns as soon as there is an event. It waits at most EDGE_LONG_POLL_WAIT_MS, because proxies time out after
 * 30 to 60 seconds. If a newer poll arrives for the same session, the waiting poll ends with the error `replaced`. */
#ifndef EDGE_LONG_POLL_H
#define EDGE_LONG_POLL_H

#include "edge/session/http_types.h"
#include "edge/session/session.h"

#define EDGE_LONG_POLL_WAIT_MS 25000 /* an idle poll gets an empty response after this time */
#define EDGE_LONG_POLL_GAP_MS 10000  /* the session ends after this time without a poll */

/* Called at the long-polling deadline s->web->until. Closes the session if no poll is waiting, or if the store has not
 * yet accepted the session's token. Otherwise the waiting poll gets its response. */
void edge_long_poll_due(const mesh_turn *turn, edge_core *core, edge_session *s);
mesh_err edge_long_poll_take(const mesh_turn *turn, edge_core *core, const edge_api_request *call);
mesh_err edge_long_poll_take_events(const mesh_turn *turn, edge_core *core, const edge_api_request *call);
/* Queues the `polled` event, which ends a poll's response and gives that response a number. Also records the inbox
 * cursor that the client will have after receiving the response. */
void edge_long_poll_mark_response(const mesh_turn *turn, edge_core *core, edge_session *s);

#endif
