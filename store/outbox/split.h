/* Groups the recipients of an entry by route. A route is the router that owns a user's slot together with the shard
 * that stores the user's inbox. The router sends one append request for each group (store_share). */
#ifndef STORE_SPLIT_H
#define STORE_SPLIT_H

#include <stddef.h>
#include <stdint.h>

#include "mesh/msg/ring.h"

typedef struct store_share { /* the recipients on one route */
    size_t route;
    size_t n_users;
    Mesh__Recipient **users; /* in the order in which they were added */
} store_share;

typedef struct store_split store_split;

/* Borrows ring and eras. `eras` is store_fsm.eras. For each slot, it holds the history ID (era) of the slot's inboxes,
 * or 0 if they use the shard's history ID. */
store_split *store_split_new(const mesh_ring *ring, const uint64_t *eras);
void store_split_destroy(store_split **split_p);

/* Returns the number of the route through `router` to `shard`. For a slot that no router owns, pass MESH_NO_PEER.
 * Routes are numbered from 0 in the order of their first use, so that unused combinations of router and shard take no
 * memory. */
size_t store_split_route(store_split *split, mesh_peer router, uint32_t shard);
/* Returns the number of the route for the users of this slot, according to the current ring. */
size_t store_split_route_of(store_split *split, mesh_slot slot);
mesh_peer store_split_router(const store_split *split, size_t route);
uint32_t store_split_shard(const store_split *split, size_t route);

#define STORE_SPLIT_ALL SIZE_MAX
/* Starts grouping a new set of recipients. Only the recipients on route `only` are kept; pass STORE_SPLIT_ALL to keep
 * all. */
void store_split_begin(store_split *split, size_t only);
/* Adds a recipient. `user` must stay valid while the result of store_split_end is in use. inbox_seq is the entry's
 * position in the user's inbox, or 0 if it is not there yet. Returns the recipient, which is valid until the next call,
 * or NULL if store_split_begin selected another route. */
Mesh__Recipient *store_split_add(store_split *split, const char *user, uint64_t prev, uint64_t inbox_seq);
/* Returns the recipients grouped by route, as one store_share for each route that has any. The result is valid until
 * the next store_split_begin. */
store_share *store_split_end(store_split *split, size_t *n_p);

#endif
