/* mesh/msg/ring.h: which router owns a slot, and which shard stores it.
 *
 * slot -> router: by rendezvous (highest random weight) hashing over the live routers. The same routers, in any order,
 * give the same ring on every machine. When a router joins N - 1 others, about 1/N of the slots move to it.
 * slot -> shard: by the map, which comes with the ring and is kept by shard 0. A slot in no range belongs to shard 0.
 * Source: Thaler, Ravishankar, "Using Name-Based Mappings to Increase Hit Rates", 1998. */
#ifndef MESH_RING_H
#define MESH_RING_H

#include "mesh/conf/conf.h"
#include "mesh/wire.h"

typedef struct mesh_ring mesh_ring;

mesh_ring *mesh_ring_new(const mesh_conf *conf); /* epoch 0, no routers; conf is borrowed for the ring's life */
void mesh_ring_destroy(mesh_ring **ring_p);

/* Take over a newer ring. Routers that the config does not know are left out. On an error nothing changes.
 * Errors: MESH_STALE its epoch is not higher than this ring's; MESH_MALFORMED the map has a range that is not valid. */
MESH_MUST mesh_err mesh_ring_set(mesh_ring *ring, const Mesh__Ring *from);
uint64_t mesh_ring_epoch(const mesh_ring *ring);
/* Is this epoch so far above the ring's that a broken node has made it up? Whoever followed it would take no true ring
 * any more. A ring of epoch 0 knows nothing, and believes every epoch. */
bool mesh_ring_is_leap(const mesh_ring *ring, uint64_t epoch);
#define MESH_RING_LEAP 100000000 /* a ring change adds 1, a salvage of shard 0 adds 1,000,000 */
/* Put the map of a new cluster into set: one range of equal length for each shard. Borrows from arena. The map only
 * changes when a slot is moved: a shard that is added later has no slots at first. */
void mesh_ring_even_map(uint32_t shards, mesh_arena *arena, Mesh__RingSet *set);
/* The next ring, as a message: the epoch is one higher, and slot belongs to shard. Borrows from arena. */
Mesh__Ring *mesh_ring_moved(const mesh_ring *ring, mesh_slot slot, uint32_t shard, mesh_arena *arena);
/* This ring, as a message. Borrows from arena. */
Mesh__Ring *mesh_ring_message(const mesh_ring *ring, mesh_arena *arena);

mesh_peer mesh_ring_router(const mesh_ring *ring, mesh_slot slot); /* MESH_NO_PEER: no live router */
mesh_peer mesh_ring_router_of(const mesh_ring *ring, const char *qid);
mesh_slot mesh_ring_slot(const mesh_ring *ring, const char *qid); /* by the config's hash key */
uint32_t mesh_ring_shard(const mesh_ring *ring, mesh_slot slot);
uint32_t mesh_ring_shard_of(const mesh_ring *ring, const char *qid);
mesh_peer mesh_ring_store_of(const mesh_ring *ring, const char *qid); /* the first store of the id's shard; for tests */
bool mesh_ring_has(const mesh_ring *ring, mesh_peer router);
uint64_t mesh_ring_boot(const mesh_ring *ring, mesh_peer router); /* 0: the router is not in the ring */

#endif
