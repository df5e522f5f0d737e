/* Sessions for HTTP requests. `caller` is the ID that the I/O layer assigns to each open request. */
#ifndef EDGE_HTTP_SESSION_H
#define EDGE_HTTP_SESSION_H

#include "edge/session/http_types.h"
#include "edge/session/session.h"

bool edge_http_session_has_capacity(const edge_core *core);
/* Creates a session in state EDGE_HELLO for this request. */
edge_session *edge_http_session_open(const mesh_turn *turn, edge_core *core, const edge_api_request *call);
/* Returns the request's token as a string in turn->arena; empty if there is none. */
const char *edge_http_session_token(const mesh_turn *turn, const edge_api_request *call);
/* Directs the session's next response to the HTTP request whose ID is `caller`. 0 means that no request is waiting. */
void edge_http_session_await(edge_core *core, edge_session *s, uint64_t caller);

#endif
