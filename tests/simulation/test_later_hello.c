/* Of two hellos of a device the later one wins, even when the earlier one's attach is still on its way to the store. */
#include "edge/core/core.h"
#include "scenario.h"

/* The phone's first attach is lost on the way to the leader, and its router would send it to the next one. By then the
 * phone has said hello again, and the clock has jumped: the store cannot tell any more which hello is the earlier one.
 */
static void lost_attach_meets_the_next_leader(mesh_ms jump, uint64_t seed)
{
    char leader[32];
    sim *s = sim_new((sim_conf){ .edges = 2, .routers = 1, .replicas = 3, .seed = seed });
    sim_client *ann = scenario_person(s, "ann", "phone", "edge2");
    sim_client *bob = scenario_person(s, "bob", "phone", "edge2");
    sim_run(s, 1000);
    sim_bye(bob);
    scenario_leader(s, 0, leader);
    sim_lose(s, leader, "router1", MESH__MSG__BODY_ATTACH, 1);
    sim_hello(bob, "edge1");
    sim_run(s, 100);
    sim_vanish(bob);
    sim_hello(bob, "edge2");
    WITHIN(s, 1000, sim_live(bob));
    sim_clock_jump(s, jump);
    sim_kill(s, leader);
    sim_run(s, 10000);
    assert_true(sim_live(bob));
    assert_int_equal(bob->replaced + bob->reconnects, 0);
    scenario_acked(s, sim_send(ann, "bob", "hi"), 5000);
    WITHIN(s, 1000, bob->n_got == 1);
    scenario_end(&s);
}

TEST(earlier_attach_is_not_sent_again)
{
    lost_attach_meets_the_next_leader(0, 90);
}

TEST(earlier_attach_is_not_sent_again_after_the_clock_went_back)
{
    lost_attach_meets_the_next_leader(-300000, 91);
}

TEST(earlier_attach_is_not_sent_again_after_the_clock_went_on)
{
    lost_attach_meets_the_next_leader(300000, 92);
}

/* An attach waits in a link while its store loses the leadership and leads again. Meanwhile another leader has answered
 * it, and the phone has said hello once more. The phone does not number its hellos: only the order tells them apart. */
TEST(earlier_attach_does_not_wait_for_the_next_leadership)
{
    char leader[32];
    sim *s = sim_new((sim_conf){ .edges = 2, .routers = 1, .replicas = 3, .has_operator = true, .seed = 93 });
    sim_client *bob = sim_client_new(s, "bob", "phone");
    bob->uncounted = true;
    sim_run(s, 3000);
    scenario_leader(s, 0, leader);
    sim_cut(s, "router1", leader);
    sim_hello(bob, "edge1");
    sim_run(s, 50);
    assert_true(sim_transfer_leader(s, 0, strcmp(leader, "store1") == 0 ? "store2" : "store1"));
    WITHIN(s, 1000, sim_live(bob));
    sim_vanish(bob);
    sim_hello(bob, "edge2");
    WITHIN(s, 300, sim_live(bob));
    WITHIN(s, 1000, !sim_operated(s, 0));
    assert_true(sim_transfer_leader(s, 0, leader));
    WITHIN(s, 1000, sim_leader(s, 0) && strcmp(sim_leader(s, 0), leader) == 0);
    sim_run(s, 100);
    sim_heal(s, "router1", leader);
    sim_run(s, 500);
    sim_kill(s, "router1"); /* so the phone's session is attached anew */
    sim_start(s, "router1");
    sim_run(s, 10000);
    assert_true(sim_live(bob));
    assert_int_equal(bob->replaced + bob->reconnects, 0);
    scenario_end(&s);
}

/* A router stands still while the phone says hello twice, and then gets both attaches at once. The phone does not
 * number its hellos, and the second socket was open for longer before its hello: by their ages the first one is the
 * later one. slow: the link of the first edge, so that the first hello comes last. */
static void two_hellos_wait_in_a_paused_router(unsigned slow, mesh_ms jump, uint64_t seed)
{
    sim *s = scenario_new(2, 1, seed);
    sim_client *ann = scenario_person(s, "ann", "phone", "edge2");
    sim_client *bob = scenario_person(s, "bob", "phone", "edge2");
    sim_bye(bob);
    bob->uncounted = true;
    sim_run(s, 1000);
    sim_link_slow(s, "edge1", "router1", slow);
    sim_pause(s, "router1", 1200);
    sim_hello(bob, "edge1");
    sim_run(s, 100);
    sim_vanish(bob);
    size_t sessions = edge_core_sessions(sim_edge(s, "edge2"));
    sim_hello(bob, "edge2");
    WITHIN(s, 100, edge_core_sessions(sim_edge(s, "edge2")) > sessions);
    sim_pause(s, "edge2", 300);
    sim_link_slow(s, "edge1", "router1", 1);
    sim_clock_jump(s, jump);
    sim_run(s, 10000);
    assert_true(sim_live(bob));
    assert_int_equal(bob->replaced + bob->reconnects, 0);
    scenario_acked(s, sim_send(ann, "bob", "hi"), 1000);
    WITHIN(s, 1000, bob->n_got == 1);
    scenario_end(&s);
}

TEST(the_later_of_two_hellos_in_a_paused_router_wins)
{
    two_hellos_wait_in_a_paused_router(1, 0, 94);
}

TEST(it_wins_also_when_it_is_read_first)
{
    two_hellos_wait_in_a_paused_router(5000, 0, 95);
}

TEST(it_wins_also_when_clocks_jump)
{
    two_hellos_wait_in_a_paused_router(1, 300000, 96);
    two_hellos_wait_in_a_paused_router(5000, -300000, 97);
}
