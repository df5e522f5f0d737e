/* A cluster in three regions: where the leaders and the ring are, and what the loss of a region or a link costs. */
#include "scenario.h"

#define BALANCE_S 5
#define PAUSE_MAX_MS 5000

static const char *const regions[] = { "r1", "r2", "r3" };
static const char *const edges[] = { "edge1", "edge2", "edge3" };

/* Returns the number of the leader's region, or 0 without a leader. */
static unsigned leader_region(sim *s, uint32_t shard, unsigned replicas)
{
    const char *leader = sim_leader(s, shard);
    return leader != NULL ? ((unsigned)strtoul(leader + strlen("store"), NULL, 10) - 1) % replicas % 3 + 1 : 0;
}

static bool leaders_are_in(sim *s, unsigned region, unsigned replicas)
{
    return leader_region(s, 0, replicas) == region && leader_region(s, 1, replicas) == region;
}

/* Returns the numbers of the routers in an edge's ring, such as "14". */
static const char *ring_of(sim *s, const char *edge, unsigned routers)
{
    static char numbers[16];
    size_t n = 0;
    for (unsigned i = 1; i <= routers; i++) {
        char router[16];
        snprintf(router, sizeof router, "router%u", i);
        if (sim_ring_has(s, edge, router)) {
            numbers[n++] = (char)('0' + i);
        }
    }
    numbers[n] = '\0';
    return numbers;
}

static bool stands_by(sim *s, const char *router)
{
    return router_core_is_standby(sim_router(s, router));
}

static sim *start_with(sim_conf conf)
{
    conf.edges = 3;
    conf.shards = 2;
    conf.has_operator = true;
    conf.balance_leaders_s = BALANCE_S;
    sim *s = sim_new(conf);
    WITHIN(s, 30000, leaders_are_in(s, 1, conf.replicas));
    sim_run(s, 2000);
    return s;
}

static sim *start(unsigned routers, unsigned replicas, uint64_t seed)
{
    return start_with(
        (sim_conf){ .routers = routers, .replicas = replicas, .region_trips_ms = { 12, 70, 80 }, .seed = seed });
}

static sim_client *connect_to(sim *s, const char *user, const char *edge)
{
    sim_client *c = sim_client_new(s, user, "phone");
    sim_hello(c, edge);
    WITHIN(s, 5000, sim_live(c));
    return c;
}

static void keep_sending(sim *s, sim_client *from, mesh_ms ms, mesh_ms limit)
{
    for (mesh_ms end = sim_now(s) + ms; sim_now(s) < end; sim_run(s, 200)) {
        scenario_acked(s, sim_send(from, "bob", "hello"), limit);
    }
}

static unsigned long long terms(sim *s, unsigned replicas)
{
    char second[16];
    snprintf(second, sizeof second, "store%u", replicas + 1);
    return scenario_store_metric(s, "store1", "parley_store_term") +
           scenario_store_metric(s, second, "parley_store_term");
}

/* After a fault has healed, everything returns home, and stays there. */
static void check_return(sim *s, sim_client *sender, unsigned replicas)
{
    sim_heal_all(s);
    keep_sending(s, sender, 30000, PAUSE_MAX_MS);
    assert_true(leaders_are_in(s, 1, replicas));
    assert_string_equal(ring_of(s, "edge2", 3), "1");
    const unsigned long long term = terms(s, replicas), epoch = sim_epoch(s, "edge2");
    keep_sending(s, sender, 30000, 200);
    assert_int_equal(terms(s, replicas), term);
    assert_int_equal(sim_epoch(s, "edge2"), epoch);
}

TEST(a_message_crosses_to_the_home_and_to_its_nearest_region_only)
{
    static const mesh_ms distance_ms[] = { 12, 12 + 12, 70 + 12 };
    sim *s = start(3, 3, 1);
    assert_string_equal(ring_of(s, "edge3", 3), "1");
    assert_true(!stands_by(s, "router1") && stands_by(s, "router2") && stands_by(s, "router3"));
    for (size_t i = 0; i < 3; i++) {
        sim_client *c = connect_to(s, regions[i], edges[i]);
        scenario_acked(s, sim_send(c, "bob", "first"), 1000);
        keep_sending(s, c, 2000, distance_ms[i] + 20);
    }
    scenario_end(&s);
}

