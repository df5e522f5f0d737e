/* Replication with three stores per shard: any one of them may fail without losing an acked message. */
#include "scenario.h"

static sim *replicas_new(unsigned shards, uint64_t seed)
{
    return sim_new((sim_conf){ .edges = 1, .routers = 2, .shards = shards, .replicas = 3, .seed = seed });
}

/* Returns true if a store other than `old` leads the shard. */
static bool succeeded(sim *s, uint32_t shard, const char *old)
{
    const char *leader = sim_leader(s, shard);
    return leader && strcmp(leader, old) != 0;
}

TEST(send_is_acked_only_after_a_quorum_has_synced)
{
    sim *s = replicas_new(1, 1000);
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    sim_client *bob = scenario_connect(s, "bob", "phone", "edge1");
    assert_string_equal(scenario_acked(s, sim_send(ann, "bob", "hi"), 1000)->durable, "quorum");
    char leader[32];
    scenario_leader(s, 0, leader);
    for (unsigned i = 1; i <= 3; i++) { /* stalls the followers' disks, so there is no quorum */
        char store[32];
        snprintf(store, sizeof store, "store%u", i);
        if (strcmp(store, leader) != 0) {
            sim_disk_hold_at(s, store, true);
        }
    }
    sim_op *op = sim_send(ann, "bob", "on one disk only");
    sim_run(s, 400);
    assert_int_equal(op->state, OP_WAITING);
    sim_disk_hold(s, false);
    scenario_acked(s, op, 10000);
    WITHIN(s, 5000, bob->n_got == 2);
    scenario_end(&s);
}

TEST(leader_crash_loses_no_message)
{
    for (uint64_t seed = 0; seed < 6; seed++) {
        sim *s = replicas_new(2, 1010 + seed);
        sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
        sim_client *hal = scenario_connect(s, "hal", "phone", "edge1");
        for (int i = 0; i < 20; i++) {
            sim_send(ann, "hal", "some are acked, some are not");
        }
        sim_run(s, (mesh_ms)seed);
        char old[2][32];
        for (uint32_t shard = 0; shard < 2; shard++) {
            scenario_leader(s, shard, old[shard]);
            sim_kill(s, old[shard]);
        }
        WITHIN(s, 5000, succeeded(s, 0, old[0]) && succeeded(s, 1, old[1]));
        WITHIN(s, 15000, hal->n_got == 20);
        scenario_acked(s, sim_send(hal, "ann", "with two of three"), 5000);
        sim_start(s, old[0]);
        sim_start(s, old[1]);
        scenario_end(&s);
    }
}

TEST(leader_that_cannot_reach_its_followers_is_replaced)
{
    sim *s = replicas_new(1, 1020);
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    sim_client *bob = scenario_connect(s, "bob", "phone", "edge1");
    scenario_acked(s, sim_send(ann, "bob", "before"), 1000);
    char old[32];
    scenario_leader(s, 0, old);
    for (unsigned i = 1; i <= 3; i++) {
        char store[32];
        snprintf(store, sizeof store, "store%u", i);
        if (strcmp(store, old) != 0) {
            sim_cut_one(s, old, store); /* the old leader can receive, but not send */
        }
    }
    sim_op *op = sim_send(ann, "bob", "while it is alone");
    scenario_acked(s, op, 15000);
    WITHIN(s, 5000, bob->n_got == 2);
    sim_heal_all(s);
    scenario_end(&s);
}

/* A leader cannot know whether it has been replaced, so it must confirm its leadership before it serves a read. The
 * commit of a Raft entry that was already in flight when the read arrived is no proof: followers may have confirmed
 * that entry and then elected a new leader. The read therefore waits for the commit of a newer entry. */
TEST(read_waits_for_a_newer_commit)
{
    sim *s = replicas_new(1, 1025);
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    sim_op *first = sim_send(ann, "bob", "before");
    scenario_acked(s, first, 1000);
    sim_run(s, 500);
    char leader[32], others[2][32];
    scenario_leader(s, 0, leader);
    for (unsigned i = 1, n = 0; i <= 3; i++) {
        snprintf(others[n], sizeof others[n], "store%u", i);
        n += n < 2 && strcmp(others[n], leader) != 0;
    }
    sim_disk_hold_at(s, others[0], true);
    sim_disk_hold_at(s, others[1], true);
    sim_op *write = sim_send(ann, "bob", "received by all, and on one disk");
    sim_run(s, 30);
    sim_cut_one(s, leader, others[0]); /* the leader can receive, but not send */
    sim_cut_one(s, leader, others[1]);
    sim_op *read = sim_history(ann, sim_chat(first), 0, 0, true, 10);
    sim_run(s, 30);
    sim_disk_hold(s, false);
    scenario_acked(s, write, 200);
    sim_run(s, 50);
    assert_string_equal(sim_leader(s, 0), leader);
    assert_int_equal(read->state, OP_WAITING);
    sim_heal_all(s);
    WITHIN(s, 5000, read->state == OP_DONE);
    scenario_end(&s);
}

TEST(shard_survives_a_failed_and_then_a_full_leader_disk)
{
    sim *s = replicas_new(1, 1030);
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    sim_client *bob = scenario_connect(s, "bob", "phone", "edge1");
    char old[32];
    scenario_leader(s, 0, old);
    sim_disk_break_at(s, old);
    for (int i = 0; i < 5; i++) {
        scenario_acked(s, sim_send(ann, "bob", "on the other two"), 15000);
    }
    assert_false(sim_alive(s, old));
    sim_start(s, old);
    sim_run(s, 2000);
    scenario_leader(s, 0, old);
    sim_disk_fill_at(s, old);
    for (int i = 0; i < 5; i++) {
        scenario_acked(s, sim_send(ann, "bob", "again on two"), 15000);
    }
    sim_disk_free_at(s, old);
    WITHIN(s, 5000, bob->n_got == 10);
    scenario_end(&s);
}

TEST(power_loss_on_all_replicas_loses_no_message)
{
    for (uint64_t seed = 0; seed < 6; seed++) {
        sim *s = replicas_new(1, 1040 + seed);
        sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
        sim_client *bob = scenario_connect(s, "bob", "phone", "edge1");
        for (int i = 0; i < 30; i++) {
            sim_send(ann, "bob", "acked or not");
        }
        sim_run(s, 2 + 2 * (mesh_ms)seed);
        sim_kill(s, "store1");
        sim_kill(s, "store2");
        sim_kill(s, "store3");
        sim_run(s, 1000);
        sim_start(s, "store3");
        sim_start(s, "store1");
        WITHIN(s, 20000, bob->n_got == 30);
        sim_start(s, "store2");
        scenario_end(&s);
    }
}
