/* edge/core/sse.h: server-sent events, for those who only read: GET /v1/events?device=… (WHATWG HTML, section 9.2).
 *
 * They are a poll in other clothes (edge/core/long_poll.h). An answer is a stream of events that ends, and every client
 * of this kind then comes again by itself, with the id of the last event (Last-Event-ID). This id is the cursor with
 * what `hello.last` says. So nothing is kept here either, any edge will do, and an answer counts as received when the
 * next request names it. */
#ifndef EDGE_SSE_H
#define EDGE_SSE_H

#include "edge/session/http_types.h"
#include "edge/session/session.h"

#define EDGE_SSE_ID_MAX 120  /* bytes of Last-Event-ID; a longer one is as none */
#define EDGE_SSE_RETRY_MS 10 /* a client waits so long before it comes again; unless it is told so, seconds */

/* Append the poll's `hello` that this request stands for. */
void edge_sse_put_hello(const mesh_turn *turn, const edge_api_request *call, mesh_buf *out);
/* Make a stream of events of the answer's frames. A refusal for now becomes one that says when to come again: whatever
 * is not 200 would end the client. */
void edge_sse_wrap(const edge_session *s, edge_reply *reply);

#endif
