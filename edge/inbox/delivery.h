/* Message delivery: forwards the inbox entries that routers push. */
#ifndef EDGE_DELIVERY_H
#define EDGE_DELIVERY_H

#include "edge/common/types.h"
#include "mesh/msg/turn.h"

void edge_delivery_live(const mesh_turn *turn, edge_core *core, mesh_peer from, const Mesh__Live *live);
void edge_delivery_heads(const mesh_turn *turn, edge_core *core, mesh_peer from, const Mesh__SessionHeads *heads);
void edge_delivery_replaced(const mesh_turn *turn, edge_core *core, mesh_peer from, const Mesh__Replaced *replaced);

#endif
