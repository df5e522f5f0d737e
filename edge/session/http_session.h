/* edge/caller.h: sessions of HTTP requests. The shell knows each request by a number, its caller. */
#ifndef EDGE_CALLER_H
#define EDGE_CALLER_H

#include "edge/session.h"
#include "edge/web.h"

bool edge_caller_has_room(const edge_core *core);
/* A session for this caller, in EDGE_HELLO. */
edge_session *edge_caller_open(const mesh_turn *turn, edge_core *core, const edge_call *call);
const char *edge_caller_token(const mesh_turn *turn, const edge_call *call); /* as a string; "": none */
void edge_caller_await(edge_core *core, edge_session *s, uint64_t caller);   /* 0: nobody waits any more */

#endif
