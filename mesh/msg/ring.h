/* The hash ring: determines which router owns a slot and which shard stores it.
 *
 * Slots are assigned to the live routers by rendezvous (highest random weight) hashing. The same routers, in any order,
 * give the same assignment on every node. When a router joins N - 1 others, about 1/N of the slots move to it.
 *
 * Slots are assigned to shards by the slot map, which shard 0 maintains and distributes with the ring. A slot that is
 * in no range belongs to shard 0.
 *
 * Source: Thaler, Ravishankar, "Using Name-Based Mappings to Increase Hit Rates", 1998. */
#ifndef MESH_RING_H
#define MESH_RING_H

#include "mesh/conf/conf.h"
#include "mesh/wire/wire.h"

typedef struct mesh_ring mesh_ring;

mesh_ring *mesh_ring_new(const mesh_conf *conf); /* epoch 0, no routers; conf is borrowed for the ring's life */
void mesh_ring_destroy(mesh_ring **ring_p);

/* Adopts a newer ring. A router that is missing from this node's config gets no slots. mesh_ring_message still lists
 * such a router, because other nodes may have it in their configs. Errors leave the ring unchanged: MESH_STALE if the
 * epoch of `from` is not higher than the current one; MESH_MALFORMED if the slot map has an invalid range. */
mesh_err mesh_ring_set(mesh_ring *ring, const Mesh__Ring *from);
/* Call after nodes were added to the config. Returns true if the ring already named one of the new nodes as a router.
 * That router now receives its slots. */
bool mesh_ring_nodes_added(mesh_ring *ring);
bool mesh_ring_has_unlisted(const mesh_ring *ring); /* the ring names a router that is not in the config */
uint64_t mesh_ring_epoch(const mesh_ring *ring);
/* Returns the cluster level: a feature level (mesh/version.h) that every node supports. It never decreases, and is 0
 * until all nodes have reached level 6. store/leader/leases.h describes how it is determined. */
uint32_t mesh_ring_level(const mesh_ring *ring);
/* Returns true if `epoch`, the version of a received ring, is so far ahead of this ring's epoch that it must come
 * from a faulty node. A node that adopted such an epoch would reject all genuine rings as outdated. While this
 * ring's epoch is 0, any epoch is accepted. */
bool mesh_ring_is_epoch_jump(const mesh_ring *ring, uint64_t epoch);
/* Largest plausible increase of the ring's epoch (its version number). For comparison, running `parley store salvage`
 * on shard 0 increases the epoch by 1,000,000. */
#define MESH_RING_EPOCH_JUMP_MAX 100000000
/* Fills set with the slot map of a new cluster: one range of equal length per shard, allocated from arena. The map
 * changes only when a slot is moved, so a shard added later starts without slots. */
void mesh_ring_even_map(uint32_t shards, mesh_arena *arena, Mesh__RingSet *set);
/* Returns a message with the ring that results from moving `slot` to `shard`. Its epoch is one higher than the current
 * epoch. Allocates from `arena`. */
Mesh__Ring *mesh_ring_moved(const mesh_ring *ring, mesh_slot slot, uint32_t shard, mesh_arena *arena);
/* Returns the ring as a message allocated from arena. */
Mesh__Ring *mesh_ring_message(const mesh_ring *ring, mesh_arena *arena);

mesh_peer mesh_ring_router(const mesh_ring *ring, mesh_slot slot); /* MESH_NO_PEER if no router is live */
mesh_peer mesh_ring_router_of(const mesh_ring *ring, const char *qid);
mesh_slot mesh_ring_slot(const mesh_ring *ring, const char *qid); /* hashes qid with cluster.hash_key */
uint32_t mesh_ring_shard(const mesh_ring *ring, mesh_slot slot);
uint32_t mesh_ring_shard_of(const mesh_ring *ring, const char *qid);
mesh_peer mesh_ring_store_of(const mesh_ring *ring, const char *qid); /* the first store of the id's shard; for tests */
bool mesh_ring_has(const mesh_ring *ring, mesh_peer router);
uint64_t mesh_ring_boot(const mesh_ring *ring, mesh_peer router); /* 0 if the router is not in the ring */

#endif
