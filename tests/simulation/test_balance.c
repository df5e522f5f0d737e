/* Leader balancing: the choice of preferred leaders, and the handover to them. */
#include "scenario.h"

#include "store/replica/balance.h"

#define SHARDS 6
#define WAIT_S 2

/* Three zones of four hosts each. Each shard has one store in every zone. */
TEST(preferred_leaders_are_spread_over_zones_and_hosts)
{
    unsigned leaders[3][4] = { 0 };
    mesh_peer preferred[60];
    mesh_conf *conf = mesh_conf_new();
    for (uint32_t shard = 0; shard < 60; shard++) {
        for (unsigned zone = 0; zone < 3; zone++) {
            mesh_node_conf node = { .role = MESH_STORE, .shard = shard };
            snprintf(node.name, sizeof node.name, "store%u-%u", shard, zone);
            snprintf(node.zone, sizeof node.zone, "zone%u", zone);
            snprintf(node.endpoint, sizeof node.endpoint, "tcp://10.0.%u.%u:%u", zone, shard % 4, 7000 + shard);
            assert_int_equal(mesh_conf_add_node(conf, &node), MESH_OK);
        }
        preferred[shard] = store_balance_preferred(conf, shard);
        leaders[preferred[shard] % 3][shard % 4]++;
    }
    for (unsigned host = 0; host < 12; host++) {
        assert_int_equal(leaders[host / 4][host % 4], 5);
    }
    /* Adding further shards must not have changed the preferred leader of an earlier shard. */
    for (uint32_t shard = 0; shard < 60; shard++) {
        assert_int_equal(store_balance_preferred(conf, shard), preferred[shard]);
    }
    mesh_conf_destroy(&conf);
}

static const char *store_in(uint32_t shard, unsigned zone, char name[32])
{
    snprintf(name, 32, "store%u", 3 * shard + zone + 1);
    return name;
}

static unsigned leaders_in(sim *s, unsigned zone)
{
    unsigned n = 0;
    for (uint32_t shard = 0; shard < SHARDS; shard++) {
        char name[32];
        const char *leader = sim_leader(s, shard);
        n += leader != NULL && strcmp(leader, store_in(shard, zone, name)) == 0;
    }
    return n;
}

static bool is_even(sim *s)
{
    return leaders_in(s, 0) == SHARDS / 3 && leaders_in(s, 1) == SHARDS / 3 && leaders_in(s, 2) == SHARDS / 3;
}

TEST(leaders_spread_evenly_and_return_to_a_zone_that_recovers)
{
    char name[32];
    sim *s = sim_new((sim_conf){
        .edges = 1, .routers = 1, .shards = SHARDS, .replicas = 3, .balance_leaders_s = WAIT_S, .seed = 1 });
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    WITHIN(s, 2000 * WAIT_S, is_even(s));
    for (uint32_t shard = 0; shard < SHARDS; shard++) {
        sim_kill(s, store_in(shard, 0, name));
    }
    WITHIN(s, 5000, leaders_in(s, 1) + leaders_in(s, 2) == SHARDS);
    sim_run(s, 2000 * WAIT_S);
    for (uint32_t shard = 0; shard < SHARDS; shard++) {
        sim_start(s, store_in(shard, 0, name));
    }
    sim_run(s, 1000 * WAIT_S - 100);
    assert_int_equal(leaders_in(s, 0), 0);
    /* each send must be acked in less than an election timeout, even during the handover */
    for (int i = 0; i < 100; i++) {
        scenario_acked(s, sim_send(ann, "bob", "hello"), 250);
        sim_run(s, 20);
    }
    assert_true(is_even(s));
    unsigned long long term = scenario_store_metric(s, "store1", "parley_store_term");
    sim_run(s, 3000 * WAIT_S);
    assert_int_equal(scenario_store_metric(s, "store1", "parley_store_term"), term);
    scenario_end(&s);
}

