/* Simulated links between nodes, with exactly the guarantees of mesh/link/link.h.
 *
 * A link has a dialer and a listener, and each side tracks separately whether the link is up. Each connection attempt
 * has an ID, called its span, and starts with a hello from the dialer. The listener is up when it receives the hello
 * and replies; the dialer is up when it receives the reply. A frame is valid only in the span in which it was sent.
 *
 * Cutting a link holds its frames back, as TCP does. If the cut heals before a timeout, the frames arrive late but in
 * order. A side receives nothing if its peer has crashed, is paused or is cut off, or if the peer considers the link
 * down. A side that receives nothing goes down within LINK_DEAD_MS and loses its queued frames. */
#include "tests/simulator/impl.h"

#include "mesh/link/link.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

/* maximum link latency; a slower link would miss its pings and be declared dead (mesh/link/link.h) */
#define SLOWEST_US 1500000

enum { HELLO = 1, DATA = 2 };

static void update_liveness(sim_link *l);
static void dialer_try(sim *s, void *arg, uint64_t tag);

/* Returns true if a dials b. Between two stores of a shard, the one listed first dials. */
static bool dials(const sim_node *a, const sim_node *b)
{
    return (a->role == MESH_EDGE && b->role == MESH_ROUTER) || (a->role == MESH_ROUTER && b->role == MESH_STORE) ||
           (a->role == MESH_STORE && b->role == MESH_STORE && a->shard == b->shard && a->self < b->self) ||
           (a->role == MESH_PUSH && b->role == MESH_STORE) || (a->role == MESH_OPERATOR && b->role == MESH_STORE);
}

static const char *region_of(const sim_node *n)
{
    return mesh_conf_node(n->s->mesh, n->self)->region;
}

static void set_distance(sim_link *l)
{
    const char *a = region_of(l->end[0]), *b = region_of(l->end[1]);
    if (a[0] != '\0' && b[0] != '\0' && strcmp(a, b) != 0) {
        const unsigned ms = l->s->conf.region_trips_ms[(a[1] - '1') + (b[1] - '1') - 1];
        l->distance = (sim_us)ms * 1000 / 2;
        l->end[0]->distances.ms[l->end[1]->self] = l->end[1]->distances.ms[l->end[0]->self] = (uint16_t)ms;
    }
}

void sim_net_init(sim *s)
{
    s->links = mesh_alloc((s->n_nodes * s->n_nodes + 1) * sizeof *s->links);
    for (size_t i = 0; i < s->n_nodes; i++) {
        for (size_t j = 0; j < s->n_nodes; j++) {
            if (dials(&s->nodes[i], &s->nodes[j])) {
                sim_link *l = &s->links[s->n_links++];
                l->s = s;
                l->times = 1;
                l->end[0] = &s->nodes[i];
                l->end[1] = &s->nodes[j];
                set_distance(l);
                sim_pipe_init(&l->pipe[0]);
                sim_pipe_init(&l->pipe[1]);
            }
        }
    }
}

struct sim_hint {
    sim_node *from, *to;
    mesh_buf frame;
    sim_hint *next;
};

static void drop_hint(sim *s, sim_hint *h)
{
    sim_hint **at = &s->hints;
    while (*at != h) {
        at = &(*at)->next;
    }
    *at = h->next;
    mesh_buf_fini(&h->frame);
    free(h);
}

void sim_net_fini(sim *s)
{
    while (s->hints != NULL) {
        drop_hint(s, s->hints);
    }
    for (size_t i = 0; i < s->n_links; i++) {
        sim_pipe_clear(&s->links[i].pipe[0]);
        sim_pipe_clear(&s->links[i].pipe[1]);
    }
    free(s->links);
}

static void go_up(sim_link *l, int i, uint64_t span, uint64_t boot)
{
    sim_side *side = &l->side[i];
    sim_node *n = l->end[i];
    if (side->up) { /* the peer has reconnected, so report the previous connection as down */
        sim_node_input(n, IN_DOWN)->peer = l->end[!i]->self;
    }
    *side = (sim_side){ .up = true, .span = span, .tag = side->tag + 1 };
    sim_input *in = sim_node_input(n, IN_UP);
    in->peer = l->end[!i]->self;
    in->boot = boot;
    sim_trace(l->s, "%s: %s is up", n->name, l->end[!i]->name);
    sim_mix(l->s, 10, n->self);
}

