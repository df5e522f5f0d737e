/* Distinguishes a member of the edge pool that drained from one that vanished: it froze, was killed or was cut off.
 *
 * An edge's last message says that it has drained. If its link goes down without that message, it has vanished. The
 * router passes each change on to the other edges, which report vanished members too, so that the report survives a
 * restart of all routers. The module performs no I/O. */
#ifndef ROUTER_POOL_H
#define ROUTER_POOL_H

#include "mesh/link/pool_members.h"
#include "mesh/msg/out.h"

typedef struct router_pool {
    const mesh_conf *conf; /* borrowed; all other fields start as zero */
    mesh_pool_members members;
    bool is_up[MESH_NODES_MAX]; /* by peer; only for edges */
} router_pool;

/* Each function ignores a peer that is not an edge. `started_ms` comes from the peer's hello. */
void router_pool_up(router_pool *pool, mesh_peer peer, uint64_t started_ms, mesh_ms now, mesh_out *out);
void router_pool_drained(router_pool *pool, mesh_peer peer, mesh_ms now, mesh_out *out);
void router_pool_down(router_pool *pool, mesh_peer peer, mesh_ms now, mesh_out *out);

#endif
