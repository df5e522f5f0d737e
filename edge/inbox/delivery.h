/* Message delivery: forwards the inbox entries that routers push, and sends the clients' acks back. */
#ifndef EDGE_DELIVERY_H
#define EDGE_DELIVERY_H

#include "edge/common/types.h"
#include "mesh/msg/turn.h"

void edge_delivery_live(const mesh_turn *turn, edge_core *core, mesh_peer from, const Mesh__Live *live);
void edge_delivery_heads(const mesh_turn *turn, edge_core *core, mesh_peer from, const Mesh__SessionHeads *heads);
void edge_delivery_replaced(const mesh_turn *turn, edge_core *core, mesh_peer from, const Mesh__Replaced *replaced);
void edge_delivery_acks(const mesh_turn *turn, edge_core *core); /* sends the queued acks, one per session */

#endif
