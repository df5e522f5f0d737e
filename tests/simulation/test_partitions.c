/* Full, partial and one-way network cuts. Host n runs edge n, router n and replica n of each shard. */
#include "scenario.h"

#include "store/leader/reach.h"

#define RECOVERY_MS 10000

typedef struct name {
    char s[32];
} name;

static name node(const char *role, unsigned number)
{
    name n;
    snprintf(n.s, sizeof n.s, "%s%u", role, number);
    return n;
}

static void move_leader(sim *s, uint32_t shard, unsigned host)
{
    name to = node("store", 3 * shard + host);
    WITHIN(s, 10000, sim_fully_replicated(s, shard) && !sim_operation_pending(s, shard));
    if (strcmp(sim_leader(s, shard), to.s) != 0) {
        assert_true(sim_transfer_leader(s, shard, to.s));
    }
    WITHIN(s, 5000, sim_leader(s, shard) != NULL && strcmp(sim_leader(s, shard), to.s) == 0);
}

/* `placement` is 0 to 8, and selects the hosts of the two shard leaders. */
static sim *three_hosts(unsigned placement, const char *old_node)
{
    sim *s = sim_new((sim_conf){ .edges = 3,
                                 .routers = 3,
                                 .shards = 2,
                                 .replicas = 3,
                                 .has_operator = true,
                                 .old_node = old_node,
                                 .seed = 3900 + placement });
    move_leader(s, 0, 1 + placement / 3);
    move_leader(s, 1, 1 + placement % 3);
    return s;
}

static void cut_hosts(sim *s, unsigned a, unsigned b, void (*cut)(sim *, const char *, const char *))
{
    const name from[] = { node("edge", a), node("router", a), node("store", a), node("store", a + 3) };
    const name to[] = { node("edge", b), node("router", b), node("store", b), node("store", b + 3) };
    for (size_t i = 0; i < 16; i++) {
        cut(s, from[i / 4].s, to[i % 4].s);
    }
}

static bool healthy(sim *s, unsigned edge)
{
    return edge_core_healthy(sim_edge(s, node("edge", edge).s));
}

static unsigned ring_size(sim *s, unsigned routers)
{
    unsigned n = 0;
    for (unsigned i = 1; i <= routers; i++) {
        n += sim_ring_has(s, "edge1", node("router", i).s);
    }
    return n;
}

/* Checks which edges are healthy, as in "yyn", and that sends through those succeed at the first attempt. */
static void expect_edges(sim *s, const char *expected)
{
    for (unsigned edge = 1; edge <= strlen(expected); edge++) {
        assert_int_equal(healthy(s, edge), expected[edge - 1] == 'y');
        if (!healthy(s, edge)) {
            continue;
        }
        sim_client *c = scenario_connect(s, node("sender", edge).s, "phone", node("edge", edge).s);
        for (unsigned i = 0; i < 8; i++) {
            sim_op *op = sim_send(c, node("peer", i).s, "hi");
            scenario_acked(s, op, 1000);
            assert_int_equal(op->tries, 1);
        }
    }
}

/* Returns a number that rises with every election and every change of the ring. */
static uint64_t changes(sim *s)
{
    uint64_t sum = sim_epoch(s, "edge1");
    for (unsigned i = 1; i <= sim_stores(s); i++) {
        sum += scenario_store_metric(s, node("store", i).s, "parley_store_term");
    }
    return sum;
}

TEST(cluster_routes_around_a_cut_between_two_hosts_wherever_the_leaders_are)
{
    for (unsigned i = 0; i < 18; i += test_sized(3, 1)) {
        sim *s = three_hosts(i / 2, i % 5 == 0 ? "edge1" : NULL);
        sim_client *ann = scenario_connect(s, "ann", "phone", "edge3");
        cut_hosts(s, 2, 3, i % 2 == 0 ? sim_cut : sim_cut_one);
        assert_false(SIM_WAIT(s, RECOVERY_MS, !sim_live(ann)));
        uint64_t before = changes(s);
        expect_edges(s, "yyy");
        sim_run(s, STORE_REACH_HOLD_MS);
        assert_int_equal(changes(s), before);
        scenario_end(&s);
    }
}

