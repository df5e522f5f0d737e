/* Message delivery: forwards the inbox entries that routers push. */
#ifndef EDGE_DELIVERY_H
#define EDGE_DELIVERY_H

#include "edge/session/session.h"
#include "mesh/msg/turn.h"

void edge_delivery_live(const mesh_turn *turn, edge_core *core, mesh_peer from, const Mesh__Live *live);
/* Call after a state read has succeeded or failed. Requests the entries that have waited for it (state_feed.h). */
void edge_delivery_resume(edge_core *core, edge_session *s);
void edge_delivery_heads(const mesh_turn *turn, edge_core *core, mesh_peer from, const Mesh__SessionHeads *heads);
void edge_delivery_replaced(const mesh_turn *turn, edge_core *core, mesh_peer from, const Mesh__Replaced *replaced);

#endif