TEST(the_cluster_survives_the_loss_of_each_region)
{
    for (unsigned replicas = 3; replicas <= 5; replicas += 2) {
        for (size_t lost = 0; lost < 3; lost++) {
            sim *s = start(3, replicas, 2 + lost);
            const char *next = edges[(lost + 1) % 3];
            sim_client *inside = connect_to(s, "ann", edges[lost]), *outside = connect_to(s, "cat", next);
            sim_cut_regions(s, regions[lost], regions[(lost + 1) % 3]);
            sim_cut_regions(s, regions[lost], regions[(lost + 2) % 3]);
            const sim_op *stranded = sim_send(inside, "bob", "from the lost region");
            keep_sending(s, outside, 20000, PAUSE_MAX_MS);
            assert_true(leaders_are_in(s, lost == 0 ? 2 : 1, replicas));
            assert_string_equal(ring_of(s, next, 3), lost == 0 ? "2" : "1");
            WITHIN(s, 30000, stranded->state == OP_DONE);
            assert_string_not_equal(inside->edge, edges[lost]);
            check_return(s, outside, replicas);
            scenario_end(&s);
        }
    }
}

TEST(a_cut_between_two_regions_is_routed_around)
{
    for (unsigned replicas = 3; replicas <= 5; replicas += 2) {
        for (size_t a = 0; a < 3; a++) {
            sim *s = start(3, replicas, 5 + a);
            sim_client *senders[3];
            for (size_t i = 0; i < 3; i++) {
                senders[i] = connect_to(s, regions[i], edges[i]);
            }
            sim_cut_regions(s, regions[a], regions[(a + 1) % 3]);
            sim_run(s, 30000);
            const unsigned long long term = terms(s, replicas), epoch = sim_epoch(s, "edge1");
            for (size_t i = 0; i < 3; i++) {
                keep_sending(s, senders[i], 20000, 500);
                assert_string_equal(senders[i]->edge, edges[i]);
            }
            assert_int_equal(terms(s, replicas), term);
            assert_int_equal(sim_epoch(s, "edge1"), epoch);
            check_return(s, senders[1], replicas);
            scenario_end(&s);
        }
    }
}

/* One edge is too little evidence against a router of a large ring, so its clients move instead. */
TEST(in_a_large_ring_a_single_edge_that_is_cut_off_from_the_home_closes)
{
    sim *s = start(6, 3, 12);
    sim_client *c = connect_to(s, "ann", "edge2");
    sim_cut_regions(s, "r1", "r2");
    scenario_acked(s, sim_send(c, "bob", "across the cut"), 30000);
    assert_string_not_equal(c->edge, "edge2");
    keep_sending(s, c, 20000, 500);
    assert_string_equal(ring_of(s, "edge3", 6), "14");
    scenario_end(&s);
}

TEST(a_leader_that_stops_prefers_a_successor_in_the_home)
{
    sim *s = start(3, 5, 13);
    for (int round = 0; round < 2; round++) {
        const unsigned long long term = terms(s, 5);
        assert_true(sim_transfer_leader(s, 0, ""));
        sim_run(s, 1000);
        assert_int_equal(terms(s, 5), term + 1);
        assert_int_equal(leader_region(s, 0, 5), 1);
    }
    scenario_end(&s);
}

TEST(the_ring_adds_the_next_region_when_at_most_half_of_the_routers_remain)
{
    static const struct {
        const char *killed, *ring;
    } steps[] = { { "router1", "47" }, { "router4", "2578" }, { "router2", "578" }, { "router5", "36789" } };
    sim *s = start(9, 3, 8);
    assert_string_equal(ring_of(s, "edge1", 9), "147");
    for (size_t i = 0; i < sizeof steps / sizeof *steps; i++) {
        sim_kill(s, steps[i].killed);
        sim_run(s, 5000);
        assert_string_equal(ring_of(s, "edge1", 9), steps[i].ring);
    }
    scenario_end(&s);
}

