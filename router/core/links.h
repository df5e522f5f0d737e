/* Reports the router's connectivity: to shard 0, which routes around missing links (store/leader/reach.h), and to the
 * edges, which decide whether they can serve clients (edge/core/health.h). */
#ifndef ROUTER_LINKS_H
#define ROUTER_LINKS_H

#include "router/state/state.h"

/* Returns the report for a lease request, allocated from the turn's arena. */
Mesh__LinkReport *router_links_report(const mesh_turn *turn, const router_core *core);
/* Notifies the edges if the router has lost or regained its lease, or its last shard. Call periodically. */
void router_links_check(const mesh_turn *turn, router_core *core);
void router_links_edge_up(const mesh_turn *turn, router_core *core, mesh_peer edge);

#endif
