/* Checks the capacity plan on the largest cluster that can be configured, in the simulator. Prints the results as
 * Markdown for docs/operations/capacity-planning.md, and fails if a message is lost, duplicated or reordered.
 *
 *   capacity [EDGES ROUTERS SHARDS CLIENTS]
 *
 * The simulator charges no CPU time. The results show where work goes and how long failover takes, not throughput. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/base/alloc.h"
#include "mesh/base/id.h"
#include "mesh/conf/conf.h"
#include "mesh/msg/content_check.h"
#include "mesh/msg/ring.h"
#include "tests/simulator/sim.h"

#define ZONES 3 /* also the number of replicas */
/* User IDs that the balance check places per connected client. The check only hashes the IDs, so these users need no
 * connection. */
#define IDS_PER_CLIENT 5000u
#define RATE 500 /* direct messages per second */
#define HOT_POSTS 50
#define ADD_BATCH 50
#define SETTLE_MS 60000

typedef struct world {
    sim *s;
    unsigned edges, routers, shards, n_clients;
    sim_client **clients; /* clients 2i and 2i + 1 share a direct chat */
    bool failed;
} world;

typedef struct node_name {
    char text[MESH_NODE_NAME_MAX + 1];
} node_name;

static const char *name_of(node_name *name, const char *role, unsigned index)
{
    snprintf(name->text, sizeof name->text, "%s%u", role, index + 1);
    return name->text;
}

static void expect(world *w, bool holds, const char *what)
{
    if (!holds) {
        fprintf(stderr, "capacity: expected that %s\n", what);
        w->failed = true;
    }
}

/* Returns the largest of the first `n` counts, divided by their mean. */
static double imbalance(const double *counts, size_t n)
{
    double sum = 0, max = 0;
    for (size_t i = 0; i < n; i++) {
        sum += counts[i];
        max = counts[i] > max ? counts[i] : max;
    }
    return max * (double)n / sum;
}

static void check_balance(world *w)
{
    static double slots[MESH_SLOTS], routers[MESH_NODES_MAX], shards[MESH_NODES_MAX];
    const mesh_ring *ring = edge_core_ring(sim_edge(w->s, "edge1"));
    for (unsigned i = 0; i < w->n_clients * IDS_PER_CLIENT; i++) {
        char qid[32];
        snprintf(qid, sizeof qid, "default/u%u", i);
        slots[mesh_ring_slot(ring, qid)]++;
    }
    for (mesh_slot slot = 0; slot < MESH_SLOTS; slot++) {
        routers[mesh_ring_router(ring, slot) - w->edges] += slots[slot]; /* the config lists the edges first */
        shards[mesh_ring_shard(ring, slot)] += slots[slot];
    }
    printf("| Placing %g million user IDs | The fullest slot has %.2f times the mean, the fullest shard %.2f, and the "
           "fullest router %.2f. |\n",
           w->n_clients * (IDS_PER_CLIENT / 1e6), imbalance(slots, MESH_SLOTS), imbalance(shards, w->shards),
           imbalance(routers, w->routers));
    expect(w, imbalance(routers, w->routers) < 1.5 && imbalance(shards, w->shards) < 1.1, "the users are balanced");
}

static bool is_settled(const world *w)
{
    for (unsigned i = 0; i < w->n_clients; i++) {
        if (!sim_live(w->clients[i])) {
            return false;
        }
    }
    for (const sim_op *op = sim_ops(w->s); op != NULL; op = op->next_all) {
        if (op->state == OP_WAITING) {
            return false;
        }
    }
    return true;
}

static void settle(world *w)
{
    for (mesh_ms waited = 0; waited < SETTLE_MS && !is_settled(w); waited += 100) {
        sim_run(w->s, 100);
    }
    expect(w, is_settled(w), "all clients are connected and all requests have a response");
}

/* Returns the time from the request to its delivery. The client must receive the message exactly once, and before any
 * later message. */
