/* edge/core/response.h: how requests to the mesh end: with an answer, without one in time, or with their router. */
#ifndef EDGE_RESPONSE_H
#define EDGE_RESPONSE_H

#include "edge/handler/handle_media.h"
#include "mesh/fault.h"

void edge_response_take(const mesh_turn *turn, edge_core *core, mesh_peer from, const Mesh__Msg *msg, size_t size);
void edge_response_expire(const mesh_turn *turn, edge_core *core);
/* Answer unavailable to all clients whose requests wait for peer; edge/inbox/attach.h takes care of the attaches. */
void edge_response_lost(const mesh_turn *turn, edge_core *core, mesh_peer peer);

/* It is marked, so its message can leave. */
void edge_response_marked(edge_core *core, const edge_media_named *named, mesh_time now, mesh_out *out);
/* It cannot be marked, so its message does not leave: its client is told to send it again. */
void edge_response_not_marked(edge_core *core, const edge_media_named *named, mesh_time now, mesh_out *out);

#endif