TEST(a_standby_is_healthy_only_with_a_lease_and_without_a_cut)
{
    sim *s = start(3, 3, 9);
    assert_true(sim_transfer_leader(s, 0, "store2"));
    assert_false(SIM_WAIT(s, 15000, !stands_by(s, "router3")));

    sim_cut(s, "router3", "edge1");
    sim_cut(s, "router2", "store1");
    WITHIN(s, 12000, !stands_by(s, "router2") && !stands_by(s, "router3"));
    sim_heal_all(s);
    WITHIN(s, 30000, stands_by(s, "router2") && stands_by(s, "router3"));

    sim_kill(s, "router1");
    WITHIN(s, 5000, router_core_in_ring(sim_router(s, "router2")));
    sim_start(s, "router1");
    assert_false(SIM_WAIT(s, 10000, stands_by(s, "router1")));
    assert_string_equal(ring_of(s, "edge1", 3), "1");
    scenario_end(&s);
}

/* ---- distance ---- */

#define CROWD 40

/* The crowd sends `rate` messages per second. Returns the number of attempts that were rejected. */
static unsigned rejected_of(sim *s, sim_client **crowd, unsigned rate, mesh_ms ms)
{
    const sim_op *first = NULL;
    for (unsigned i = 0; i < rate * ms / 1000; i++) {
        sim_op *op = sim_send(crowd[i % CROWD], crowd[(i + 1) % CROWD]->user, "hello");
        first = first != NULL ? first : op;
        sim_run(s, (mesh_ms)(i + 1) * 1000 / rate - (mesh_ms)i * 1000 / rate);
    }
    unsigned rejected = 0;
    for (const sim_op *op = first; op != NULL; op = op->next_all) {
        rejected += op->code == FAULT_BUSY;
    }
    return rejected;
}

TEST(a_far_edge_sheds_overload_but_not_distance)
{
    sim *s = start_with((sim_conf){ .routers = 3, .replicas = 3, .region_trips_ms = { 100, 200, 150 }, .seed = 10 });
    sim_client *crowd[CROWD];
    for (size_t i = 0; i < CROWD; i++) {
        char user[16];
        snprintf(user, sizeof user, "user%zu", i);
        crowd[i] = connect_to(s, user, "edge3");
    }
    (void)rejected_of(s, crowd, CROWD, 1000);
    sim_run(s, 2000);
    assert_int_equal(rejected_of(s, crowd, 1000, 2000), 0);

    sim_run(s, 2000);
    sim_disk_speed_at(s, NULL, (sim_disk_speed){ .work_us = 300 });
    assert_true(rejected_of(s, crowd, 1000, 2000) > 0);
    sim_disk_speed_at(s, NULL, (sim_disk_speed){ 0 });
    scenario_end(&s);
}

TEST(leadership_returns_to_a_far_home_under_load)
{
    sim *s = start_with((sim_conf){ .routers = 3, .replicas = 3, .region_trips_ms = { 150, 150, 10 }, .seed = 11 });
    sim_client *c = connect_to(s, "ann", "edge2");
    assert_true(sim_transfer_leader(s, 0, "store2") && sim_transfer_leader(s, 1, "store5"));
    WITHIN(s, 2000, leaders_are_in(s, 2, 3));
    sim_client *crowd[CROWD] = { c };
    for (size_t i = 1; i < CROWD; i++) {
        char user[16];
        snprintf(user, sizeof user, "user%zu", i);
        sim_hello(crowd[i] = sim_client_new(s, user, "phone"), "edge2");
    }
    (void)rejected_of(s, crowd, 200, (BALANCE_S + 2) * 1000);
    assert_true(leaders_are_in(s, 1, 3));
    scenario_end(&s);
}
