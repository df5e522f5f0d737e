/* A storm of logins and chat lists: a shard is offered three times the visits that its disk or its CPU allows. */
#include "mesh/base/num.h"
#include "scenario.h"
#include "store/core/overload.h"

#define CHATS 6 /* per user */
#define SECONDS 4
#define ONLINE_EVERY_MS 50

typedef struct visitor { /* logs in, lists the chats, and leaves */
    sim_client *client;
    sim_op *list;
    mesh_ms ask_at;
    bool is_done;
} visitor;

typedef struct storm {
    sim *s;
    char leader[32];
    sim_client *ann, *bob;
    visitor *visitors;
    unsigned n;
} storm;

typedef struct outcome {
    unsigned visits; /* completed within SECONDS */
    mesh_ms slowest_send;
} outcome;

/* Each user has CHATS direct chats, which no other visitor shares, and is offline. */
static storm storm_new(unsigned replicas, unsigned n)
{
    storm t = { .n = n, .visitors = calloc(n, sizeof *t.visitors) };
    t.s = sim_new((sim_conf){ .edges = 1, .routers = 1, .replicas = replicas, .no_readers = true, .seed = 16 });
    for (unsigned i = 0; i < n; i++) {
        char name[32];
        sim_op *last = NULL;
        snprintf(name, sizeof name, "p%u", i);
        sim_client *c = t.visitors[i].client = scenario_connect(t.s, name, "phone", "edge1");
        for (unsigned k = 0; k < CHATS; k++) {
            snprintf(name, sizeof name, "p%u-%u", i, k);
            last = sim_send(c, name, "hi");
        }
        scenario_acked(t.s, last, 1000);
        WITHIN(t.s, 1000, c->acked == CHATS);
        sim_bye(c);
    }
    t.ann = scenario_connect(t.s, "ann", "phone", "edge1");
    t.bob = scenario_connect(t.s, "bob", "phone", "edge1");
    sim_run(t.s, 15000); /* the scans of the new leader end */
    scenario_leader(t.s, 0, t.leader);
    return t;
}

static void storm_end(storm *t)
{
    assert_string_equal(sim_violations(t->s), "");
    sim_destroy(&t->s);
    free(t->visitors);
}

static bool is_whole(const sim_op *list)
{
    if (list->state != OP_DONE) {
        return false;
    }
    for (size_t i = 0; i < list->answer->chats->n_chats; i++) {
        if (list->answer->chats->chats[i]->unavailable) {
            return false;
        }
    }
    return true;
}

/* Returns true if the visit has just been completed. */
static bool continue_visit(sim *s, visitor *v)
{
    if (v->is_done || !sim_live(v->client) || (v->list != NULL && v->list->state == OP_WAITING)) {
        return false;
    }
    if (v->list == NULL && sim_now(s) >= v->ask_at) {
        v->list = sim_chats(v->client, 0);
    } else if (v->list != NULL && is_whole(v->list)) {
        v->is_done = true;
    } else if (v->list != NULL) {
        v->list = NULL;
        v->ask_at = sim_now(s) + 1000;
    }
    return v->is_done;
}

/* Offers `n` visits, evenly spread over SECONDS. Meanwhile ann, who is online, sends to bob. */
static outcome offer(storm *t, unsigned n)
{
    enum { SENDS = SECONDS * 1000 / ONLINE_EVERY_MS };
    outcome result = { 0 };
    sim_op *sends[SENDS];
    unsigned started = 0;
    sim_disk_evict_at(t->s, NULL);
    scenario_acked(t->s, sim_send(t->ann, "bob", "loads their chat"), 2000);
    for (unsigned ms = 0; ms < SECONDS * 1000; ms++) {
        for (; started < n * ms / (SECONDS * 1000); started++) {
            t->visitors[started] = (visitor){ .client = t->visitors[started].client };
            sim_hello(t->visitors[started].client, "edge1");
        }
        for (unsigned i = 0; i < started; i++) {
            result.visits += continue_visit(t->s, &t->visitors[i]);
        }
        if (ms % ONLINE_EVERY_MS == 0) {
            sends[ms / ONLINE_EVERY_MS] = sim_send(t->ann, "bob", "online");
        }
        sim_run(t->s, 1);
    }
    for (unsigned i = 0; i < SENDS; i++) {
        scenario_acked(t->s, sends[i], 5000);
        assert_int_equal(sends[i]->tries, 1);
        result.slowest_send = mesh_later(result.slowest_send, sends[i]->answered - sends[i]->asked);
    }
    for (unsigned i = 0; i < started; i++) {
        sim_bye(t->visitors[i].client);
    }
    sim_run(t->s, 6000);
    print_message("%u visits offered, %u completed, slowest send %lld ms\n", n, result.visits,
                  (long long)result.slowest_send);
    return result;
}