static void go_down(sim_link *l, int i)
{
    sim *s = l->s;
    l->side[i].up = l->side[i].timer = false;
    l->side[i].tag++;
    if (l->pipe[i].held) {
        sim_pipe_clear(&l->pipe[i]);
    }
    sim_input *in = sim_node_input(l->end[i], IN_DOWN);
    in->peer = l->end[!i]->self;
    in->closed = l->side[i].closed;
    sim_trace(s, "%s: %s is down", l->end[i]->name, l->end[!i]->name);
    sim_mix(s, 11, l->end[i]->self);
    if (i == 0) {
        l->trying = true;
        sim_at(s, s->now + sim_between(s, 5000, 100000), dialer_try, l, ++l->try_tag);
    }
    update_liveness(l);
}

static void deliver(sim *s, void *arg, uint64_t d)
{
    sim_link *l = arg;
    sim_node *from = l->end[d], *to = l->end[!d];
    for (sim_item *item; (item = sim_pipe_take(s, &l->pipe[d])) != NULL; sim_item_free(item)) {
        if (!to->alive) {
            continue;
        }
        sim_side *side = &l->side[!d];
        if (item->kind == DATA) {
            if (side->up && side->span == item->span) {
                sim_input *in = sim_node_input(to, IN_FRAME);
                in->peer = from->self;
                in->bytes = item->bytes;
                item->bytes = (mesh_buf){ 0 };
            }
        } else if (d == 0) {
            go_up(l, 1, item->span, item->boot);
            sim_item *answer = sim_pipe_put(s, &l->pipe[1], HELLO, sim_latency(s), deliver, l, 1);
            answer->span = item->span;
            answer->boot = to->boot;
            update_liveness(l);
        } else if (item->span == l->span && !l->side[0].up) {
            l->trying = false;
            l->try_tag++;
            go_up(l, 0, item->span, item->boot);
            update_liveness(l);
        }
    }
}

static void dialer_try(sim *s, void *arg, uint64_t tag)
{
    sim_link *l = arg;
    if (tag != l->try_tag || !l->end[0]->alive || l->side[0].up) {
        return;
    }
    l->span++;
    sim_pipe_clear(&l->pipe[0]);
    sim_pipe_clear(&l->pipe[1]);
    if (!l->cut[1] || l->cut[0]) { /* no hello may pass a one-way cut, because the TCP handshake needs a reply */
        sim_item *hello = sim_pipe_put(s, &l->pipe[0], HELLO, sim_latency(s), deliver, l, 0);
        hello->span = l->span;
        hello->boot = l->end[0]->boot;
    }
    sim_at(s, s->now + sim_between(s, 100000, 1500000), dialer_try, l, tag);
    update_liveness(l);
}

static bool is_receiving(const sim_link *l, int i)
{
    const sim_node *peer = l->end[!i];
    if (!peer->alive || peer->paused_until > l->s->now || l->cut[!i]) {
        return false;
    }
    if (i == 1) { /* the listener can receive from the dialer as soon as a connection attempt starts */
        return l->span == l->side[1].span && (l->side[0].up || l->trying);
    }
    return l->side[1].up && l->side[1].span == l->side[0].span;
}

static void on_timeout(sim *s, void *arg, uint64_t tag)
{
    sim_link *l = arg;
    (void)s;
    for (int i = 0; i < 2; i++) {
        if (l->side[i].timer && l->side[i].tag * 2 + (uint64_t)i == tag) {
            go_down(l, i);
            return;
        }
    }
}

/* Starts or cancels the liveness timeout on both sides. Called after every change to the link. */
static void update_liveness(sim_link *l)
{
    sim *s = l->s;
    for (int i = 0; i < 2; i++) {
        sim_side *side = &l->side[i];
        if (!side->up) {
            continue;
        }
        bool receiving = is_receiving(l, i);
        if (!receiving && !side->timer) {
            side->timer = true;
            side->tag++;
            sim_us least = l->end[!i]->alive ? (LINK_DEAD_MS - 500) * 1000 : 1000;
            sim_us wait = sim_between(s, least, LINK_DEAD_MS * 1000);
            side->closed = wait <= LINK_PING_MS * 1000; /* a process has crashed, but not its host */
            sim_at(s, s->now + wait, on_timeout, l, side->tag * 2 + (uint64_t)i);
        } else if (receiving && side->timer) {
            side->timer = false;
            side->tag++;
        }
    }
}

