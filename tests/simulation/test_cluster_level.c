/* Tests the cluster level. A new cluster starts at the highest level. An upgraded one keeps its level until the
 * operator finalizes it. Every node must learn the new level, and the level must never fall. */
#include "scenario.h"

#include "edge/session/core_state.h"
#include "mesh/version.h"
#include "mesh/wire/fault.h"
#include "store/core/core_state.h"

#define LONG_ENOUGH_MS (2 * MESH_PEER_LEVELS_SETTLE_MS)

static sim *cluster(const char *old_node)
{
    return sim_new((sim_conf){ .edges = 2,
                               .routers = 2,
                               .shards = 2,
                               .replicas = 3,
                               .pushes = 1,
                               .seed = 61,
                               .has_operator = true,
                               .old_node = old_node });
}

/* Returns true if every running edge and store has this cluster level. */
static bool all_at(sim *s, uint32_t level)
{
    bool all = true;
    char name[16];
    for (unsigned i = 1; i <= sim_stores(s); i++) {
        snprintf(name, sizeof name, "store%u", i);
        const store_core *store = sim_store_at(s, name);
        all = all && (store == NULL || (store_core_cluster_level(store) == level && store->fsm->level == level));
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

static void upgrade(sim *s, const char *node)
{
    sim_kill(s, node);
    sim_upgrade(s, node);
    sim_start(s, node);
}

static sim *upgraded_cluster(void)
{
    sim *s = cluster("store6");
    upgrade(s, "store6");
    sim_run(s, LONG_ENOUGH_MS);
    return s;
}

TEST(upgraded_cluster_keeps_its_level_until_it_is_finalized)
{
    sim *s = upgraded_cluster();
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    scenario_acked(s, sim_send(ann, "bob", "hello"), 3000);
    restart(s, sim_leader(s, 0));
    restart(s, sim_leader(s, 1));
    sim_run(s, LONG_ENOUGH_MS);
    assert_true(all_at(s, STORE_GROUP_LEVEL_MIN));
    sim_finalize(s, 0);
    WITHIN(s, 1000, all_at(s, STORE_GROUP_LEVEL));
    scenario_end(&s);
}

TEST(older_data_rises_to_the_minimum_on_every_shard_without_finalize)
{
    sim *s = sim_new((sim_conf){
        .edges = 2, .routers = 2, .shards = 2, .replicas = 3, .seed = 64, .data_level = STORE_GROUP_LEVEL_V1_2 });
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    const char *chats[] = { scenario_group_at(s, ann, "bob", 0), scenario_group_at(s, ann, "bob", 1) };
    sim_post(ann, chats[0], "during the upgrade");
    sim_upgrade_data(s);
    WITHIN(s, LONG_ENOUGH_MS, all_at(s, STORE_GROUP_LEVEL_MIN));
    scenario_acked(s, sim_post(ann, chats[1], "after the upgrade"), LONG_ENOUGH_MS);
    sim_run(s, LONG_ENOUGH_MS);
    assert_true(all_at(s, STORE_GROUP_LEVEL_MIN));
    scenario_end(&s);
}

TEST(one_old_node_of_any_role_prevents_finalize)
{
    const char *const nodes[] = { "edge2", "router2", "store2", "store6", "push1" };
    for (size_t i = 0; i < sizeof nodes / sizeof *nodes; i++) {
        sim *s = cluster(nodes[i]);
        sim_finalize(s, 0);
        restart(s, "router1");
        sim_run(s, LONG_ENOUGH_MS);
        assert_true(all_at(s, STORE_GROUP_LEVEL_MIN));
        sim_kill(s, nodes[i]);
        sim_run(s, LONG_ENOUGH_MS);
        assert_true(all_at(s, STORE_GROUP_LEVEL_MIN));
        sim_upgrade(s, nodes[i]);
        sim_start(s, nodes[i]);
        WITHIN(s, LONG_ENOUGH_MS, all_at(s, STORE_GROUP_LEVEL));
        scenario_end(&s);
    }
}

TEST(store_of_unknown_level_prevents_finalize)
{
    sim *s = cluster("store6");
    sim_kill(s, "store6");
    restart(s, "router1");
    restart(s, "router2");
    sim_finalize(s, 0);
    sim_run(s, LONG_ENOUGH_MS);
    assert_true(all_at(s, STORE_GROUP_LEVEL_MIN));
    upgrade(s, "store6");
    scenario_end(&s);
}

TEST(finalize_survives_the_loss_of_both_leaders_at_any_moment)
{
    for (mesh_ms ms = 0; ms < 12; ms += 2) {
        sim *s = upgraded_cluster();
        const char *leaders[] = { sim_leader(s, 0), sim_leader(s, 1) };
        sim_finalize(s, 0);
        sim_run(s, ms);
        sim_kill(s, leaders[0]);
        sim_kill(s, leaders[1]);
        WITHIN(s, LONG_ENOUGH_MS, all_at(s, STORE_GROUP_LEVEL));
        sim_start(s, leaders[0]);
        sim_start(s, leaders[1]);
        WITHIN(s, LONG_ENOUGH_MS, all_at(s, STORE_GROUP_LEVEL));
        scenario_end(&s);
    }
}

TEST(shard_that_starts_without_data_takes_the_level_of_the_cluster)
{
    const char *const stores[] = { "store1", "store2" };
    for (size_t i = 0; i < 2; i++) {
        sim *s = sim_new((sim_conf){ .edges = 2, .routers = 1, .shards = 2, .seed = 63, .old_node = stores[i] });
        sim_kill(s, stores[i]);
        sim_upgrade(s, stores[i]);
        sim_disk_wipe_at(s, stores[i]);
        sim_bootstrap_at(s, stores[i]);
        restart(s, "router1"); /* only the other shard still knows the level */
        sim_start(s, stores[i]);
        sim_run(s, LONG_ENOUGH_MS);
        assert_true(all_at(s, STORE_GROUP_LEVEL_MIN));
        sim_destroy(&s); /* without the final checks, which would report the lost log */
    }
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

int main(void)
{
    return test_run(NULL, NULL);
}
