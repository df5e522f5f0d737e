/* Budgets for the work that one message causes. The counts are deterministic, so a change that makes the hot path more
 * expensive fails here, however noisy the machine is.
 *
 * The test counts rows, bytes, fsyncs, allocations, socket writes, logged operations and messages between nodes,
 * averaged over three seeds. If those miss a budget, the mean of twelve decides. The workloads are direct chats, a
 * group of 20, direct chats across two replicated shards, and 400 users who send rarely and read every message. */
#include <jansson.h>

#include "scenario.h"
#include "store/apply/model/metrics.h"
#include "tests/simulator/impl.h"

#define MESSAGES 600
#define USERS 20
#define MANY_USERS 400
#define STRIDE 77 /* coprime to MANY_USERS, so that each of them sends in turn */
#define INTERVAL_MS 2
#define BUSY_INTERVAL_MS 1 /* short enough for the edge to share writes */
#define DRAIN_MS 1500      /* long enough for receipts and background flushes */
/* The budgets apply to the mean over seeds, because the counts depend on the simulated timing. Fsyncs vary the most,
 * with a standard deviation of up to 5% for one seed. A workload passes if the mean of QUICK_SEEDS fits. Otherwise the
 * mean of SEEDS decides, for which MARGIN is more than four standard errors. */
#define QUICK_SEEDS 3
#define SEEDS 12
/* On failure, the test suggests a new budget: the measured count multiplied by this factor. The margin is needed
 * because unrelated changes shift the simulated timing. */
#define MARGIN 1.06
/* A budget that exceeds the measured count by more than this factor is too loose to catch regressions. */
#define STALE 1.25

enum { NODE_MESSAGES, NODE_BYTES, ROWS, ROW_BYTES, FSYNCS, ALLOCATIONS, SOCKET_WRITES, OPERATIONS, COUNTS };
static const char *const count_names[COUNTS] = { "node messages", "node bytes",  "rows",          "row bytes",
                                                 "fsyncs",        "allocations", "socket writes", "logged operations" };

typedef enum workload { DIRECT, GROUP, CROSS_SHARD, MANY, WORKLOADS } workload;
static const char *const workload_names[WORKLOADS] = { "DIRECT", "GROUP", "CROSS_SHARD", "MANY" };

/* The budgets per message, summed over all nodes, in the order of count_names. */
static const double budgets[WORKLOADS][COUNTS] = {
    [DIRECT] = { 9.99, 1486, 12.93, 1264, 0.82, 33.36, 2.30, 1.90 },
    [GROUP] = { 11.05, 2239, 69.49, 5883, 0.83, 89.92, 13.37, 2.06 },
    [CROSS_SHARD] = { 22.22, 3660, 58.88, 6062, 4.56, 131, 3.31, 9.40 },
    [MANY] = { 19.73, 2326, 17.25, 1937, 0.57, 41.00, 4.15, 3.19 },
};

/* ---- allocations: the Makefile links this program with --wrap for these functions ---- */

static const sim *counted;
static uint64_t allocations;

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp): the linker requires these names */
void *__real_malloc(size_t size);
void *__real_calloc(size_t n, size_t size);
void *__real_realloc(void *old, size_t size);

void *__wrap_malloc(size_t size)
{
    allocations += counted != NULL && counted->in_core;
    return __real_malloc(size);
}

void *__wrap_calloc(size_t n, size_t size)
{
    allocations += counted != NULL && counted->in_core;
    return __real_calloc(n, size);
}