/* `speed` allows about `capacity` visits in SECONDS. */
static void check_storm(unsigned replicas, sim_disk_speed speed, unsigned capacity)
{
    storm t = storm_new(replicas, 3 * capacity);
    const unsigned long long term = scenario_store_metric(t.s, t.leader, "parley_store_term");
    sim_disk_speed_at(t.s, NULL, speed);
    const outcome best = offer(&t, capacity), overloaded = offer(&t, 3 * capacity);
    assert_in_range(best.visits, capacity * 3 / 4, capacity);
    assert_in_range(overloaded.visits, best.visits * 3 / 4, 2 * capacity);
    assert_in_range(overloaded.slowest_send, 0, 1000);
    assert_true(scenario_store_metric(t.s, t.leader, "parley_store_shed_total") > 0); /* of logins */
    assert_string_equal(sim_leader(t.s, 0), t.leader);
    assert_int_equal(scenario_store_metric(t.s, t.leader, "parley_store_term"), term);
    storm_end(&t);
}

TEST(a_storm_beyond_the_disks_capacity_does_not_collapse)
{
    check_storm(3, (sim_disk_speed){ .read_us = 8000 }, 80);
}

TEST(a_storm_without_warming_threads_does_not_collapse)
{
    check_storm(3, (sim_disk_speed){ .read_us = 2000, .without_threads = true }, 80);
}

TEST(a_storm_beyond_the_cpus_capacity_does_not_collapse)
{
    check_storm(1, (sim_disk_speed){ .work_us = 400 }, 80);
    check_storm(3, (sim_disk_speed){ .work_us = 400 }, 80);
}

/* All lists arrive in one frame, before the store knows what they cost, and need many times their deadline. */
TEST(no_read_runs_after_its_deadline)
{
    storm t = storm_new(3, 60);
    for (unsigned i = 0; i < t.n; i++) {
        sim_hello(t.visitors[i].client, "edge1");
    }
    sim_run(t.s, 1000);
    const unsigned long long term = scenario_store_metric(t.s, t.leader, "parley_store_term");
    sim_disk_speed_at(t.s, t.leader, (sim_disk_speed){ .read_us = 10000, .without_threads = true });
    sim_disk_evict_at(t.s, t.leader);
    sim_pause(t.s, "router1", 50);
    for (unsigned i = 0; i < t.n; i++) {
        t.visitors[i].list = sim_chats(t.visitors[i].client, 0);
    }
    for (unsigned i = 0; i < t.n; i++) {
        WITHIN(t.s, 5000, t.visitors[i].list->state != OP_WAITING);
    }
    sim_run(t.s, 500);
    const unsigned long long reads = scenario_store_metric(t.s, t.leader, "parley_store_reads_total");
    sim_run(t.s, 5000);
    assert_int_equal(scenario_store_metric(t.s, t.leader, "parley_store_reads_total"), reads);
    assert_true(scenario_store_metric(t.s, t.leader, "parley_store_given_up_total") > t.n / 2);
    assert_int_equal(scenario_store_metric(t.s, t.leader, "parley_store_term"), term);
    storm_end(&t);
}

/* Its reads wait for a quorum that never comes. The next leader must get them, instead of the clients getting `busy`.
 */
TEST(a_leader_that_is_cut_off_sheds_nothing)
{
    storm t = storm_new(3, 40);
    sim_disk_speed_at(t.s, NULL, (sim_disk_speed){ .work_us = 400 });
    (void)offer(&t, t.n);
    for (unsigned i = 0; i < t.n; i++) {
        sim_hello(t.visitors[i].client, "edge1");
    }
    sim_run(t.s, 5000);
    for (unsigned i = 1; i <= 3; i++) {
        char store[16];
        snprintf(store, sizeof store, "store%u", i);
        if (strcmp(store, t.leader) != 0) {
            sim_cut(t.s, t.leader, store);
        }
    }
    for (unsigned i = 0; i < t.n; i++) {
        (void)sim_chats(t.visitors[i].client, 0);
        sim_run(t.s, 2);
    }
    assert_int_equal(scenario_store_metric(t.s, t.leader, "parley_store_leader"), 1);
    assert_int_equal(store_overload_backlog_ms(sim_store_at(t.s, t.leader)), 0);
    storm_end(&t);
}