TEST(cluster_routes_around_any_single_link)
{
    static const char *const links[][2] = { { "edge2", "router3" },
                                            { "router3", "store1" },
                                            { "router3", "store5" },
                                            { "store1", "store2" },
                                            { "router3", "store4" } };
    for (size_t i = 0; i < 5; i++) {
        sim *s = three_hosts(1, NULL);
        sim_cut(s, links[i][0], links[i][1]);
        sim_run(s, RECOVERY_MS);
        expect_edges(s, "yyy");
        assert_int_equal(ring_size(s, 3), i < 3 ? 2 : 3); /* a router needs no link to a follower */
        scenario_end(&s);
    }
}

TEST(isolated_host_sends_its_clients_elsewhere)
{
    for (unsigned placement = 0; placement < 9; placement += 2) {
        sim *s = three_hosts(placement, NULL);
        sim_client *ann = scenario_connect(s, "ann", "phone", "edge3");
        cut_hosts(s, 3, 1, placement % 4 == 0 ? sim_cut : sim_cut_one);
        cut_hosts(s, 3, 2, placement % 4 == 0 ? sim_cut : sim_cut_one);
        WITHIN(s, RECOVERY_MS, ann->close_code == 4104);
        expect_edges(s, "yyn");
        WITHIN(s, 20000, sim_live(ann) && strcmp(ann->edge, "edge3") != 0);
        assert_int_equal(sim_call_post(s, "edge3", "poll", "{\"type\":\"hello\"}", "")->status, 503);
        sim_heal_all(s);
        WITHIN(s, 5000, healthy(s, 3));
        scenario_end(&s);
    }
}

TEST(routers_on_hold_replace_the_last_router_of_the_ring)
{
    sim *s = three_hosts(0, NULL);
    cut_hosts(s, 2, 3, sim_cut);
    WITHIN(s, RECOVERY_MS, ring_size(s, 3) == 1);
    sim_heal_all(s);
    cut_hosts(s, 1, 2, sim_cut);
    cut_hosts(s, 1, 3, sim_cut);
    sim_run(s, RECOVERY_MS);
    expect_edges(s, "nyy");
    scenario_end(&s);
}

TEST(failed_shard_leaves_the_edges_healthy_even_if_a_router_fails_too)
{
    for (unsigned shard = 0; shard < 2; shard++) {
        sim *s = three_hosts(0, NULL);
        sim_kill(s, node("store", 3 * shard + 2).s);
        sim_kill(s, node("store", 3 * shard + 3).s);
        assert_false(SIM_WAIT(s, RECOVERY_MS, !healthy(s, 1) || ring_size(s, 3) < 3));
        sim_kill(s, "router3");
        assert_false(SIM_WAIT(s, RECOVERY_MS, !healthy(s, 1)));
        sim_start(s, node("store", 3 * shard + 2).s);
        assert_false(SIM_WAIT(s, RECOVERY_MS, !healthy(s, 1)));
        scenario_end(&s);
    }
}

TEST(restarts_of_edges_and_stores_do_not_change_the_ring)
{
    static const char *const nodes[] = { "edge2", "store4", "store1" };
    sim *s = three_hosts(0, NULL);
    uint64_t epoch = sim_epoch(s, "edge1");
    for (size_t i = 0; i < 3; i++) {
        sim_kill(s, nodes[i]);
        sim_run(s, 7000);
        sim_start(s, nodes[i]);
        sim_run(s, 4000);
    }
    assert_int_equal(sim_epoch(s, "edge1"), epoch);
    scenario_end(&s);
}

TEST(ring_does_not_follow_a_flapping_link_or_a_new_leader)
{
    static const char *const peers[] = { "edge2", "store1" };
    for (size_t p = 0; p < 2; p++) {
        sim *s = three_hosts(0, NULL);
        uint64_t epoch = sim_epoch(s, "edge1");
        for (int i = 0; i < 5; i++) {
            sim_heal_all(s);
            sim_run(s, 5000);
            sim_cut(s, peers[p], "router3");
            sim_run(s, 7000);
        }
        /* A router whose lease has expired for the first time returns at once. */
        assert_int_equal(sim_epoch(s, "edge1"), epoch + (p == 0 ? 1 : 3));
        if (p == 0) {
            move_leader(s, 0, 3);
            sim_run(s, 5000);
            assert_int_equal(sim_epoch(s, "edge1"), epoch + 1);
        }
        sim_heal_all(s);
        WITHIN(s, STORE_REACH_HOLD_MS + 3000, ring_size(s, 3) == 3);
        scenario_end(&s);
    }
}

