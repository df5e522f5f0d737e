/* Tracks, for each shard, the store that the router sends requests to (the target) and the backoff after a failure.
 * router/upstream/retry.c and router/core/lease.c report the events that change them. */
#include "router/state/leaders.h"

#include <assert.h>
#include <stdlib.h>

#include "mesh/base/alloc.h"
#include "mesh/base/backoff.h"

typedef struct shard {
    uint32_t number;
    mesh_peer *stores;
    size_t n;
    size_t at;        /* index in `stores` of the target, the store that requests are sent to */
    bool known;       /* the target is known to be the leader */
    mesh_peer leader; /* last known leader */
    uint64_t term;
    mesh_ms pause;
    mesh_ms ready_at;
} shard;

struct router_leaders {
    const mesh_conf *conf;
    bool *up;   /* indexed by peer: whether the store's link is up */
    bool *full; /* indexed by peer: the store's last rejection was due to a full disk */
    shard *shards;
    size_t n;
    size_t n_nodes; /* how many of the config's nodes have been checked for new stores */
    uint64_t changes;
};

static shard *find(const router_leaders *leaders, uint32_t number)
{
    if (number < leaders->n && leaders->shards[number].number == number) {
        return &leaders->shards[number]; /* fast path: shards are usually numbered consecutively from 0 */
    }
    for (size_t i = 0; i < leaders->n; i++) {
        if (leaders->shards[i].number == number) {
            return &leaders->shards[i];
        }
    }
    return NULL;
}

static int by_number(const void *a, const void *b)
{
    uint32_t x = ((const shard *)a)->number;
    uint32_t y = ((const shard *)b)->number;
    return (x > y) - (x < y);
}

static void add_store(router_leaders *leaders, mesh_peer store, uint32_t number)
{
    shard *s = find(leaders, number);
    if (!s) {
        s = &leaders->shards[leaders->n++];
        s->number = number;
        s->leader = MESH_NO_PEER;
    }
    s->stores = mesh_realloc(s->stores, (s->n + 1) * sizeof *s->stores);
    s->stores[s->n++] = store;
}

router_leaders *router_leaders_new(const mesh_conf *conf)
{
    size_t nodes = mesh_conf_capacity(conf);
    router_leaders *leaders = mesh_alloc(sizeof *leaders);
    leaders->conf = conf;
    leaders->up = mesh_alloc(nodes * sizeof *leaders->up);
    leaders->full = mesh_alloc(nodes * sizeof *leaders->full);
    leaders->shards = mesh_alloc(nodes * sizeof *leaders->shards);
    router_leaders_nodes_added(leaders);
    return leaders;
}

void router_leaders_nodes_added(router_leaders *leaders)
{
    while (leaders->n_nodes < mesh_conf_nodes(leaders->conf)) {
        mesh_peer i = (mesh_peer)leaders->n_nodes++;
        const mesh_node_conf *node = mesh_conf_node(leaders->conf, i);
        if (node->role == MESH_STORE) {
            add_store(leaders, i, node->shard);
        }
    }
    qsort(leaders->shards, leaders->n, sizeof *leaders->shards, by_number);
}

void router_leaders_destroy(router_leaders **leaders_p)
{
    router_leaders *leaders = *leaders_p;
    if (leaders) {
        for (size_t i = 0; i < leaders->n; i++) {
            free(leaders->shards[i].stores);
        }
        free(leaders->shards);
        free(leaders->up);
        free(leaders->full);
        free(leaders);
        *leaders_p = NULL;
    }
}

mesh_peer router_leaders_target(const router_leaders *leaders, uint32_t number)
{
    const shard *s = find(leaders, number);
    return s && leaders->up[s->stores[s->at]] ? s->stores[s->at] : MESH_NO_PEER;
}

mesh_ms router_leaders_ready_at(const router_leaders *leaders, uint32_t number)
{
    const shard *s = find(leaders, number);
    return s ? s->ready_at : 0;
}

bool router_leaders_known(const router_leaders *leaders, uint32_t number)
{
    const shard *s = find(leaders, number);
    return s && s->known;
}

bool router_leaders_any_majority(const router_leaders *leaders)
{
    for (const shard *s = leaders->shards; s < leaders->shards + leaders->n; s++) {
        size_t up = 0;
        for (size_t i = 0; i < s->n; i++) {
            up += leaders->up[s->stores[i]];
        }
        if (up > s->n / 2) {
            return true;
        }
    }
    return false;
}

uint64_t router_leaders_term(const router_leaders *leaders, uint32_t number)
{
    const shard *s = find(leaders, number);
    return s ? s->term : 0;
}