TEST(leadership_stays_away_from_a_preferred_store_that_is_low_on_space)
{
    sim *s = sim_new((sim_conf){ .edges = 1, .routers = 1, .replicas = 3, .balance_leaders_s = WAIT_S, .seed = 2 });
    sim_space_at(s, "store1", false);
    WITHIN(s, 5000, sim_leader(s, 0) != NULL && strcmp(sim_leader(s, 0), "store1") != 0);
    unsigned long long term = scenario_store_metric(s, sim_leader(s, 0), "parley_store_term");
    sim_run(s, 3000 * WAIT_S);
    assert_int_equal(scenario_store_metric(s, "store1", "parley_store_term"), term);
    sim_space_at(s, "store1", true);
    WITHIN(s, 2000 * WAIT_S, sim_leader(s, 0) != NULL && strcmp(sim_leader(s, 0), "store1") == 0);
    scenario_end(&s);
}

static bool leads(sim *s, const char *store)
{
    return sim_leader(s, 0) != NULL && strcmp(sim_leader(s, 0), store) == 0;
}

static const char *blocks_rollout(sim *s, const char *store)
{
    const char *reason = store_core_blocks_rollout(sim_store_at(s, store));
    return reason != NULL ? reason : "";
}

/* As on Kubernetes, where the store has a new address: it connects to its peers, but the routers cannot find it. */
TEST(a_restarted_store_that_no_router_reaches_neither_leads_nor_lets_a_rollout_continue)
{
    sim *s = sim_new((sim_conf){ .edges = 1, .routers = 2, .replicas = 3, .balance_leaders_s = WAIT_S, .seed = 3 });
    WITHIN(s, 5000, sim_fully_replicated(s, 0));
    sim_kill(s, "store1");
    WITHIN(s, 5000, leads(s, "store2") || leads(s, "store3"));
    sim_cut(s, "router1", "store1");
    sim_cut(s, "router2", "store1");
    sim_start(s, "store1");
    sim_run(s, 5000 * WAIT_S);
    assert_false(leads(s, "store1"));
    assert_string_equal(blocks_rollout(s, "store1"), "not yet reached by a router");
    assert_string_equal(blocks_rollout(s, "store2"), "needed for the majority");

    /* It still counts for Raft, so it must keep running while another store is down. */
    const char *follower = leads(s, "store2") ? "store3" : "store2";
    sim_kill(s, follower);
    sim_run(s, 5000);
    assert_string_equal(blocks_rollout(s, "store1"), "needed for the majority");
    sim_start(s, follower);

    sim_heal(s, "router1", "store1");
    WITHIN(s, 5000 * WAIT_S, leads(s, "store1"));
    assert_string_equal(blocks_rollout(s, "store1"), "");
    assert_string_equal(blocks_rollout(s, "store2"), "");

    /* Without any router, no store is worse off than the others. */
    sim_kill(s, "router1");
    sim_kill(s, "router2");
    sim_run(s, 5000);
    assert_string_equal(blocks_rollout(s, "store1"), "");
    assert_string_equal(blocks_rollout(s, "store2"), "");
    scenario_end(&s);
}

static void expect_successor(const char *expected, const char *cut_off, bool leader_is_cut_off)
{
    sim *s = sim_new((sim_conf){ .edges = 1, .routers = 1, .replicas = 3, .seed = 4 });
    WITHIN(s, 5000, sim_fully_replicated(s, 0) && leads(s, "store1"));
    sim_cut(s, "router1", cut_off);
    if (leader_is_cut_off) {
        sim_cut(s, "router1", "store1");
    }
    sim_run(s, 5000);
    store_core_leave(sim_store_at(s, "store1"));
    WITHIN(s, 1000, leads(s, "store2") || leads(s, "store3"));
    assert_string_equal(sim_leader(s, 0), expected);
    sim_kill(s, "store1");
    scenario_end(&s);
}

TEST(a_leader_that_stops_hands_over_to_a_store_that_the_routers_reach)
{
    expect_successor("store3", "store2", false);
    expect_successor("store2", "store3", false);
}

TEST(a_leader_without_a_router_hands_over_to_the_only_store_that_has_one)
{
    expect_successor("store3", "store2", true);
    expect_successor("store2", "store3", true);
}
