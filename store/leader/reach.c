/* Compares the routers' link reports, and narrows the live routers down to those that the ring can use. */
#include "store/leader/reach.h"

#include <stdlib.h>
#include <string.h>

#include "mesh/base/alloc.h"
#include "mesh/base/backoff.h"
#include "mesh/conf/regions.h"
#include "mesh/os/log.h"

#define CUT_TICKS (STORE_REACH_CUT_MS / STORE_REACH_TICK_MS)

/* A router's report, translated to this store's node list. */
typedef struct links {
    mesh_peer_set listed; /* the nodes that are also in the router's config */
    mesh_peer_set linked, leaders;
} links;

typedef struct router {
    mesh_peer peer;
    uint64_t boot; /* 0 until the first lease request */
    bool reported; /* `links` is valid; otherwise its sets are empty */
    bool member;   /* was in the ring or stood by at the last evaluation */
    links links;
    uint8_t cut_ticks[MESH_NODES_MAX]; /* by peer: the age of the cut; 0 if there is none */
    mesh_ms hold_ms, held_until;
    bool lapsed;         /* has lost its lease since it last had one */
    mesh_ms returned_at; /* when the router last regained its lease, or 0 */
    size_t cost;         /* input of keep_cheapest */
} router;

struct store_reach {
    const mesh_conf *conf;
    const mesh_ring *ring;
    size_t n_nodes, n_routers;
    uint32_t checksum;
    router *of[MESH_NODES_MAX];        /* by peer; NULL for other roles */
    size_t ranks[MESH_NODES_MAX];      /* by peer: mesh_regions_rank of a router */
    mesh_ms counts_at[MESH_NODES_MAX]; /* by peer: when an edge that lacked most routers counts again */
    mesh_peer_set live, selected, standby;
    bool changed; /* a report has changed since `selected` was computed */
    mesh_ms tick_at;
};

typedef struct router_list {
    router *at[MESH_NODES_MAX];
    size_t n;
} router_list;

typedef struct peer_list {
    mesh_peer at[MESH_NODES_MAX];
    size_t n;
} peer_list;

store_reach *store_reach_new(const mesh_conf *conf, const mesh_ring *ring)
{
    store_reach *reach = mesh_alloc(sizeof *reach);
    reach->conf = conf;
    reach->ring = ring;
    return reach;
}

void store_reach_destroy(store_reach **reach_p)
{
    for (size_t i = 0; *reach_p != NULL && i < (*reach_p)->n_nodes; i++) {
        free((*reach_p)->of[i]);
    }
    free(*reach_p);
    *reach_p = NULL;
}

static void add_new_nodes(store_reach *reach)
{
    if (reach->n_nodes < mesh_conf_nodes(reach->conf)) {
        reach->checksum = mesh_conf_names_checksum(reach->conf);
    }
    while (reach->n_nodes < mesh_conf_nodes(reach->conf)) {
        mesh_peer peer = (mesh_peer)reach->n_nodes++;
        if (mesh_conf_node(reach->conf, peer)->role == MESH_ROUTER) {
            reach->of[peer] = mesh_alloc(sizeof(router));
            reach->of[peer]->peer = peer;
            reach->ranks[peer] = mesh_regions_rank(reach->conf, mesh_conf_node(reach->conf, peer));
            reach->n_routers++;
        }
    }
}

/* Finds a node by name. The search starts at position `first`, because two lists mostly have the same order. */
static mesh_peer find_node(const store_reach *reach, const char *name, size_t first)
{
    for (size_t i = 0; i < reach->n_nodes; i++) {
        mesh_peer peer = (mesh_peer)((first + i) % reach->n_nodes);
        if (strcmp(mesh_conf_node(reach->conf, peer)->name, name) == 0) {
            return peer;
        }
    }
    return MESH_NO_PEER;
}