void *__wrap_realloc(void *old, size_t size)
{
    allocations += counted != NULL && counted->in_core;
    return __real_realloc(old, size);
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */

/* ---- workloads ---- */

typedef struct chat_load {
    sim *s;
    unsigned n_users;
    sim_client *users[MANY_USERS];
    const char *group; /* NULL for direct chats, in which user 2i is paired with user 2i + 1 */
} chat_load;

/* Connects the users. With two shards, the two users of a direct chat are on different shards, so one of their inboxes
 * is never on the chat's shard. */
static void connect_users(chat_load *l, unsigned shards)
{
    for (unsigned i = 0, number = 100; i < l->n_users; i++) {
        char qid[32];
        do {
            snprintf(qid, sizeof qid, "default/u%u", number++);
        } while (sim_shard(l->s, qid) != i % shards);
        l->users[i] = sim_client_new(l->s, strchr(qid, '/') + 1, "phone");
        l->users[i]->codec = EDGE_JSON;
        l->users[i]->ack_ms = 20;
        sim_hello(l->users[i], i % 2 == 0 || l->n_users == MANY_USERS ? "edge1" : "edge2");
        WITHIN(l->s, 1000, sim_live(l->users[i]));
    }
}

static void read_at_once(void *observer, const Client__Event *event)
{
    sim_client *c = observer;
    if (event->body_case == CLIENT__EVENT__BODY_MESSAGE && strcmp(event->message->sender, c->user) != 0) {
        sim_read(c, event->message->chat, event->message->seq);
    }
}

static void create_group(chat_load *l)
{
    char members[USERS * 8] = "";
    for (size_t i = 1, at = 0; i < USERS; i++) {
        at += (size_t)snprintf(members + at, sizeof members - at, "%s%.6s", i > 1 ? " " : "", l->users[i]->user);
    }
    l->group = scenario_acked(l->s, sim_create(l->users[0], "a group", members, false), 1000)->chat;
}

/* Sends the messages and returns the number of entries that the clients received. */
static size_t send_messages(const chat_load *l, unsigned n)
{
    static const char text[] = "sixty-four bytes of text, as one line of a lively room may be...";
    size_t received = 0;
    for (unsigned i = 0; i < l->n_users; i++) {
        received -= l->users[i]->n_got;
    }
    for (unsigned i = 0; i < n; i++) {
        unsigned from = (l->n_users == MANY_USERS ? STRIDE : 2) * i % l->n_users;
        if (l->group != NULL) {
            sim_post(l->users[from], l->group, text);
        } else {
            sim_send(l->users[from], l->users[from ^ 1]->user, text);
        }
        sim_run(l->s, l->n_users == MANY_USERS ? BUSY_INTERVAL_MS : INTERVAL_MS);
    }
    /* Among many users, the acks that wait at the router are a large share of all acks. */
    sim_run(l->s, DRAIN_MS + (l->n_users == MANY_USERS ? ROUTER_HEADS_MS : 0));
    for (unsigned i = 0; i < l->n_users; i++) {
        received += l->users[i]->n_got;
    }
    return received;
}

static void read_counts(const sim *s, uint64_t counts[COUNTS])
{
    counts[NODE_MESSAGES] = s->node_messages;
    counts[NODE_BYTES] = s->node_bytes;
    counts[ALLOCATIONS] = allocations;
    counts[SOCKET_WRITES] = s->socket_writes;
    counts[OPERATIONS] = counts[ROWS] = counts[ROW_BYTES] = counts[FSYNCS] = 0;
    for (size_t i = 0; i < s->n_nodes; i++) {
        if (s->nodes[i].kv != NULL) {
            store_kv_counts kv = store_kv_counted(s->nodes[i].kv);
            counts[ROWS] += kv.rows;
            counts[ROW_BYTES] += kv.row_bytes;
            counts[FSYNCS] += kv.syncs;
            counts[OPERATIONS] += mesh_stats_get(store_core_stats(s->nodes[i].store), STORE_M_OPS);
        }
    }
}

/* Adds one seed's counts per message to `sums`. */
static void measure(workload w, uint64_t seed, double sums[COUNTS])
{
    sim_conf conf = { .edges = 2, .routers = 1, .shards = 1, .replicas = 1, .seed = seed, .no_readers = true };
    if (w == CROSS_SHARD) {
        conf.routers = conf.shards = 2;
        conf.replicas = 3;
    }
    chat_load l = { .s = sim_new(conf), .n_users = w == MANY ? MANY_USERS : USERS };
    connect_users(&l, conf.shards);
    if (w == GROUP) {
        create_group(&l);
    }
    for (unsigned i = 0; w == MANY && i < l.n_users; i++) {
        l.users[i]->observe = read_at_once;
        l.users[i]->observer = l.users[i];
    }
    (void)send_messages(&l, l.n_users); /* creates the chats and fills the caches */
    uint64_t before[COUNTS], after[COUNTS];
    /* count Jansson's allocations too; --wrap does not apply inside shared libraries */
    json_set_alloc_funcs(__wrap_malloc, free);
    counted = l.s;
    read_counts(l.s, before);
    size_t received = send_messages(&l, MESSAGES);
    read_counts(l.s, after);
    counted = NULL;
    assert_int_equal(received, MESSAGES * (w == GROUP ? USERS : 2));
    assert_string_equal(sim_violations(l.s), "");
    sim_destroy(&l.s);
    for (int i = 0; i < COUNTS; i++) {
        sums[i] += (double)(after[i] - before[i]) / MESSAGES;
    }
}

static bool fits(double count, double budget)
{
    return count <= budget && count * STALE >= budget;
}

static void check_budget(workload w)
{
    double sums[COUNTS] = { 0 }, counts[COUNTS];
    for (unsigned seed = 1; seed <= SEEDS; seed++) {
        bool ok = true;
        measure(w, seed, sums);
        for (int i = 0; i < COUNTS; i++) {
            counts[i] = sums[i] / seed;
            ok = ok && fits(counts[i], budgets[w][i]);
        }
        if (ok && (seed == QUICK_SEEDS || seed == SEEDS)) {
            return;
        }
    }
    for (int i = 0; i < COUNTS; i++) {
        if (!fits(counts[i], budgets[w][i])) {
            print_error("%s: %.2f %s per message, but the budget is %.2f\n", workload_names[w], counts[i],
                        count_names[i], budgets[w][i]);
        }
    }
    print_error("If a count rose, remove the new work or justify it with `make bench-compare`. To accept a higher or a "
                "lower count, put this row into `budgets` in " __FILE__ ":\n    [%s] = {",
                workload_names[w]);
    for (int i = 0; i < COUNTS; i++) {
        print_error(" %.*f%s", counts[i] < 100 ? 2 : 0, counts[i] * MARGIN, i + 1 < COUNTS ? "," : " },\n");
    }
    fail();
}

TEST(direct_message_stays_within_its_budget)
{
    check_budget(DIRECT);
}

TEST(group_message_stays_within_its_budget)
{
    check_budget(GROUP);
}

TEST(replicated_cross_shard_message_stays_within_its_budget)
{
    check_budget(CROSS_SHARD);
}

TEST(read_message_among_many_users_stays_within_its_budget)
{
    check_budget(MANY);
}