static mesh_ms delivery_ms(world *w, const sim_op *op, const sim_client *to)
{
    const Client__Sent *sent = sim_sent(op);
    for (mesh_ms waited = 0; sent != NULL && waited < SETTLE_MS && !sim_find(to, sent->chat, sent->seq);
         waited += 100) {
        sim_run(w->s, 100);
    }
    const sim_got *got = sent != NULL ? sim_find(to, sent->chat, sent->seq) : NULL;
    if (got == NULL) {
        fprintf(stderr, "capacity: a message of %s did not reach %s (error code %u)\n", op->by->user, to->user,
                op->code);
        exit(1);
    }
    for (const sim_got *g = to->got; g < to->got + to->n_got; g++) {
        if (g != got && strcmp(g->message->chat, sent->chat) == 0) {
            expect(w, g < got ? g->message->seq < sent->seq : g->message->seq > sent->seq,
                   "each message arrives once and in order");
        }
    }
    return got->at - op->asked;
}

static double router_metric(const world *w, unsigned router, const char *metric)
{
    node_name name = { 0 };
    mesh_buf text = { 0 };
    name_of(&name, "router", router);
    mesh_stats_print(router_core_stats(sim_router(w->s, name.text)), name.text, &text);
    *mesh_buf_grow(&text, 1) = 0;
    double value = strtod(strchr(strstr((const char *)text.data, metric) + 1, ' '), NULL);
    mesh_buf_fini(&text);
    return value;
}

static const char *create_hot_chat(world *w, unsigned members)
{
    const sim_op *created = sim_create(w->clients[0], "hot", w->clients[1]->user, false);
    settle(w);
    for (unsigned first = 2; first < members; first += ADD_BATCH) {
        mesh_buf list = { 0 };
        for (unsigned i = first; i < first + ADD_BATCH && i < members; i++) {
            mesh_buf_printf(&list, "%s%s", i > first ? " " : "", w->clients[i]->user);
        }
        *mesh_buf_grow(&list, 1) = 0;
        sim_add(w->clients[0], sim_chat(created), (const char *)list.data);
        mesh_buf_fini(&list);
        settle(w);
    }
    sim_run(w->s, 1000);
    return sim_chat(created);
}

static void check_hot_chat(world *w)
{
    static const char metric[] = "\nparley_router_delivers_total{";
    const unsigned members = w->n_clients < MESH_GROUP_MAX ? w->n_clients : MESH_GROUP_MAX;
    const char *chat = create_hot_chat(w, members);
    double delivers[MESH_NODES_MAX] = { 0 };
    const sim_op *posts[HOT_POSTS];
    mesh_ms slowest = 0;
    for (unsigned r = 0; r < w->routers; r++) {
        delivers[r] = -router_metric(w, r, metric);
    }
    for (unsigned i = 0; i < HOT_POSTS; i++) {
        posts[i] = sim_post(w->clients[i % members], chat, "to the whole group");
        sim_run(w->s, 1000 / HOT_POSTS);
    }
    settle(w);
    for (unsigned i = 0; i < HOT_POSTS * members; i++) {
        mesh_ms ms = delivery_ms(w, posts[i / members], w->clients[i % members]);
        slowest = ms > slowest ? ms : slowest;
    }
    for (unsigned r = 0; r < w->routers; r++) {
        delivers[r] += router_metric(w, r, metric);
    }
    printf("| %d posts in one second to a group of %u | The busiest router handles %.2f times the mean number of "
           "deliveries. The slowest delivery takes %lld ms. |\n",
           HOT_POSTS, members, imbalance(delivers, w->routers), (long long)slowest);
}

/* Sends direct messages for 4 s, starting at the moment of a fault, and prints how many were delayed. */
static void check_traffic(world *w, const char *title)
{
    enum { MESSAGES = 4 * RATE };
    static const sim_op *ops[MESSAGES];
    static unsigned senders[MESSAGES];
    unsigned delayed = 0, reconnected = 0, *hellos = mesh_alloc(w->n_clients * sizeof *hellos);
    mesh_ms slowest = 0;
    for (unsigned i = 0; i < w->n_clients; i++) {
        hellos[i] = w->clients[i]->hellos;
    }
    for (unsigned i = 0; i < MESSAGES; i++) {
        senders[i] = (unsigned)sim_random(w->s, w->n_clients);
        ops[i] = sim_send(w->clients[senders[i]], w->clients[senders[i] ^ 1]->user, "hello");
        sim_run(w->s, 1000 / RATE);
    }
    settle(w);
    for (unsigned i = 0; i < MESSAGES; i++) {
        mesh_ms ms = delivery_ms(w, ops[i], w->clients[senders[i] ^ 1]);
        slowest = ms > slowest ? ms : slowest;
        delayed += ms > 1000 ? 1 : 0;
    }
    for (unsigned i = 0; i < w->n_clients; i++) {
        reconnected += w->clients[i]->hellos > hellos[i] ? 1 : 0;
    }
    free(hellos);
    printf("| %s | %u clients reconnect. Of %d messages in 4 s, %u take over 1 s. The slowest takes %lld ms. |\n",
           title, reconnected, MESSAGES, delayed, (long long)slowest);
}