/* Fills the empty sets of `out`. Returns false if the report is malformed, or has another node list and no names. */
static bool read_links(const store_reach *reach, const Mesh__LinkReport *report, links *out)
{
    bool named = report->n_nodes > 0;
    size_t n = named ? report->n_nodes : reach->n_nodes;
    size_t size = (n + 7) / 8;
    if ((!named && report->config != reach->checksum) || n > MESH_NODES_MAX || report->linked.len != size ||
        report->leaders.len != size) {
        return false;
    }
    mesh_peer_set linked = { 0 }, leaders = { 0 };
    memcpy(linked.bits, report->linked.data, size);
    memcpy(leaders.bits, report->leaders.data, size);
    for (size_t i = 0, next = 0; i < n; i++) {
        mesh_peer peer = named ? find_node(reach, report->nodes[i], next) : (mesh_peer)i;
        if (peer == MESH_NO_PEER) {
            continue;
        }
        next = (size_t)peer + 1;
        mesh_peer_set_add(&out->listed, peer);
        if (mesh_peer_set_has(&linked, i)) {
            mesh_peer_set_add(&out->linked, peer);
        }
        if (mesh_peer_set_has(&leaders, i)) {
            mesh_peer_set_add(&out->leaders, peer);
        }
    }
    return true;
}

void store_reach_report(store_reach *reach, mesh_peer from, const Mesh__Lease *lease)
{
    add_new_nodes(reach);
    router *r = reach->of[from];
    if (r->boot != lease->boot) {
        *r = (router){ .peer = from, .boot = lease->boot };
        mesh_peer_set_remove(&reach->standby, from);
        reach->changed = true;
    }
    const mesh_peer_set before = r->links.linked;
    r->links = (links){ 0 };
    r->reported = lease->links != NULL && read_links(reach, lease->links, &r->links);
    /* A router that waits to join is evaluated at once. The others can wait for the next tick. */
    reach->changed = reach->changed || (!r->member && memcmp(&before, &r->links.linked, sizeof before) != 0);
}

void store_reach_forget_lapse(store_reach *reach, mesh_peer from)
{
    add_new_nodes(reach);
    reach->of[from]->lapsed = false;
}

/* ---- finding cuts ---- */

/* Updates the age of every cut, and lists the edges and shard leaders that at least one router reaches. */
static void find_cuts(const store_reach *reach, const router_list *live, bool tick, peer_list *edges,
                      peer_list *leaders)
{
    edges->n = leaders->n = 0;
    for (size_t peer = 0; peer < reach->n_nodes; peer++) {
        bool reached = false, leads = false;
        for (size_t i = 0; i < live->n; i++) {
            bool linked = mesh_peer_set_has(&live->at[i]->links.linked, peer);
            reached = reached || linked;
            leads = leads || (linked && mesh_peer_set_has(&live->at[i]->links.leaders, peer));
        }
        for (size_t i = 0; i < live->n; i++) {
            router *r = live->at[i];
            if (!reached || !mesh_peer_set_has(&r->links.listed, peer) || mesh_peer_set_has(&r->links.linked, peer)) {
                r->cut_ticks[peer] = 0;
            } else if (r->cut_ticks[peer] == 0 || (tick && r->cut_ticks[peer] <= CUT_TICKS)) {
                r->cut_ticks[peer]++;
            }
        }
        if (leads) {
            leaders->at[leaders->n++] = (mesh_peer)peer;
        } else if (reached && mesh_conf_node(reach->conf, (mesh_peer)peer)->role == MESH_EDGE) {
            edges->at[edges->n++] = (mesh_peer)peer;
        }
    }
}

/* Only a lasting cut removes a router, but any cut keeps one from joining. */
static bool is_cut(const router *r, mesh_peer peer)
{
    return r->cut_ticks[peer] > (r->member ? CUT_TICKS : 0);
}

static size_t cuts_of_router(const router *r, const peer_list *peers)
{
    size_t n = 0;
    for (size_t i = 0; i < peers->n; i++) {
        n += is_cut(r, peers->at[i]);
    }
    return n;
}

/* Counts new cuts too, because the routers do not notice the same fault at the same moment. */
static size_t cuts_of_edge(mesh_peer edge, const router_list *routers)
{
    size_t n = 0;
    for (size_t i = 0; i < routers->n; i++) {
        n += routers->at[i]->cut_ticks[edge] > 0;
    }
    return n;
}

/* ---- the rules ---- */

