/* edge/session/http_session.h: sessions of HTTP requests. The shell knows each request by a number, its caller. */
#ifndef EDGE_HTTP_SESSION_H
#define EDGE_HTTP_SESSION_H

#include "edge/session/http_types.h"
#include "edge/session/session.h"

bool edge_http_session_has_room(const edge_core *core);
/* A session for this caller, in EDGE_HELLO. */
edge_session *edge_http_session_open(const mesh_turn *turn, edge_core *core, const edge_api_request *call);
const char *edge_http_session_token(const mesh_turn *turn, const edge_api_request *call); /* as a string; "": none */
void edge_http_session_await(edge_core *core, edge_session *s, uint64_t caller);          /* 0: nobody waits any more */

#endif
