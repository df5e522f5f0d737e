/* Completes pending mesh requests when a response arrives, the request times out, or its router goes down. */
#ifndef EDGE_RESPONSE_H
#define EDGE_RESPONSE_H

#include "edge/handler/handle_media.h"
#include "mesh/wire/fault.h"

void edge_response_take(const mesh_turn *turn, edge_core *core, mesh_peer from, const Mesh__Msg *msg, size_t size);
void edge_response_expire(const mesh_turn *turn, edge_core *core);
/* Sends FAULT_UNAVAILABLE for every client request that awaits a response from the router `peer`. Requests to attach a
 * session to its inbox are not affected; edge/inbox/attach.h handles them. */
void edge_response_lost(const mesh_turn *turn, edge_core *core, mesh_peer peer);

/* Called when an attachment has been marked as in use, which protects it from garbage collection. A message waits until
 * all of its attachments are marked. After the last one, this function sends the message to the router. */
void edge_response_marked(edge_core *core, const edge_media_use *use, mesh_time now, mesh_out *out);
/* Called when marking an attachment failed. Its messages are not sent, and their clients get FAULT_UNAVAILABLE. */
void edge_response_not_marked(edge_core *core, const edge_media_use *use, mesh_time now, mesh_out *out);

#endif
