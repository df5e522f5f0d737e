/* store/outbox/split.h: who gets an entry, by route: the router that owns a user's slot and the shard that stores their
 * inbox. The router makes one append of what one route gets. */
#ifndef STORE_SPLIT_H
#define STORE_SPLIT_H

#include <stddef.h>
#include <stdint.h>

#include "mesh/msg/ring.h"

typedef struct store_share { /* of one route */
    size_t route;
    size_t n_users;
    Mesh__Recipient **users; /* by id, if they were added so */
} store_share;

typedef struct store_split store_split;

/* Both are borrowed. eras: of inboxes, by slot; 0: the shard's own. */
store_split *store_split_new(const mesh_ring *ring, size_t n_peers, const uint64_t *eras);
void store_split_destroy(store_split **split_p);

/* The number of the route by this router (MESH_NO_PEER: nobody owns the slot now) to this shard. Numbers are dense: all
 * routes to shard 0 come first, then those to shard 1. */
size_t store_split_route(const store_split *split, mesh_peer router, uint32_t shard);
size_t store_split_route_of(const store_split *split, mesh_slot slot); /* by the ring as it is */

#define STORE_SPLIT_ALL SIZE_MAX
void store_split_begin(store_split *split, size_t only); /* users of other routes are left out */
/* user: borrowed as long as the shares are used. inbox_seq: where the entry is in this user's inbox; 0: not yet. */
void store_split_add(store_split *split, const char *user, uint64_t prev, uint64_t inbox_seq);
/* One share for each route that got a user, borrowed until the next begin. */
store_share *store_split_end(store_split *split, size_t *n_p);

#endif