void sim_net_review(sim *s)
{
    for (size_t i = 0; i < s->n_links; i++) {
        update_liveness(&s->links[i]);
    }
}

void sim_net_send(sim_node *from, mesh_peer to, mesh_buf *frame)
{
    sim *s = from->s;
    for (size_t i = 0; i < s->n_links; i++) {
        sim_link *l = &s->links[i];
        int d = l->end[0] == from && l->end[1]->self == to ? 0 : l->end[1] == from && l->end[0]->self == to ? 1 : -1;
        if (d < 0) {
            continue;
        }
        if (!l->side[d].up) {
            sim_trace(s, "%s: frame for %s dropped, link is down", from->name, l->end[!d]->name);
            break;
        }
        sim_us latency = sim_latency(s);
        if (l->times > 1) {
            sim_us slow = latency * (sim_us)l->times;
            latency = slow < SLOWEST_US ? slow : SLOWEST_US;
        }
        latency += l->distance + l->delay[d];
        /* the frame leaves when the sender's turn ends */
        latency += from->busy_until > s->now ? from->busy_until - s->now : 0;
        sim_item *item = sim_pipe_put(s, &l->pipe[d], DATA, latency, deliver, l, (uint64_t)d);
        item->span = l->side[d].span;
        item->bytes = *frame;
        *frame = (mesh_buf){ 0 };
        return;
    }
    mesh_buf_fini(frame);
}

static bool is_cut(const sim *s, const sim_node *from, const sim_node *to)
{
    for (size_t i = 0; i < s->n_links; i++) {
        const sim_link *l = &s->links[i];
        if ((l->end[0] == from && l->end[1] == to && l->cut[0]) ||
            (l->end[1] == from && l->end[0] == to && l->cut[1])) {
            return true;
        }
    }
    return false;
}

static void deliver_hint(sim *s, void *arg, uint64_t boot)
{
    sim_hint *h = arg;
    if (h->to->alive && h->to->boot == boot && !is_cut(s, h->from, h->to)) {
        sim_input *in = sim_node_input(h->to, IN_FRAME);
        in->peer = h->from->self;
        in->bytes = h->frame;
        h->frame = (mesh_buf){ 0 };
    }
    drop_hint(s, h);
}

void sim_net_hint(sim_node *from, mesh_peer to, mesh_buf *frame)
{
    sim_hint *h = mesh_alloc(sizeof *h);
    *h = (sim_hint){ from, &from->s->nodes[to], *frame, from->s->hints };
    from->s->hints = h;
    *frame = (mesh_buf){ 0 };
    sim_at(from->s, from->s->now + sim_latency(from->s), deliver_hint, h, h->to->boot);
}

void sim_net_started(sim_node *n)
{
    sim *s = n->s;
    for (size_t i = 0; i < s->n_links; i++) {
        sim_link *l = &s->links[i];
        if (l->end[0] == n && !l->side[0].up) {
            l->span++; /* the reply to an earlier process's hello does not reach this one */
            l->trying = true;
            sim_at(s, s->now + sim_between(s, 1000, 20000), dialer_try, l, ++l->try_tag);
        } else if (l->end[1] == n && !l->side[0].up && l->end[0]->alive) {
            sim_at(s, s->now + sim_between(s, 1000, 100000), dialer_try, l, ++l->try_tag);
        }
        update_liveness(l);
    }
}

void sim_net_died(sim_node *n)
{
    sim *s = n->s;
    for (size_t i = 0; i < s->n_links; i++) {
        sim_link *l = &s->links[i];
        for (int e = 0; e < 2; e++) {
            if (l->end[e] != n) {
                continue;
            }
            l->side[e] = (sim_side){ .tag = l->side[e].tag + 1 };
            if (e == 0) {
                l->trying = false;
                l->try_tag++;
            }
            /* Of the crashed node's frames that are in flight, drop a random number of the newest. The older ones are
             * still delivered, like data that the node's kernel had already accepted. */
            sim_pipe_lose_tail(s, &l->pipe[e]);
            sim_pipe_clear(&l->pipe[!e]);
            update_liveness(l);
        }
    }
}

