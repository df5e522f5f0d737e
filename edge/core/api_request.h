/* Entry points of the core for HTTP requests to /v1. There are two kinds:
 *
 * - A single request, such as POST /v1/send or GET /v1/history?chat=..., is one frame of the client protocol. It gets
 *   its own session (EDGE_SINGLE_REQUEST), which has a user but no device or inbox and ends with the response.
 * - A long poll, POST /v1/poll, carries frames in both directions for clients that cannot use a WebSocket. Successive
 *   polls share one ordinary session (edge/core/long_poll.h). GET /v1/events is the receive-only variant
 *   (edge/core/sse.h).
 *
 * The I/O layer gives each request an ID, `caller`, and uses it to find the connection for the response. Every request
 * gets a response, unless the I/O layer reports that its connection has closed. */
#ifndef EDGE_API_REQUEST_H
#define EDGE_API_REQUEST_H

#include "edge/session/http_types.h"
#include "edge/session/session.h"

/* Returns true if `token` is a valid token or API key. Also returns true if the token's signing key is unknown but can
 * still be fetched (edge/core/key_wait.h). A request may have a body larger than EDGE_HELLO_FRAME_MAX only if it passes
 * this check. `address` is the client address, as in edge_api_request. */
bool edge_api_request_has_valid_token(edge_core *core, mesh_slice token, uint64_t address, mesh_time now);
/* Handles a request. Returns MESH_FULL if the edge accepts no more sessions; the request then gets no response. */
mesh_err edge_api_request_take(edge_core *core, const edge_api_request *call, mesh_time now, mesh_out *out);
/* While the edge fetches token verification keys, it holds the HTTP requests and WebSocket messages that need them
 * (edge/core/key_wait.h). This function handles that input once the wait is over. Call it in every event loop
 * iteration. Returns the next deadline. */
mesh_ms edge_api_request_release_held(edge_core *core, mesh_time now, mesh_out *out);
/* If an HTTP response is ready, stores it in *reply and returns true. In every event loop iteration, call this until it
 * returns false. */
bool edge_api_request_next(edge_core *core, mesh_time now, mesh_out *out, edge_reply *reply);
/* Reports that the connection of a request has closed. */
void edge_api_request_gone(edge_core *core, uint64_t caller, mesh_time now, mesh_out *out);

/* Builds the error response for a request that never reaches the core. A NULL detail selects the default message. */
void edge_api_request_refuse(uint32_t fault, const char *detail, edge_reply *reply);

#endif