TEST(one_edge_does_not_shrink_a_large_ring)
{
    for (unsigned cuts = 1; cuts <= 8; cuts += cuts == 1 ? 6 : 1) {
        sim *s = scenario_new(3, 8, 3910);
        for (unsigned i = 1; i <= cuts; i++) {
            sim_cut(s, "edge3", node("router", i).s);
        }
        sim_run(s, RECOVERY_MS);
        assert_int_equal(ring_size(s, 8), 8);
        expect_edges(s, "yyn");
        scenario_end(&s);
    }
}

TEST(large_ring_leaves_out_a_router_that_several_edges_lack)
{
    sim *s = scenario_new(3, 8, 3911);
    sim_cut(s, "edge2", "router5");
    sim_cut(s, "edge3", "router5");
    sim_run(s, RECOVERY_MS);
    assert_int_equal(ring_size(s, 8), 7);
    expect_edges(s, "yyy");
    scenario_end(&s);
}

/* Cuts or heals the links of the routers from `first` to `last` to the edges 4 and 5. */
static void change_edge_links(sim *s, unsigned first, unsigned last, void (*change)(sim *, const char *, const char *))
{
    for (unsigned i = first; i <= last; i++) {
        change(s, node("router", i).s, "edge4");
        change(s, node("router", i).s, "edge5");
    }
}

/* The routers 4 and 5 have no lease. The edges 4 and 5 lack two of the other three, and therefore do not count. */
static sim *large_ring_with_partition(void)
{
    sim *s = sim_new((sim_conf){ .edges = 5, .routers = 5, .shards = 1, .replicas = 1, .seed = 3914 });
    change_edge_links(s, 1, 2, sim_cut);
    sim_cut(s, "router4", "store1");
    sim_cut(s, "router5", "store1");
    sim_run(s, RECOVERY_MS);
    assert_int_equal(ring_size(s, 5), 3);
    return s;
}

TEST(partition_whose_links_heal_one_by_one_removes_no_router)
{
    for (unsigned routers_first = 0; routers_first < 2; routers_first++) {
        sim *s = large_ring_with_partition();
        if (routers_first) {
            sim_heal(s, "router4", "store1");
            sim_heal(s, "router5", "store1");
            WITHIN(s, RECOVERY_MS, sim_ring_has(s, "edge1", "router4") && sim_ring_has(s, "edge1", "router5"));
        } else {
            change_edge_links(s, 1, 1, sim_heal);
            WITHIN(s, RECOVERY_MS, sim_linked(s, "router1", "edge4") && sim_linked(s, "router1", "edge5"));
        }
        assert_false(SIM_WAIT(s, 1000, ring_size(s, 3) < 3));
        sim_heal_all(s);
        assert_false(SIM_WAIT(s, RECOVERY_MS, ring_size(s, 3) < 3));
        assert_int_equal(ring_size(s, 5), 5);
        expect_edges(s, "yyyyy");
        scenario_end(&s);
    }
}

TEST(cut_that_remains_of_a_partition_removes_its_router)
{
    sim *s = large_ring_with_partition();
    change_edge_links(s, 1, 1, sim_heal);
    sim_run(s, RECOVERY_MS);
    assert_false(sim_ring_has(s, "edge1", "router2"));
    expect_edges(s, "yyyyy");
    scenario_end(&s);
}

TEST(one_edge_stays_healthy_if_each_lacks_a_different_router)
{
    sim *s = scenario_new(3, 8, 3912);
    for (unsigned i = 1; i <= 3; i++) {
        sim_cut(s, node("edge", i).s, node("router", i).s);
    }
    sim_run(s, RECOVERY_MS);
    expect_edges(s, "ynn");
    scenario_end(&s);
}

TEST(former_leader_does_not_keep_a_router_in_the_ring)
{
    sim *s =
        sim_new((sim_conf){ .edges = 1, .routers = 2, .shards = 2, .replicas = 3, .has_operator = true, .seed = 3913 });
    move_leader(s, 1, 1);
    sim_cut(s, "router1", "store4");
    sim_cut(s, "router2", "store5");
    WITHIN(s, RECOVERY_MS, ring_size(s, 2) == 1);
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    move_leader(s, 1, 2);
    for (unsigned i = 0; i < 8; i++) {
        sim_send(ann, node("peer", i).s, "hi");
    }
    sim_run(s, RECOVERY_MS);
    assert_false(sim_ring_has(s, "edge1", "router2"));
    expect_edges(s, "y");
    scenario_end(&s);
}
