/* Tests the cluster level: the feature level that all nodes support. The level rises once every node runs this release.
 * Every node must learn the new level, and the level must never fall. */
#include "scenario.h"

#include "edge/common/close_codes.h"
#include "edge/session/core_state.h"
#include "mesh/version.h"
#include "store/core_state.h"

#define LONG_ENOUGH_MS (2 * MESH_PEER_LEVELS_SETTLE_MS)

static sim *cluster(const char *old_node)
{
    return sim_new((sim_conf){
        .edges = 2, .routers = 2, .shards = 2, .replicas = 3, .pushes = 1, .seed = 61, .old_node = old_node });
}

/* Returns true if every running edge and store has this cluster level. */
static bool all_at(sim *s, uint32_t level)
{
    bool all = true;
    char name[16];
    for (unsigned i = 1; i <= sim_stores(s); i++) {
        snprintf(name, sizeof name, "store%u", i);
        all = all && (sim_store_at(s, name) == NULL || store_core_cluster_level(sim_store_at(s, name)) == level);
        snprintf(name, sizeof name, "edge%u", 1 + i % 2);
        all = all && (sim_edge(s, name) == NULL || mesh_ring_level(sim_edge(s, name)->ring) == level);
    }
    return all;
}

static void restart(sim *s, const char *node)
{
    sim_kill(s, node);
    sim_start(s, node);
}

TEST(first_ring_of_a_new_cluster_has_the_level)
{
    sim *s =
        sim_new((sim_conf){ .edges = 1, .routers = 2, .shards = 2, .replicas = 3, .seed = 62, .warm_later = true });
    /* The cluster's first ring is delayed because store6 has not started. That ring must still carry this release's
     * feature level: the missing store must not lower it. */
    sim_kill(s, "store6");
    WITHIN(s, 10000, sim_epoch(s, "edge1") > 0);
    assert_int_equal(scenario_edge_metric(s, "edge1", "parley_edge_cluster_level"), STORE_GROUP_LEVEL);
    sim_start(s, "store6");
    scenario_end(&s);
}

TEST(one_old_node_of_any_role_keeps_the_level_down_until_it_is_upgraded)
{
    const char *const nodes[] = { "edge2", "router2", "store2", "store6", "push1" };
    for (size_t i = 0; i < sizeof nodes / sizeof *nodes; i++) {
        sim *s = cluster(nodes[i]);
        restart(s, "router1");
        sim_run(s, LONG_ENOUGH_MS);
        assert_true(all_at(s, 0));
        sim_kill(s, nodes[i]);
        sim_run(s, LONG_ENOUGH_MS);
        assert_true(all_at(s, 0));
        sim_upgrade(s, nodes[i]);
        sim_start(s, nodes[i]);
        WITHIN(s, LONG_ENOUGH_MS, all_at(s, STORE_GROUP_LEVEL));
        scenario_end(&s);
    }
}

/* The cluster level (the feature level that all nodes support) must reach each shard's Raft log even if no device
 * attaches, as in a cluster that serves only HTTP requests. Attach requests record a level in the log, but so does the
 * ring. */
TEST(every_shard_applies_the_level_although_no_device_attaches)
{
    sim *s = cluster("edge2");
    sim_run(s, LONG_ENOUGH_MS);
    assert_true(sim_store_at(s, "store6")->fsm->level < STORE_GROUP_LEVEL);
    sim_kill(s, "edge2");
    sim_upgrade(s, "edge2");
    sim_start(s, "edge2");
    WITHIN(s, LONG_ENOUGH_MS, all_at(s, STORE_GROUP_LEVEL));
    assert_int_equal(sim_store_at(s, "store1")->fsm->level, STORE_GROUP_LEVEL);
    assert_int_equal(sim_store_at(s, "store6")->fsm->level, STORE_GROUP_LEVEL);
    scenario_end(&s);
}

TEST(store_of_unknown_level_keeps_the_level_down)
{
    sim *s = cluster("store6");
    sim_kill(s, "store6");
    restart(s, "router1");
    restart(s, "router2");
    sim_run(s, LONG_ENOUGH_MS);
    assert_true(all_at(s, 0));
    sim_start(s, "store6");
    scenario_end(&s);
}

TEST(level_survives_restarts_while_a_store_is_down)
{
    sim *s = cluster(NULL);
    sim_kill(s, "store6");
    const char *const nodes[] = { "store1", "store2", "store3", "router1", "router2", "edge1" };
    for (size_t i = 0; i < sizeof nodes / sizeof *nodes; i++) {
        restart(s, nodes[i]);
    }
    sim_run(s, LONG_ENOUGH_MS);
    assert_true(all_at(s, STORE_GROUP_LEVEL));
    sim_start(s, "store6");
    scenario_end(&s);
}

TEST(long_user_id_is_rejected_in_a_mixed_cluster_and_accepted_after_the_upgrade)
{
    sim *s = cluster("store6");
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    sim_op *early = sim_send(ann, "auth0|123", "too early");
    WITHIN(s, 1000, early->state == OP_REFUSED);
    assert_int_equal(early->code, FAULT_INVALID);
    sim_kill(s, "store6");
    sim_upgrade(s, "store6");
    sim_start(s, "store6");
    WITHIN(s, LONG_ENOUGH_MS, all_at(s, STORE_GROUP_LEVEL));
    sim_client *other = scenario_connect(s, "auth0|123", "phone", "edge2");
    scenario_acked(s, sim_send(ann, "auth0|123", "hello"), 3000);
    WITHIN(s, 1000, other->n_got == 1);
    scenario_end(&s);
}

TEST(name_is_counted_in_code_points_until_the_upgrade)
{
    char name[3 * 40 + 1] = "";
    for (size_t i = 0; i < 40; i++) { /* 40 characters of 2 code points each */
        memcpy(name + 3 * i, "e\xcc\x81", 4);
    }
    sim *s = cluster("store6");
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    sim_op *early = sim_profile(ann, name);
    WITHIN(s, 1000, early->state == OP_REFUSED);
    assert_int_equal(early->code, FAULT_INVALID);
    sim_kill(s, "store6");
    sim_upgrade(s, "store6");
    sim_start(s, "store6");
    WITHIN(s, LONG_ENOUGH_MS, all_at(s, STORE_GROUP_LEVEL));
    sim_op *late = sim_profile(ann, name);
    WITHIN(s, 3000, late->state == OP_DONE);
    scenario_end(&s);
}

TEST(client_with_a_long_user_id_retries_at_an_edge_that_has_just_started)
{
    sim *s = cluster(NULL);
    sim_kill(s, "router1");
    sim_kill(s, "router2");
    restart(s, "edge1");
    sim_client *c = sim_client_new(s, "auth0|123", "phone");
    sim_hello(c, "edge1");
    WITHIN(s, 1000, c->close_code == EDGE_CLOSE_UNAVAILABLE);
    sim_start(s, "router1");
    sim_start(s, "router2");
    WITHIN(s, 10000, sim_live(c));
    scenario_end(&s);
}

int main(void)
{
    return test_run(NULL, NULL);
}
