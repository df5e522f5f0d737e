/* Two processes with one node name. */
#include "store/core/core_state.h"
#include "tests/simulation/scenario.h"
#include "tests/simulator/impl.h"

TEST(node_of_any_role_serves_again_after_its_duplicate_has_gone)
{
    static const char *const nodes[] = { "edge1", "router1", "push1", "store1", "store2", "store3" };
    for (unsigned i = 0; i < 12; i++) {
        sim *s = sim_new((sim_conf){ .edges = 1, .routers = 1, .replicas = 3, .pushes = 1, .seed = 1 + i });
        sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
        scenario_connect(s, "bob", "phone", "edge1");
        scenario_acked(s, sim_send(ann, "bob", "before"), 5000);
        sim_run(s, 2000);
        sim_duplicate_start(s, nodes[i / 2], NULL, i % 2);
        sim_send(ann, "bob", "meanwhile");
        sim_run(s, 6000);
        sim_duplicate_stop(s);
        scenario_acked(s, sim_send(ann, "bob", "afterwards"), 30000);
        scenario_end(&s);
    }
}

/* The leader is linked to one process, and the third store to the other. Once the third store hangs or is cut off, only
 * the duplicated name could complete a majority. */
TEST(store_counts_for_no_majority_while_its_peers_reach_different_processes)
{
    for (unsigned i = 0; i < 4; i++) {
        char leader[32], doubled[32], third[32];
        sim *s = sim_new((sim_conf){ .edges = 1, .routers = 1, .replicas = 3, .seed = 20 + i });
        sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
        sim_run(s, 2000);
        scenario_leader(s, 0, leader);
        snprintf(doubled, sizeof doubled, "store%d", (leader[5] - '0') % 3 + 1);
        snprintf(third, sizeof third, "store%d", (doubled[5] - '0') % 3 + 1);
        sim_duplicate_start(s, doubled, i / 2 ? leader : third, i % 2);
        sim_run(s, 10000);
        scenario_acked(s, sim_send(ann, "bob", "two stores agree"), 5000);
        assert_true(i % 2 || !store_core_votes(s->duplicates->store));
        i == 1 ? sim_cut(s, leader, third) : sim_disk_hold_at(s, third, true);
        sim_op *held = sim_send(ann, "bob", "one store and a duplicate do not");
        assert_false(SIM_WAIT(s, 6000, held->state == OP_DONE));
        sim_duplicate_stop(s);
        sim_disk_hold_at(s, third, false);
        sim_heal_all(s);
        scenario_acked(s, held, 30000);
        scenario_end(&s);
    }
}

TEST(restart_is_no_duplicate_while_the_third_store_has_a_full_disk)
{
    sim *s = sim_new((sim_conf){ .edges = 1, .routers = 1, .replicas = 3, .seed = 30 });
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    sim_run(s, 2000);
    sim_disk_fill_at(s, "store3");
    scenario_acked(s, sim_send(ann, "bob", "this closes the database of store3"), 10000);
    WITHIN(s, 5000, sim_store_at(s, "store3") == NULL);
    sim_kill(s, "store2");
    sim_start(s, "store2");
    scenario_acked(s, sim_send(ann, "bob", "two stores are a majority"), 10000);
    scenario_end(&s);
}
