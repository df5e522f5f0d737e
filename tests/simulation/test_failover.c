/* Failover: nodes crash, are partitioned and recover. */
#include "scenario.h"

#define SEEDS 8 /* runs per crash test; the seed determines what a crash loses */

/* Finds a user whose slot this router owns. */
static void user_of(sim *s, const char *router, char out[16])
{
    for (unsigned i = 0; i < 1000; i++) {
        char qid[32];
        snprintf(out, 16, "user%u", i);
        snprintf(qid, sizeof qid, "default/%s", out);
        if (strcmp(sim_owner(s, qid), router) == 0) {
            return;
        }
    }
    fail();
}

TEST(router_crash_is_invisible_to_clients)
{
    sim *s = scenario_new(2, 2, 31);
    char here[16], there[16];
    user_of(s, "router1", here);
    user_of(s, "router2", there);
    sim_client *ann = scenario_connect(s, here, "phone", "edge1");
    sim_client *bob = scenario_connect(s, there, "phone", "edge2");
    for (int i = 0; i < 10; i++) {
        sim_send(ann, there, "before");
        sim_send(bob, here, "before");
    }
    uint64_t epoch = sim_epoch(s, "edge1");
    sim_kill(s, "router1");
    WITHIN(s, 5000, sim_epoch(s, "edge1") > epoch && sim_epoch(s, "edge2") > epoch);
    assert_false(sim_ring_has(s, "edge1", "router1"));
    sim_op *op = sim_send(bob, here, "after");
    scenario_acked(s, op, 3000);
    WITHIN(s, 3000, ann->n_got == 21 && bob->n_got == 21);
    assert_int_equal(ann->reconnects + bob->reconnects, 0); /* the connections stayed open */
    epoch = sim_epoch(s, "edge1");
    sim_start(s, "router1");
    WITHIN(s, 5000, sim_epoch(s, "edge1") > epoch && sim_ring_has(s, "edge1", "router1"));
    scenario_acked(s, sim_send(ann, there, "and back"), 3000);
    WITHIN(s, 3000, bob->n_got == 22);
    scenario_end(&s);
}

TEST(router_restart_within_its_lease_loses_nothing)
{
    sim *s = scenario_new(2, 1, 32);
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    sim_client *bob = scenario_connect(s, "bob", "phone", "edge2");
    sim_kill(s, "router1");
    sim_op *op = sim_send(ann, "bob", "while it is away");
    sim_run(s, 200);
    sim_start(s, "router1");
    scenario_acked(s, op, 6000);
    WITHIN(s, 6000, bob->n_got == 1 && ann->n_got == 1);
    assert_int_equal(ann->reconnects + bob->reconnects, 0);
    scenario_end(&s);
}

TEST(edge_crash_moves_clients_to_another_edge)
{
    sim *s = scenario_new(2, 2, 33);
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    sim_client *bob = scenario_connect(s, "bob", "phone", "edge2");
    for (int i = 0; i < 20; i++) {
        sim_send(ann, "bob", "text");
    }
    sim_run(s, 5);
    sim_kill(s, "edge1");
    WITHIN(s, 2000, sim_live(ann) && strcmp(ann->edge, "edge2") == 0);
    WITHIN(s, 3000, bob->n_got == 20 && ann->n_got == 20);
    scenario_end(&s);
}

TEST(send_is_retried_after_a_store_crash_before_sync)
{
    for (uint64_t seed = 0; seed < SEEDS; seed++) {
        sim *s = scenario_new(1, 1, 40 + seed);
        sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
        sim_client *bob = scenario_connect(s, "bob", "phone", "edge1");
        sim_run(s, 600);
        sim_disk_hold(s, true);
        sim_op *op = sim_send(ann, "bob", "not on disk yet");
        sim_run(s, 300);
        assert_int_equal(op->state, OP_WAITING);
        assert_int_equal(bob->n_got, 0);
        sim_kill(s, "store1");
        sim_disk_hold(s, false);
        sim_start(s, "store1");
        const Client__Sent *sent = scenario_acked(s, op, 8000);
        assert_int_equal(sent->seq, 1);
        WITHIN(s, 10000, bob->n_got == 1 && ann->n_got == 1);
        scenario_end(&s);
    }
}

