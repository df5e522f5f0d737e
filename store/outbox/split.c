/* Groups the recipients of an entry by route (one router and one destination shard). The outbox sends one delivery
 * to each group. */
#include "store/outbox/split.h"

#include <stdlib.h>
#include <string.h>

#include "mesh/base/alloc.h"

typedef struct address {
    Mesh__Recipient recipient;
    size_t route;
} address;

typedef struct route_ends {
    mesh_peer router;
    uint32_t shard;
    /* The routes to one shard form a linked list. This is 1 + the index of the next older route to the same shard, or 0
     * if there is none. */
    uint32_t older;
} route_ends;

struct store_split {
    const mesh_ring *ring;
    route_ends *ends; /* indexed by route */
    size_t n_ends;
    /* For each shard, the head of its linked list in `ends`, as 1 + the index. 0 means that the list is empty. */
    uint32_t newest[MESH_NODES_MAX];
    uint32_t slot_route[MESH_SLOTS]; /* the route that each slot had when it was last looked up */
    const uint64_t *eras;
    size_t only;
    address *addresses;
    Mesh__Recipient **list; /* the recipients of all routes, grouped by route */
    size_t n, cap;
    size_t n_routes;
    size_t *share_of; /* indexed by route: 1 + the index of the route's store_share, or 0 if it has none */
    store_share *shares;
    size_t n_shares;
};

store_split *store_split_new(const mesh_ring *ring, const uint64_t *eras)
{
    store_split *split = mesh_alloc(sizeof *split);
    split->ring = ring;
    split->eras = eras;
    return split;
}

void store_split_destroy(store_split **split_p)
{
    store_split *split = *split_p;
    if (split != NULL) {
        free(split->addresses);
        free(split->list);
        free(split->ends);
        free(split->share_of);
        free(split->shares);
        free(split);
        *split_p = NULL;
    }
}

static bool connects(const store_split *split, size_t route, route_ends ends)
{
    return route < split->n_ends && split->ends[route].router == ends.router && split->ends[route].shard == ends.shard;
}

size_t store_split_route(store_split *split, mesh_peer router, uint32_t shard)
{
    for (uint32_t at = split->newest[shard]; at != 0; at = split->ends[at - 1].older) {
        if (split->ends[at - 1].router == router) {
            return at - 1;
        }
    }
    split->ends = mesh_realloc(split->ends, (split->n_ends + 1) * sizeof *split->ends);
    split->ends[split->n_ends++] = (route_ends){ router, shard, split->newest[shard] };
    split->newest[shard] = (uint32_t)split->n_ends;
    return split->n_ends - 1;
}

size_t store_split_route_of(store_split *split, mesh_slot slot)
{
    const route_ends ends = { mesh_ring_router(split->ring, slot), mesh_ring_shard(split->ring, slot), 0 };
    if (!connects(split, split->slot_route[slot], ends)) {
        split->slot_route[slot] = (uint32_t)store_split_route(split, ends.router, ends.shard);
    }
    return split->slot_route[slot];
}

mesh_peer store_split_router(const store_split *split, size_t route)
{
    return split->ends[route].router;
}

uint32_t store_split_shard(const store_split *split, size_t route)
{
    return split->ends[route].shard;
}

void store_split_begin(store_split *split, size_t only)
{
    split->n = 0;
    split->n_shares = 0;
    split->only = only;
}

static void reserve(store_split *split, size_t route)
{
    if (split->n == split->cap) {
        split->cap = split->cap == 0 ? 64 : 2 * split->cap;
        split->addresses = mesh_realloc(split->addresses, split->cap * sizeof *split->addresses);
        split->list = mesh_realloc(split->list, split->cap * sizeof *split->list);
    }
    if (route >= split->n_routes) {
        size_t n = route + 1;
        split->share_of = mesh_realloc(split->share_of, n * sizeof *split->share_of);
        split->shares = mesh_realloc(split->shares, n * sizeof *split->shares);
        memset(split->share_of + split->n_routes, 0, (n - split->n_routes) * sizeof *split->share_of);
        split->n_routes = n;
    }
}

static store_share *share_at(store_split *split, size_t route)
{
    if (split->share_of[route] == 0) {
        split->shares[split->n_shares++] = (store_share){ .route = route };
        split->share_of[route] = split->n_shares;
    }
    return &split->shares[split->share_of[route] - 1];
}

Mesh__Recipient *store_split_add(store_split *split, const char *user, uint64_t prev, uint64_t inbox_seq)
{
    mesh_slot slot = mesh_ring_slot(split->ring, user);
    size_t route = store_split_route_of(split, slot);
    if (split->only != STORE_SPLIT_ALL && split->only != route) {
        return NULL;
    }
    reserve(split, route);
    address *a = &split->addresses[split->n++];
    a->route = route;
    mesh__recipient__init(&a->recipient);
    a->recipient.user = (char *)(uintptr_t)user;
    a->recipient.prev = prev;
    a->recipient.inbox_seq = inbox_seq;
    a->recipient.era = inbox_seq != 0 ? split->eras[slot] : 0;
    share_at(split, route)->n_users++;
    return &a->recipient;
}

store_share *store_split_end(store_split *split, size_t *n_p)
{
    Mesh__Recipient **next = split->list;
    for (size_t i = 0; i < split->n_shares; i++) {
        split->shares[i].users = next;
        next += split->shares[i].n_users;
        split->shares[i].n_users = 0;
    }
    for (size_t i = 0; i < split->n; i++) {
        store_share *share = share_at(split, split->addresses[i].route);
        share->users[share->n_users++] = &split->addresses[i].recipient;
    }
    for (size_t i = 0; i < split->n_shares; i++) {
        split->share_of[split->shares[i].route] = 0;
    }
    *n_p = split->n_shares;
    return split->shares;
}
