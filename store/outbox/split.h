/* Groups the recipients of an entry by route. A route is a pair: the recipient's router, and the shard that stores the
 * recipient's inbox. The router sends one append request for each group (store_share). */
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

/* Borrows `ring` and `eras`. Pass store_fsm.eras, which holds an era for each slot. An era is a random history ID, and
 * an inbox position is valid only within its era. 0 means that the slot uses the shard's era. */
store_split *store_split_new(const mesh_ring *ring, const uint64_t *eras);
void store_split_destroy(store_split **split_p);

/* Returns the index of the route through `router` to `shard`. `router` is MESH_NO_PEER for users who currently have no
 * router. Indexes are assigned from 0 on first use, so that unused combinations of router and shard take no memory. */
size_t store_split_route(store_split *split, mesh_peer router, uint32_t shard);
/* Returns the index of the route that the users of this slot have in the current ring. */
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
/* Returns the added recipients, as one store_share for each pair of router and destination shard among them. The result
 * is valid until the next store_split_begin. */
store_share *store_split_end(store_split *split, size_t *n_p);

#endif
