/* Compresses large downloads for clients that ask for it (docs/reference/protocol.md). */
#ifndef EDGE_COMPRESSION_H
#define EDGE_COMPRESSION_H

#include "edge/session/http_types.h"
#include "edge/session/session.h"

/* Compresses the session's next WebSocket message in place, if it qualifies. It then starts with a zero byte. */
void edge_compression_message(edge_core *core, edge_session_id session, mesh_time now);
/* Compresses an HTTP response, if it qualifies. s->queue must still describe its frames. */
void edge_compression_reply(const mesh_turn *turn, edge_core *core, const edge_session *s, edge_reply *reply);

#endif