void sim_net_hand_over(sim_node *from, sim_node *to, const char *peer)
{
    sim *s = from->s;
    for (sim_link *l = s->links; l < s->links + s->n_links; l++) {
        int e = l->end[1] == from;
        if (l->end[e] != from || (peer != NULL && strcmp(l->end[!e]->name, peer) != 0)) {
            continue;
        }
        if (l->side[e].up) {
            go_down(l, e);
        }
        sim_pipe_clear(&l->pipe[0]);
        sim_pipe_clear(&l->pipe[1]);
        l->end[e] = to;
        update_liveness(l);
    }
}

static void cut(sim *s, const char *a, const char *b, bool on, bool both)
{
    for (size_t i = 0; i < s->n_links; i++) {
        sim_link *l = &s->links[i];
        for (int e = 0; e < 2; e++) {
            bool forth = strcmp(l->end[e]->name, a) == 0 && strcmp(l->end[!e]->name, b) == 0;
            bool back = both && strcmp(l->end[e]->name, b) == 0 && strcmp(l->end[!e]->name, a) == 0;
            if (forth || back) {
                l->cut[e] = l->pipe[e].held = on;
                if (!on) {
                    sim_at(s, s->now, deliver, l, (uint64_t)e);
                }
            }
        }
        update_liveness(l);
    }
    sim_trace(s, "%s %s %s %s", on ? "cut" : "heal", a, both ? "and" : "to", b);
}

void sim_cut(sim *s, const char *a, const char *b)
{
    cut(s, a, b, true, true);
}

void sim_cut_one(sim *s, const char *from, const char *to)
{
    cut(s, from, to, true, false);
}

void sim_heal(sim *s, const char *a, const char *b)
{
    cut(s, a, b, false, true);
}

void sim_heal_all(sim *s)
{
    for (size_t i = 0; i < s->n_links; i++) {
        s->links[i].times = 1;
        s->links[i].delay[0] = s->links[i].delay[1] = 0;
        if (s->links[i].cut[0] || s->links[i].cut[1]) {
            sim_heal(s, s->links[i].end[0]->name, s->links[i].end[1]->name);
        }
    }
}

/* Returns NULL if the two nodes have no link. */
static sim_link *find_link(sim *s, const char *a, const char *b)
{
    for (sim_link *l = s->links; l < s->links + s->n_links; l++) {
        const int e = strcmp(l->end[1]->name, a) == 0;
        if (strcmp(l->end[e]->name, a) == 0 && strcmp(l->end[!e]->name, b) == 0) {
            return l;
        }
    }
    return NULL;
}

void sim_link_slow(sim *s, const char *a, const char *b, unsigned times)
{
    sim_link *l = find_link(s, a, b);
    if (l != NULL) {
        l->times = times;
    }
    sim_trace(s, "latency between %s and %s is multiplied by %u", a, b, times);
}

void sim_link_delay(sim *s, const char *from, const char *to, mesh_ms ms)
{
    sim_link *l = find_link(s, from, to);
    if (l != NULL) {
        l->delay[strcmp(l->end[1]->name, from) == 0] = ms * 1000;
    }
    sim_trace(s, "frames from %s to %s take %lld ms longer", from, to, (long long)ms);
}

void sim_cut_regions(sim *s, const char *a, const char *b)
{
    for (const sim_link *l = s->links; l < s->links + s->n_links; l++) {
        for (int e = 0; e < 2; e++) {
            if (strcmp(region_of(l->end[e]), a) == 0 && strcmp(region_of(l->end[!e]), b) == 0) {
                sim_cut(s, l->end[0]->name, l->end[1]->name);
            }
        }
    }
}

void sim_link_close(sim *s, const char *a, const char *b)
{
    sim_link *l = find_link(s, a, b);
    sim_trace(s, "the connection between %s and %s closes", a, b);
    for (int e = 0; l != NULL && e < 2; e++) {
        if (l->side[e].up) {
            l->side[e].closed = true;
            go_down(l, e);
        }
    }
}

bool sim_linked(sim *s, const char *a, const char *b)
{
    const sim_link *l = find_link(s, a, b);
    return l != NULL && l->side[0].up && l->side[1].up && l->side[0].span == l->side[1].span;
}