/* Keeps the routers with the lowest cost. Every rule ends with this step, so none can empty the ring. */
static void keep_cheapest(router_list *kept)
{
    size_t lowest = SIZE_MAX, n = 0;
    for (size_t i = 0; i < kept->n; i++) {
        if (kept->at[i]->cost < lowest) {
            lowest = kept->at[i]->cost;
            n = 0;
        }
        if (kept->at[i]->cost == lowest) {
            kept->at[n++] = kept->at[i];
        }
    }
    kept->n = n;
}

static void serve_leaders(router_list *kept, const peer_list *leaders)
{
    for (size_t i = 0; i < kept->n; i++) {
        kept->at[i]->cost = cuts_of_router(kept->at[i], leaders);
    }
    keep_cheapest(kept);
}

/* A cut between an edge and a router takes one of them out of service. The router goes if it is no larger a share of
 * the routers than the affected edges are of the edges. In a large ring, that takes two edges that reach at least half
 * of the routers. They must have done so for STORE_REACH_CUT_MS: the links of a partition heal one by one, and the
 * last cuts are already old. */
static void serve_most_edges(store_reach *reach, router_list *kept, const peer_list *edges, mesh_time now)
{
    bool small = reach->n_routers <= STORE_REACH_SMALL_RING;
    peer_list credible = { .n = 0 };
    for (size_t i = 0; i < edges->n; i++) {
        mesh_peer edge = edges->at[i];
        if (!small && 2 * cuts_of_edge(edge, kept) > kept->n) {
            reach->counts_at[edge] = now.mono + STORE_REACH_CUT_MS;
        } else if (now.mono >= reach->counts_at[edge]) {
            credible.at[credible.n++] = edge;
        }
    }
    for (size_t i = 0; i < kept->n; i++) {
        size_t cuts = cuts_of_router(kept->at[i], &credible);
        kept->at[i]->cost = cuts >= (small ? 1u : 2u) && cuts * reach->n_routers >= edges->n;
    }
    keep_cheapest(kept);
}

/* Ensures that the best-connected edge reaches the whole ring, so that at least one edge stays healthy. */
static void serve_one_edge(router_list *kept, const peer_list *edges)
{
    mesh_peer best = MESH_NO_PEER;
    size_t fewest = SIZE_MAX;
    for (size_t i = 0; i < edges->n && fewest > 0; i++) {
        size_t cuts = cuts_of_edge(edges->at[i], kept);
        if (cuts < fewest) {
            fewest = cuts;
            best = edges->at[i];
        }
    }
    for (size_t i = 0; i < kept->n; i++) {
        kept->at[i]->cost = best != MESH_NO_PEER && is_cut(kept->at[i], best);
    }
    keep_cheapest(kept);
}

/* Keeps routers out while they are on hold. A new leader also admits none until it can compare their links with those
 * of every router in the ring. */
static void delay_joins(router_list *kept, mesh_time now)
{
    bool incomplete = false;
    for (size_t i = 0; i < kept->n; i++) {
        incomplete = incomplete || kept->at[i]->boot == 0;
    }
    for (size_t i = 0; i < kept->n; i++) {
        router *r = kept->at[i];
        r->cost = now.mono < r->held_until || (incomplete && r->reported && !r->member);
    }
    keep_cheapest(kept);
}

/* Returns true if more than half of the routers with this rank are in the list. */
static bool is_region_enough(const store_reach *reach, const router_list *kept, size_t rank)
{
    size_t all = 0, usable = 0;
    for (size_t i = 0; i < reach->n_nodes; i++) {
        all += reach->of[i] != NULL && reach->ranks[i] == rank;
    }
    for (size_t i = 0; i < kept->n; i++) {
        usable += reach->ranks[kept->at[i]->peer] == rank;
    }
    return 2 * usable > all;
}

static void stay_home(store_reach *reach, router_list *kept)
{
    const size_t homes = mesh_regions_homes(reach->conf);
    size_t last = 0;
    while (last < homes && !is_region_enough(reach, kept, last)) {
        last++;
    }
    reach->standby = (mesh_peer_set){ 0 };
    for (size_t i = 0; i < kept->n; i++) {
        router *r = kept->at[i];
        r->cost = reach->ranks[r->peer] > last;
        if (r->cost > 0) {
            mesh_peer_set_add(&reach->standby, r->peer);
        }
    }
    keep_cheapest(kept);
}

