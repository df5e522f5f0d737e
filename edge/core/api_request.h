/* edge/core/api_request.h: HTTP requests to /v1 at the edge's core. Each is one of two things:
 *
 *   a call   POST /v1/send, GET /v1/history?chat=…: one frame of the client protocol, and its answer. It gets a session
 *            of its own (EDGE_ASKING) that has a user, but no device and no inbox, and ends with the answer.
 *   a poll   POST /v1/poll: the frames of a WebSocket in both directions, for those whose network lets no WebSocket
 *            through. It belongs to an ordinary session, whose socket is one request after the other
 * (edge/core/long_poll.h).
 *
 * GET /v1/events is a poll of those who only read (edge/core/sse.h).
 *
 * The shell gives each request a number, `caller`, and finds its connection by it when the answer comes. Every request
 * is answered, unless the shell says that its connection is gone. */
#ifndef EDGE_API_REQUEST_H
#define EDGE_API_REQUEST_H

#include "edge/session/http_types.h"
#include "edge/session/session.h"

/* Is this a good token? Then more than EDGE_HELLO_FRAME_MAX may follow. address: as in edge_api_request. */
bool edge_api_request_knows(edge_core *core, mesh_slice token, uint64_t address, mesh_time now);
/* Errors: MESH_FULL no more sessions are taken here; there will be no answer. */
MESH_MUST mesh_err edge_api_request_take(edge_core *core, const edge_api_request *call, mesh_time now, mesh_out *out);
/* The next answer; false: there is none now. Once per turn until it is false. */
bool edge_api_request_next(edge_core *core, mesh_time now, mesh_out *out, edge_reply *reply);
void edge_api_request_gone(edge_core *core, uint64_t caller, mesh_time now, mesh_out *out); /* nobody waits any more */

/* The answer to a request that the core does not get. detail NULL: the fault's own message. */
void edge_api_request_refuse(uint32_t fault, const char *detail, edge_reply *reply);

#endif
