/* A router leaves the ring, drops its sessions and rejoins. The edge never receives the ring update that removed the
 * router. To the edge, the router therefore appears to have owned the sessions all along. */
#include "scenario.h"

#include "edge/session/core_state.h"

#define LEASE_OVER_MS 4000

/* Removes the router from the ring for a while. The edge misses the ring version that omits the router, and receives
 * only the next version, which includes the router again. */
static sim *router_gone_and_back(sim_client **ann, sim_client **bob, unsigned lost, uint64_t seed)
{
    sim *s = scenario_new(1, 1, seed);
    *ann = scenario_connect(s, "ann", "phone", "edge1");
    *bob = scenario_connect(s, "bob", "phone", "edge1");
    scenario_acked(s, sim_send(*ann, "bob", "before"), 500);
    WITHIN(s, 500, (*bob)->n_got == 1);
    unsigned long long attaches = scenario_edge_metric(s, "edge1", "parley_edge_attaches_total");
    sim_lose(s, "edge1", "router1", MESH__MSG__BODY_RING, 1);
    sim_lose(s, "edge1", "router1", MESH__MSG__BODY_REPLACED, lost);
    sim_cut(s, "router1", "store1");
    sim_run(s, LEASE_OVER_MS);
    assert_int_equal(scenario_edge_metric(s, "edge1", "parley_edge_attaches_total"), attaches);
    sim_heal(s, "router1", "store1");
    WITHIN(s, 5000, sim_linked(s, "router1", "store1"));
    return s;
}

TEST(edge_that_missed_a_ring_is_notified_of_dropped_sessions)
{
    sim_client *ann, *bob;
    sim *s = router_gone_and_back(&ann, &bob, 0, 41);
    WITHIN(s, 3000, scenario_edge_metric(s, "edge1", "parley_edge_attach_retries_total") > 0);
    sim_run(s, 1000);
    scenario_acked(s, sim_send(ann, "bob", "after"), 1000);
    WITHIN(s, 1000, bob->n_got == 2 && ann->n_got == 2);
    assert_int_equal(scenario_edge_metric(s, "edge1", "parley_edge_unheard_total"), 0);
    assert_int_equal(bob->resyncs, 1);
    scenario_end(&s);
}

TEST(edge_reattaches_sessions_that_the_router_no_longer_reports)
{
    sim_client *ann, *bob;
    sim *s = router_gone_and_back(&ann, &bob, 100, 42);
    sim_run(s, 2000);
    scenario_acked(s, sim_send(ann, "bob", "after"), 1000);
    sim_run(s, 1000);
    assert_int_equal(bob->n_got, 1);
    WITHIN(s, EDGE_ROUTER_SILENCE_MS + 1000, bob->n_got == 2 && ann->n_got == 2);
    assert_in_range(scenario_edge_metric(s, "edge1", "parley_edge_unheard_total"), 2, 3);
    assert_int_equal(bob->resyncs, 1);
    scenario_end(&s);
}