TEST(send_is_deduplicated_after_a_store_crash_between_commit_and_ack)
{
    for (uint64_t seed = 0; seed < SEEDS; seed++) {
        sim *s = scenario_new(1, 1, 60 + seed);
        sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
        sim_client *bob = scenario_connect(s, "bob", "phone", "edge1");
        sim_lose(s, "router1", "store1", MESH__MSG__BODY_SENT, 1);
        sim_op *op = sim_send(ann, "bob", "committed, not told");
        WITHIN(s, 1000, bob->n_got == 1);
        assert_int_equal(op->state, OP_WAITING);
        sim_kill(s, "store1");
        sim_start(s, "store1");
        const Client__Sent *sent = scenario_acked(s, op, 10000);
        assert_true(sent->dup);
        assert_int_equal(sent->seq, 1);
        scenario_end(&s);
    }
}

TEST(store_crashes_under_load_lose_nothing)
{
    for (uint64_t seed = 0; seed < SEEDS; seed++) {
        sim *s = scenario_new(2, 2, 80 + seed);
        sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
        sim_client *bob = scenario_connect(s, "bob", "phone", "edge2");
        for (int i = 0; i < 60; i++) {
            sim_send(i % 2 ? ann : bob, i % 2 ? "bob" : "ann", "text");
            sim_run(s, (mesh_ms)sim_random(s, 4));
            if (i % 20 == 10) {
                sim_kill(s, "store1");
                sim_start(s, "store1");
            }
        }
        WITHIN(s, 15000, ann->n_got == 60 && bob->n_got == 60);
        scenario_end(&s);
    }
}

TEST(send_completes_after_a_store_partition_heals)
{
    sim *s = scenario_new(1, 1, 34);
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    sim_client *bob = scenario_connect(s, "bob", "phone", "edge1");
    sim_cut(s, "router1", "store1");
    sim_op *op = sim_send(ann, "bob", "patience");
    sim_run(s, 8000);
    assert_int_equal(op->state, OP_WAITING);
    assert_true(op->code == FAULT_UNAVAILABLE);
    assert_true(sim_live(ann) && sim_live(bob));
    sim_heal(s, "router1", "store1");
    scenario_acked(s, op, 6000);
    WITHIN(s, 10000, bob->n_got == 1);
    scenario_end(&s);
}

TEST(deposed_router_is_fenced_off)
{
    sim *s = scenario_new(2, 2, 35);
    char bob_id[16];
    user_of(s, "router1", bob_id);
    sim_client *bob = scenario_connect(s, bob_id, "phone", "edge1");
    uint64_t epoch = sim_epoch(s, "edge1");
    /* Drop router1's lease renewals, so that the store removes router1 from the ring. Keep the new ring from reaching
     * router1 and edge2. */
    sim_lose(s, "store1", "router1", MESH__MSG__BODY_LEASE, UINT32_MAX);
    sim_lose(s, "router1", NULL, MESH__MSG__BODY_RING, UINT32_MAX);
    sim_lose(s, "edge2", NULL, MESH__MSG__BODY_RING, UINT32_MAX);
    WITHIN(s, 5000, sim_epoch(s, "edge1") > epoch);
    assert_true(sim_ring_has(s, "edge2", "router1"));
    assert_false(sim_ring_has(s, "edge1", "router1"));
    /* Let bob's session move to router2. From then on, the store rejects requests for his slot that carry an older ring
     * epoch, such as those from router1. */
    sim_run(s, 1500);
    sim_client *other = sim_client_new(s, bob_id, "laptop");
    other->sticky = true;
    sim_hello(other, "edge2");
    sim_run(s, 3000);
    /* The laptop cannot connect. edge2 still uses router1, and the store rejects router1's outdated ring epoch. */
    assert_false(sim_live(other));
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    scenario_acked(s, sim_send(ann, bob_id, "hi"), 1000);
    WITHIN(s, 12000, bob->n_got == 1);
    assert_int_equal(other->n_got, 0);
    sim_lose_none(s);
    WITHIN(s, 6000, sim_live(other));
    scenario_acked(s, sim_send(ann, bob_id, "both of you"), 3000);
    WITHIN(s, 3000, bob->n_got == 2 && other->cursor == bob->cursor);
    scenario_end(&s);
}

TEST(router_partitioned_from_the_store_leaves_the_ring)
{
    sim *s = scenario_new(2, 2, 38);
    char bob_id[16];
    user_of(s, "router1", bob_id);
    sim_client *bob = scenario_connect(s, bob_id, "phone", "edge1");
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge2");
    uint64_t epoch = sim_epoch(s, "edge1");
    sim_cut(s, "router1", "store1");
    sim_op *op = sim_send(ann, bob_id, "go round it");
    WITHIN(s, 5000, sim_epoch(s, "edge1") > epoch && sim_epoch(s, "edge2") > epoch);
    assert_false(sim_ring_has(s, "edge1", "router1"));
    scenario_acked(s, op, 6000);
    WITHIN(s, 3000, bob->n_got == 1);
    scenario_acked(s, sim_send(ann, bob_id, "and again"), 1000);
    WITHIN(s, 1000, bob->n_got == 2);
    epoch = sim_epoch(s, "edge1");
    sim_heal(s, "router1", "store1");
    WITHIN(s, 5000, sim_epoch(s, "edge1") > epoch && sim_ring_has(s, "edge1", "router1"));
    scenario_acked(s, sim_send(ann, bob_id, "the old way"), 2000);
    WITHIN(s, 3000, bob->n_got == 3);
    assert_int_equal(bob->reconnects, 0);
    scenario_end(&s);
}

