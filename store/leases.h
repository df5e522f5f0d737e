/* store/leases.h: which routers are live. The leader of shard 0 decides it.
 *
 * Every router renews its lease. The ring changes, through the log, when a router does not renew in time, when it
 * leaves, and when it returns with another boot number. Time in which this store itself did not run (a stopped process,
 * a slow disk) extends every lease: no router could have renewed meanwhile. */
#ifndef STORE_LEASES_H
#define STORE_LEASES_H

#include "mesh/clock.h"
#include "mesh/msg/ring.h"

typedef struct store_leases store_leases;

store_leases *store_leases_new(const mesh_conf *conf, const mesh_ring *ring); /* both borrowed */
void store_leases_destroy(store_leases **leases_p);

void store_leases_start(store_leases *leases, mesh_time now); /* every router of the ring gets a full lease */
/* This store runs now. Call it first in each turn and for each message: a long time between two calls extends the
 * leases. */
void store_leases_tick(store_leases *leases, mesh_time now);
/* Errors: MESH_MALFORMED from is no router, or the lease names another node. */
MESH_MUST mesh_err store_leases_renew(store_leases *leases, mesh_peer from, const Mesh__Lease *lease, mesh_time now);
/* Does the ring have to change? Then set gets the live routers, by name; it borrows from arena. If there was no ring
 * yet, set also gets the map: the slots divided evenly among the shards of the config. */
bool store_leases_differ(store_leases *leases, mesh_time now, mesh_arena *arena, Mesh__RingSet *set);
mesh_ms store_leases_deadline(const store_leases *leases); /* when to call store_leases_differ again */

#endif
