/* Raft membership changes while the shard serves requests: removing a store, adding it back with or without its data,
 * and transferring leadership. */
#include "tests/simulation/scenario.h"

static sim *three(void)
{
    return sim_new((sim_conf){ .edges = 1, .routers = 1, .replicas = 3, .seed = 7, .has_operator = true });
}

static void send_and_wait(sim *s, sim_client *ann, const char *text)
{
    sim_op *op = sim_send(ann, "bob", text);
    assert_true(SIM_WAIT(s, 5000, op->state == OP_DONE));
}

/* Removes a store, writes while it is out, and waits until it has rejoined. */
static void remove_and_rejoin(bool wipe)
{
    sim *s = three();
    sim_client *ann = sim_client_new(s, "ann", "phone");
    sim_hello(ann, "edge1");
    send_and_wait(s, ann, "before");
    assert_true(sim_fully_replicated(s, 0));
    assert_true(sim_remove_store(s, "store2", 2000, wipe));
    assert_true(SIM_WAIT(s, 2000, !sim_fully_replicated(s, 0)));
    send_and_wait(s, ann, "without it");
    assert_true(SIM_WAIT(s, 10000, !sim_operation_pending(s, 0)));
    assert_true(sim_fully_replicated(s, 0));
    sim_settle(s);
    sim_check(s);
    assert_string_equal(sim_violations(s), "");
    sim_destroy(&s);
}

TEST(removed_store_rejoins_with_its_data)
{
    remove_and_rejoin(false);
}

TEST(removed_store_rejoins_with_an_empty_disk)
{
    remove_and_rejoin(true);
}

TEST(leader_can_be_removed_and_added_back)
{
    sim *s = three();
    char leader[32];
    snprintf(leader, sizeof leader, "%s", sim_leader(s, 0));
    assert_true(sim_remove_store(s, leader, 1000, false));
    assert_true(SIM_WAIT(s, 5000, !sim_fully_replicated(s, 0) && sim_leader(s, 0)));
    assert_string_not_equal(sim_leader(s, 0), leader);
    assert_true(SIM_WAIT(s, 10000, !sim_operation_pending(s, 0)));
    assert_true(sim_fully_replicated(s, 0));
    sim_destroy(&s);
}

TEST(leadership_is_transferred_to_the_named_store)
{
    sim *s = three();
    assert_true(sim_transfer_leader(s, 0, "store3"));
    assert_true(SIM_WAIT(s, 5000, sim_leader(s, 0) && strcmp(sim_leader(s, 0), "store3") == 0));
    assert_false(sim_remove_store(s, "store1", 0, false)); /* only one operation at a time */
    assert_true(SIM_WAIT(s, 5000, !sim_operation_pending(s, 0)));
    assert_string_equal(sim_violations(s), "");
    sim_destroy(&s);
}

/* A store closes its database while its disk is full, but its links stay up. After reopening the database, it therefore
 * gets no new link-up events from its peers. It must still treat them as connected, so that as the leader it can add
 * them to the Raft group. */
TEST(leader_can_add_stores_after_reopening_its_database)
{
    sim *s = three();
    assert_true(sim_transfer_leader(s, 0, "store3"));
    assert_true(SIM_WAIT(s, 5000, sim_leader(s, 0) && strcmp(sim_leader(s, 0), "store3") == 0));
    assert_true(SIM_WAIT(s, 6000, !sim_operation_pending(s, 0)));
    sim_disk_fill_at(s, "store1");
    sim_client *ann = sim_client_new(s, "ann", "phone");
    sim_hello(ann, "edge1");
    send_and_wait(s, ann, "store1 cannot write this");
    assert_true(SIM_WAIT(s, 5000, !sim_store_at(s, "store1")));
    sim_disk_free_at(s, "store1");
    assert_true(SIM_WAIT(s, 5000, sim_store_at(s, "store1")));
    assert_true(SIM_WAIT(s, 5000, sim_fully_replicated(s, 0)));
    assert_true(sim_transfer_leader(s, 0, "store1"));
    assert_true(SIM_WAIT(s, 5000, sim_leader(s, 0) && strcmp(sim_leader(s, 0), "store1") == 0));
    assert_true(SIM_WAIT(s, 6000, !sim_operation_pending(s, 0)));
    assert_true(sim_remove_store(s, "store2", 500, false));
    assert_true(SIM_WAIT(s, 2000, !sim_fully_replicated(s, 0)));
    assert_true(SIM_WAIT(s, 10000, !sim_operation_pending(s, 0)));
    assert_string_equal(sim_leader(s, 0), "store1");
    sim_settle(s);
    sim_check(s);
    assert_string_equal(sim_violations(s), "");
    sim_destroy(&s);
}

TEST(purge_finishes_if_an_idle_log_ends_with_a_membership_change)
{
    for (mesh_ms delay = 1500; delay < 5000; delay += 700) {
        sim *s = sim_new(
            (sim_conf){ .edges = 1, .routers = 1, .replicas = 3, .seed = 7, .has_operator = true, .forget_s = 12 });
        sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
        const Client__Sent *sent = scenario_acked(s, sim_send(ann, "bob", "to be deleted"), 5000);
        sim_run(s, 15000); /* lets the leader log its first tick */
        scenario_acked(s, sim_change_message(ann, SIM_DELETE, sent->chat, sent->seq, ""), 5000);
        sim_run(s, delay);
        assert_true(sim_remove_store(s, "store2", 0, false));
        sim_check_logs(s, 12000);
        scenario_end(&s);
    }
}