TEST(edge_partitioned_from_a_router_catches_up_after_healing)
{
    sim *s = scenario_new(2, 2, 39);
    char bob_id[16];
    user_of(s, "router1", bob_id);
    sim_client *bob = scenario_connect(s, bob_id, "phone", "edge1");
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge2");
    sim_cut(s, "edge1", "router1");
    for (int i = 0; i < 5; i++) {
        scenario_acked(s, sim_send(ann, bob_id, "into the dark"), 6000);
    }
    sim_run(s, 3000); /* the link goes down, but the cut is too short to change the ring */
    assert_false(sim_linked(s, "edge1", "router1"));
    assert_true(sim_ring_has(s, "edge1", "router1"));
    assert_int_equal(bob->n_got, 0);
    sim_heal(s, "edge1", "router1");
    WITHIN(s, 5000, bob->n_got == 5);
    assert_int_equal(bob->reconnects, 0);
    scenario_end(&s);
}

TEST(crashed_router_does_not_delay_other_recipients)
{
    sim *s = scenario_new(1, 2, 36);
    char down[16], up[16];
    user_of(s, "router1", down);
    user_of(s, "router2", up);
    sim_client *here = scenario_connect(s, up, "phone", "edge1");
    sim_client *there = scenario_connect(s, down, "phone", "edge1");
    const char *chat = NULL;
    while (!chat) { /* creates groups until router2 owns the slot of one */
        char qid[128];
        const char *made = scenario_acked(s, sim_create(here, "group", down, false), 1000)->chat;
        snprintf(qid, sizeof qid, "default/%s", made);
        chat = strcmp(sim_owner(s, qid), "router2") == 0 ? made : NULL;
    }
    sim_run(s, 300);
    size_t before = here->n_got, owed = there->n_got;
    sim_kill(s, "router1");
    for (int i = 0; i < 10; i++) {
        sim_post(here, chat, "still here");
    }
    WITHIN(s, 300, here->n_got == before + 10); /* long before router1's crash is detected */
    assert_int_equal(there->n_got, owed);
    WITHIN(s, 12000, there->n_got == owed + 10);
    scenario_end(&s);
}

TEST(paused_router_is_treated_as_crashed)
{
    sim *s = scenario_new(2, 2, 37);
    char bob_id[16];
    user_of(s, "router1", bob_id);
    sim_client *bob = scenario_connect(s, bob_id, "phone", "edge1");
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge2");
    sim_pause(s, "router1", 8000);
    sim_op *op = sim_send(ann, bob_id, "hi");
    WITHIN(s, 5000, !sim_ring_has(s, "edge1", "router1"));
    scenario_acked(s, op, 6000);
    WITHIN(s, 10000, bob->n_got == 1);
    sim_run(s, 8000); /* the router resumes and learns that it was removed */
    scenario_acked(s, sim_send(ann, bob_id, "again"), 3000);
    WITHIN(s, 3000, bob->n_got == 2);
    scenario_end(&s);
}

/* A router that receives nothing from the store cannot serve users, even though its own messages reach the store. */
TEST(router_with_a_one_way_partition_leaves_the_ring)
{
    for (uint64_t seed = 0; seed < 4; seed++) {
        sim *s = scenario_new(2, 2, 240 + seed);
        sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
        sim_client *bob = scenario_connect(s, "bob", "phone", "edge2");
        const char *chat = scenario_acked(s, sim_send(ann, "bob", "one"), 1000)->chat;
        sim_cut_one(s, "store1", "router1");
        WITHIN(s, 5000, !sim_ring_has(s, "edge1", "router1") && !sim_ring_has(s, "edge2", "router1"));
        scenario_acked(s, sim_send(ann, "bob", "two"), 1000);
        WITHIN(s, 1000, sim_find(bob, chat, 2) != NULL);
        sim_heal_all(s);
        WITHIN(s, 5000, sim_ring_has(s, "edge1", "router1"));
        scenario_end(&s);
    }
}
