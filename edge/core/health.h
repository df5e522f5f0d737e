/* Decides whether missing links keep this edge from serving its clients, and sends the clients to other edges.
 *
 * The edge is cut off in two cases:
 * - It cannot reach a router that shard 0 keeps in the ring. Other edges then reach that router (store/leader/reach.h).
 * - No router that it reaches has a lease, and it appears to be on the wrong side of a partition.
 *
 * An edge that reaches every router is never cut off. A failed shard affects all edges alike, so moving clients would
 * not help. */
#ifndef EDGE_HEALTH_H
#define EDGE_HEALTH_H

#include "edge/session/session.h"

/* How long a fault must last beyond store.lease_ms. Shard 0 needs this time to route around it. */
#define EDGE_HEALTH_GRACE_MS 3500

void edge_health_init(edge_core *core);
void edge_health_fini(edge_core *core);
/* Records a router's state. Pass NULL when its link comes up. */
void edge_health_router(edge_core *core, mesh_peer router, const Mesh__RouterState *state);
/* Call when a link, the ring or the node list has changed. */
void edge_health_changed(edge_core *core);
/* Updates core->cut_off and core->sends_away, and closes sessions. Returns the next deadline. */
mesh_ms edge_health_turn(const mesh_turn *turn, edge_core *core);

#endif
