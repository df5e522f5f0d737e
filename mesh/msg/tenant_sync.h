/* Updates a copy of the tenant table (mesh/msg/tenant_table.h). The table follows the path of the ring: from the leader
 * of shard 0 to the routers, and from any router to the edges and to the leaders of the other shards.
 *
 * 1. Each Ring message announces the version of its sender's table. A sender repeats the ring after each change, and
 *    about once per second, which also retries the next two steps. A cluster that never had a row sends nothing more.
 * 2. A receiver whose copy differs, and is not newer, sends a TenantPull.
 * 3. The sender responds with a TenantDiff. Steps 2 and 3 repeat until the copy is complete.
 *
 * A version starts with the ring's epoch, which a restore raises. A restored table therefore replaces every copy, while
 * a router that was cut off cannot bring an old one back. */
#ifndef MESH_TENANT_SYNC_H
#define MESH_TENANT_SYNC_H

#include "mesh/msg/ring.h"
#include "mesh/msg/tenant_table.h"
#include "mesh/msg/turn.h"

#define MESH_TENANT_SYNC_ANNOUNCE_MS 1000
#define MESH_TENANT_SYNC_RETRY_MS 900 /* a pull without a response delays the next one this long */

/* Starts zeroed. */
typedef struct mesh_tenant_sync {
    mesh_ms retry_at; /* 0 unless a pull is pending */
    uint64_t digest;  /* of the table at the last pull */
    mesh_peer source; /* the last peer that announced a different table */
    bool again;       /* it did so while the pull was pending */
} mesh_tenant_sync;

/* In these functions, `own` is this node's ring, and `ring` is a received one. */

/* ---- the sender ---- */

/* Like mesh_ring_message, with the table's version. */
Mesh__Ring *mesh_tenant_sync_announce(const mesh_tenant_table *table, const mesh_ring *own, mesh_arena *arena);
/* Responds to a pull, unless this node is still loading the table. Errors: MESH_MALFORMED. */
mesh_err mesh_tenant_sync_serve(const mesh_turn *turn, const mesh_tenant_table *table, const mesh_ring *own,
                                mesh_peer from, const Mesh__TenantPull *pull);

/* ---- the receiver ---- */

/* Sends a pull if the ring announces other rows. */
void mesh_tenant_sync_on_ring(const mesh_turn *turn, mesh_tenant_sync *sync, const mesh_tenant_table *table,
                              const mesh_ring *own, mesh_peer from, const Mesh__Ring *ring);
/* Adopts the ring's version if it is a later one with the same rows. Not for a store, whose copy changes only through
 * its log. */
void mesh_tenant_sync_confirm(mesh_tenant_table *table, const mesh_ring *own, const Mesh__Ring *ring);
/* Returns true if a router or an edge must not adopt its first ring yet, because it lacks the table. A node without a
 * ring serves no requests, so a restart never admits a suspended tenant. */
bool mesh_tenant_sync_is_loading(const mesh_tenant_table *table, const mesh_ring *own, const Mesh__Ring *ring);
/* Returns MESH_OK if the diff should be applied. Errors: MESH_MALFORMED; MESH_STALE if it is old or was not pulled. */
mesh_err mesh_tenant_sync_check(const mesh_tenant_sync *sync, const mesh_tenant_table *table, const mesh_ring *own,
                                const Mesh__TenantDiff *diff);
/* Call after applying a diff. Sends another pull if more is missing. */
void mesh_tenant_sync_on_applied(const mesh_turn *turn, mesh_tenant_sync *sync, const mesh_tenant_table *table,
                                 const mesh_ring *own);

#endif
