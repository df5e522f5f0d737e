/* edge/downlink.h: what routers push to sessions, and the acks that go back. */
#ifndef EDGE_DOWNLINK_H
#define EDGE_DOWNLINK_H

#include "edge/core.h"
#include "mesh/turn.h"

void edge_downlink_live(const mesh_turn *turn, edge_core *core, mesh_peer from, const Mesh__Live *live);
void edge_downlink_heads(const mesh_turn *turn, edge_core *core, mesh_peer from, const Mesh__SessionHeads *heads);
void edge_downlink_replaced(const mesh_turn *turn, edge_core *core, mesh_peer from, const Mesh__Replaced *replaced);
void edge_downlink_acks(const mesh_turn *turn, edge_core *core); /* those that wait, one per session */

#endif