static mesh_peer_set set_of(const router_list *routers)
{
    mesh_peer_set set = { 0 };
    for (size_t i = 0; i < routers->n; i++) {
        mesh_peer_set_add(&set, routers->at[i]->peer);
    }
    return set;
}

/* Starts or extends the hold of a router. */
static void hold(const store_reach *reach, router *r, mesh_time now)
{
    if (now.mono >= r->held_until) {
        bool recent = now.mono - r->held_until < STORE_REACH_FORGET_MS;
        r->hold_ms = mesh_backoff_next(STORE_REACH_HOLD_MS, STORE_REACH_HOLD_MAX_MS, recent ? r->hold_ms : 0);
        mesh_log(MESH_WARN, "router_left_out", "router=%s hold_s=%d", mesh_conf_node(reach->conf, r->peer)->name,
                 (int)(r->hold_ms / 1000));
    }
    r->held_until = now.mono + r->hold_ms;
}

/* Puts a rejected router on hold, unless its links are only just coming up. */
static void reject(const store_reach *reach, router *r, mesh_time now)
{
    if (now.mono < r->held_until || memchr(r->cut_ticks, CUT_TICKS + 1, reach->n_nodes) != NULL) {
        hold(reach, r, now);
    }
}

/* A flapping link to this store shows as a lease that expires repeatedly. From the second time on, the router is put on
 * hold when it returns. */
static void track_lease(const store_reach *reach, router *r, bool live, mesh_time now)
{
    if (live && r->lapsed) {
        if (r->returned_at != 0 && now.mono - r->returned_at < STORE_REACH_FORGET_MS) {
            hold(reach, r, now);
        }
        r->returned_at = now.mono;
    } else if (!live && now.mono < r->held_until) {
        hold(reach, r, now);
    }
    r->lapsed = !live && r->reported;
}

static mesh_peer_set evaluate(store_reach *reach, bool tick, mesh_time now)
{
    router_list kept = { .n = 0 };
    peer_list edges, leaders;
    for (size_t i = 0; i < reach->n_nodes; i++) {
        router *r = reach->of[i];
        if (r == NULL) {
            continue;
        }
        bool live = mesh_peer_set_has(&reach->live, i);
        track_lease(reach, r, live, now);
        if (live) {
            r->member = mesh_ring_has(reach->ring, (mesh_peer)i) || mesh_peer_set_has(&reach->standby, i);
            kept.at[kept.n++] = r;
        }
    }
    find_cuts(reach, &kept, tick, &edges, &leaders);
    serve_leaders(&kept, &leaders);
    serve_most_edges(reach, &kept, &edges, now);
    serve_one_edge(&kept, &edges);
    mesh_peer_set usable = set_of(&kept);
    for (size_t i = 0; i < reach->n_nodes; i++) {
        if (mesh_peer_set_has(&reach->live, i) && !mesh_peer_set_has(&usable, i)) {
            reject(reach, reach->of[i], now);
        }
    }
    delay_joins(&kept, now);
    for (size_t i = 0; i < kept.n; i++) { /* a router that is needed despite its hold must not be removed again */
        kept.at[i]->held_until = mesh_earlier(kept.at[i]->held_until, now.mono);
    }
    stay_home(reach, &kept);
    return set_of(&kept);
}

mesh_peer_set store_reach_select(store_reach *reach, const mesh_peer_set *live, mesh_time now)
{
    bool tick = now.mono >= reach->tick_at;
    if (tick) {
        reach->tick_at = now.mono - now.mono % STORE_REACH_TICK_MS + STORE_REACH_TICK_MS;
    }
    if (tick || reach->changed || memcmp(live, &reach->live, sizeof *live) != 0) {
        add_new_nodes(reach);
        reach->live = *live;
        reach->changed = false;
        reach->selected = evaluate(reach, tick, now);
    }
    return reach->selected;
}

bool store_reach_is_standby(const store_reach *reach, mesh_peer peer)
{
    return mesh_peer_set_has(&reach->standby, peer);
}