/* Kills all nodes in one zone, which is every third node of each role. It chooses the zone of shard 0's leader, because
 * that leader also maintains the ring. */
static void kill_zone(world *w, char *title, size_t size)
{
    const unsigned zone = ((unsigned)strtoul(sim_leader(w->s, 0) + strlen("store"), NULL, 10) - 1) % ZONES;
    const char *const roles[] = { "edge", "router", "store" };
    const unsigned counts[] = { w->edges, w->routers, w->shards * ZONES };
    unsigned nodes = 0, leaders = 0;
    node_name name = { 0 };
    for (unsigned shard = 0; shard < w->shards; shard++) {
        leaders += strcmp(sim_leader(w->s, shard), name_of(&name, "store", shard * ZONES + zone)) == 0 ? 1 : 0;
    }
    for (unsigned r = 0; r < 3; r++) {
        for (unsigned i = zone; i < counts[r]; i += ZONES, nodes++) {
            sim_kill(w->s, name_of(&name, roles[r], i));
        }
    }
    snprintf(title, size, "A zone is lost: %u nodes, including %u leaders", nodes, leaders);
}

static void connect_clients(world *w)
{
    w->clients = mesh_alloc(w->n_clients * sizeof(sim_client *));
    for (unsigned i = 0; i < w->n_clients; i++) {
        node_name user = { 0 };
        w->clients[i] = sim_client_new(w->s, name_of(&user, "u", i), "phone");
        sim_hello(w->clients[i], NULL);
        sim_run(w->s, i % 10 == 0 ? 1 : 0);
    }
    settle(w);
}

static unsigned argument(char **argv, int argc, int i, unsigned fallback)
{
    return i < argc ? (unsigned)strtoul(argv[i], NULL, 10) : fallback;
}

int main(int argc, char **argv)
{
    world w = { .edges = argument(argv, argc, 1, 63),
                .routers = argument(argv, argc, 2, 33),
                .shards = argument(argv, argc, 3, 53),
                .n_clients = argument(argv, argc, 4, 10000) & ~1u };
    const uint64_t nodes = (uint64_t)w.edges + w.routers + (uint64_t)w.shards * ZONES;
    if (w.edges < ZONES || w.routers < ZONES || w.shards < 1 || w.n_clients < 2 || nodes > MESH_NODES_MAX) {
        fprintf(stderr, "usage: capacity [EDGES ROUTERS SHARDS CLIENTS], with at least 3 3 1 2 and at most %d nodes\n",
                MESH_NODES_MAX);
        return 2;
    }
    w.s = sim_new((sim_conf){ .edges = w.edges,
                              .routers = w.routers,
                              .shards = w.shards,
                              .replicas = ZONES,
                              .seed = 1,
                              .warm_later = true,
                              .no_readers = true });
    sim_run(w.s, 5000);
    connect_clients(&w);
    printf("The cluster has %u edges, %u routers and %u shards of %d replicas (%u nodes), and %u clients.\n\n"
           "| Scenario | Result |\n|---|---|\n",
           w.edges, w.routers, w.shards, ZONES, (unsigned)nodes, w.n_clients);
    check_balance(&w);
    check_hot_chat(&w);
    check_traffic(&w, "No fault");
    sim_kill(w.s, "edge1");
    check_traffic(&w, "An edge is lost");
    sim_start(w.s, "edge1");
    char title[96];
    kill_zone(&w, title, sizeof title);
    check_traffic(&w, title);
    fputs(sim_violations(w.s), stderr);
    expect(&w, sim_violations(w.s)[0] == '\0', "the simulator found no violation");
    sim_destroy(&w.s);
    free(w.clients);
    return w.failed ? 1 : 0;
}