void router_leaders_forget_term(router_leaders *leaders, uint32_t number)
{
    shard *s = find(leaders, number);
    if (s) {
        s->term = 0;
    }
}

size_t router_leaders_stores(const router_leaders *leaders, uint32_t number)
{
    const shard *s = find(leaders, number);
    return s ? s->n : 0;
}

size_t router_leaders_count(const router_leaders *leaders)
{
    return leaders->n;
}

uint32_t router_leaders_shard(const router_leaders *leaders, size_t i)
{
    assert(i < leaders->n);
    return leaders->shards[i].number;
}

uint64_t router_leaders_changes(const router_leaders *leaders)
{
    return leaders->changes;
}

/* ---- store events ---- */

static shard *shard_of(const router_leaders *leaders, mesh_peer store)
{
    const mesh_node_conf *node = mesh_conf_node(leaders->conf, store);
    assert(node->role == MESH_STORE);
    return find(leaders, node->shard);
}

static bool is_target(const shard *s, mesh_peer store)
{
    return s->stores[s->at] == store;
}

static void set_target(shard *s, mesh_peer store)
{
    while (!is_target(s, store)) {
        s->at = (s->at + 1) % s->n;
    }
}

static void reset_backoff(shard *s)
{
    s->pause = 0;
    s->ready_at = 0;
}

/* Picks a new target (the store that receives the shard's requests) and increases the backoff. `hint` is the store that
 * was suggested as the leader, and is preferred if it is up. Otherwise picks the next store that is up. If no other
 * store is up, the target stays the same. */
static void switch_target(router_leaders *leaders, shard *s, mesh_peer hint, mesh_time now)
{
    size_t to = s->n;
    s->known = false;
    for (size_t i = 0; i < s->n && hint != MESH_NO_PEER; i++) {
        if (s->stores[i] == hint && leaders->up[hint] && i != s->at) {
            to = i;
        }
    }
    for (size_t i = 1; i <= s->n && to == s->n; i++) {
        size_t next = (s->at + i) % s->n;
        if (leaders->up[s->stores[next]]) {
            to = next;
        }
    }
    s->at = to == s->n ? s->at : to;
    s->pause = mesh_backoff_next(ROUTER_BACKOFF_MIN_MS, ROUTER_BACKOFF_MAX_MS, s->pause);
    s->ready_at = now.mono + s->pause;
}

static void set_known(router_leaders *leaders, shard *s)
{
    mesh_peer store = s->stores[s->at];
    reset_backoff(s);
    s->known = true;
    if (s->leader != store) {
        leaders->changes += s->leader != MESH_NO_PEER;
        s->leader = store;
    }
}

void router_leaders_up(router_leaders *leaders, mesh_peer store)
{
    shard *s = shard_of(leaders, store);
    bool alone = !leaders->up[s->stores[s->at]];
    leaders->up[store] = true;
    if (alone) { /* no other store of the shard is up */
        set_target(s, store);
        reset_backoff(s);
    }
}

void router_leaders_down(router_leaders *leaders, mesh_peer store, mesh_time now)
{
    shard *s = shard_of(leaders, store);
    leaders->up[store] = false;
    leaders->full[store] = false;
    if (is_target(s, store)) {
        switch_target(leaders, s, MESH_NO_PEER, now);
    }
}

void router_leaders_responded(router_leaders *leaders, mesh_peer store)
{
    shard *s = shard_of(leaders, store);
    if (is_target(s, store)) {
        set_known(leaders, s);
    }
}

void router_leaders_refused(router_leaders *leaders, mesh_peer store, mesh_peer hint, mesh_time now)
{
    shard *s = shard_of(leaders, store);
    if (is_target(s, store)) {
        switch_target(leaders, s, hint, now);
    }
}

void router_leaders_unresponsive(router_leaders *leaders, mesh_peer store, mesh_time now)
{
    shard *s = shard_of(leaders, store);
    if (is_target(s, store) && s->n > 1) {
        switch_target(leaders, s, MESH_NO_PEER, now);
    }
}

bool router_leaders_full(router_leaders *leaders, mesh_peer store, bool full)
{
    const shard *s = shard_of(leaders, store);
    size_t n = 0;
    leaders->full[store] = full;
    for (size_t i = 0; i < s->n; i++) {
        n += leaders->full[s->stores[i]];
    }
    return n > s->n / 2;
}

mesh_err router_leaders_leading(router_leaders *leaders, mesh_peer store, uint64_t term)
{
    shard *s = shard_of(leaders, store);
    if (term < s->term || !leaders->up[store]) {
        return MESH_STALE;
    }
    s->term = term;
    leaders->full[store] = false;
    set_target(s, store);
    set_known(leaders, s);
    return MESH_OK;
}
