/* If a device connects twice, the session of its later hello (the request that opens a session) must stay connected.
 * This holds even if the router's attach request for the earlier hello is still on its way to the store. */
#include "edge/core/core.h"
#include "scenario.h"

/* The attach request for the phone's first connection is lost on its way to the leader. The phone connects again, and
 * then the leader crashes. The router must not resend the lost request, because the next leader could let it replace
 * the newer session. A clock jump of `jump` ms must not change the result. */
static void lost_attach_meets_the_next_leader(mesh_ms jump, uint64_t seed)
{
    char leader[32];
    sim *s = sim_new((sim_conf){ .edges = 2, .routers = 1, .replicas = 3, .seed = seed });
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge2");
    sim_client *bob = scenario_connect(s, "bob", "phone", "edge2");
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

TEST(superseded_attach_is_not_resent)
{
    lost_attach_meets_the_next_leader(0, 90);
}

TEST(superseded_attach_is_not_resent_after_a_backward_clock_jump)
{
    lost_attach_meets_the_next_leader(-300000, 91);
}

TEST(superseded_attach_is_not_resent_after_a_forward_clock_jump)
{
    lost_attach_meets_the_next_leader(300000, 92);
}

/* An old attach request must not replace a newer session. The request for the phone's first connection is held up on
 * the link to the leader. Another store becomes the leader, and handles first the retry and then the phone's second
 * connection. The original leader takes over again and finally receives the old request. The phone does not number its
 * connection attempts, so only their order distinguishes them. */
TEST(attach_delayed_across_a_leader_change_does_not_replace_a_later_hello)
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
    WITHIN(s, 1000, !sim_operation_pending(s, 0));
    assert_true(sim_transfer_leader(s, 0, leader));
    WITHIN(s, 1000, sim_leader(s, 0) && strcmp(sim_leader(s, 0), leader) == 0);
    sim_run(s, 100);
    sim_heal(s, "router1", leader);
    sim_run(s, 500);
    sim_kill(s, "router1"); /* forces the phone's session to attach again */
    sim_start(s, "router1");
    sim_run(s, 10000);
    assert_true(sim_live(bob));
    assert_int_equal(bob->replaced + bob->reconnects, 0);
    scenario_end(&s);
}

/* The phone connects twice while the router is paused, and the second connection must win. The phone does not number
 * its connection attempts, so the router must compare the socket ages that the edges report. These ages mislead: edge2
 * is paused before it reads the hello, so it reports the newer socket as older. A large `slow` delays the link from
 * edge1, so that the first connection's request arrives last. */
static void two_hellos_wait_in_a_paused_router(unsigned slow, mesh_ms jump, uint64_t seed)
{
    sim *s = scenario_new(2, 1, seed);
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge2");
    sim_client *bob = scenario_connect(s, "bob", "phone", "edge2");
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

TEST(later_hello_wins_in_a_paused_router)
{
    two_hellos_wait_in_a_paused_router(1, 0, 94);
}

TEST(later_hello_wins_in_a_paused_router_when_it_arrives_first)
{
    two_hellos_wait_in_a_paused_router(5000, 0, 95);
}

TEST(later_hello_wins_in_a_paused_router_despite_clock_jumps)
{
    two_hellos_wait_in_a_paused_router(1, 300000, 96);
    two_hellos_wait_in_a_paused_router(5000, -300000, 97);
}
