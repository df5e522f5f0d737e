/* Long polling (POST /v1/poll) gives the same guarantees as a WebSocket, even if nodes crash between polls. */
#include "edge/core/core.h"
#include "scenario.h"

static sim_client *poller(sim *s, const char *user, const char *edge)
{
    sim_client *c = sim_client_new(s, user, "tab");
    c->polls = true;
    sim_hello(c, edge);
    WITHIN(s, 2000, sim_live(c));
    return c;
}

TEST(long_polling_delivers_like_a_websocket)
{
    sim *s = scenario_new(2, 1, 300);
    sim_client *ann = poller(s, "ann", "edge1");
    sim_client *bob = scenario_connect(s, "bob", "phone", "edge2");
    for (int i = 0; i < 50; i++) {
        scenario_acked(s, sim_send(ann, "bob", "ping"), 2000);
        scenario_acked(s, sim_send(bob, "ann", "pong"), 2000);
    }
    WITHIN(s, 2000, ann->n_got == 100 && bob->n_got == 100);
    assert_int_equal(ann->hellos, 1); /* still one session, although responses were lost */
    sim_run(s, 60000);                /* idle polls return empty */
    assert_int_equal(ann->hellos, 1);
    scenario_acked(s, sim_send(bob, "ann", "still there?"), 2000);
    WITHIN(s, 1000, ann->n_got == 101);
    scenario_end(&s);
}

TEST(crashes_between_polls_lose_nothing)
{
    static const char *const nodes[] = { "edge1", "router1", "store1", "edge2", "router2" };
    sim *s = sim_new((sim_conf){ .edges = 2, .routers = 2, .seed = 301 });
    sim_client *ann = poller(s, "ann", NULL);
    sim_client *bob = poller(s, "bob", NULL);
    size_t n = 0;
    for (size_t i = 0; i < 20; i++) {
        const char *node = nodes[i % 5];
        for (int j = 0; j < 5; j++, n += 2) {
            sim_send(ann, "bob", "a");
            sim_send(bob, "ann", "b");
            sim_run(s, 20);
        }
        sim_kill(s, node);
        sim_run(s, 300);
        sim_start(s, node);
        sim_run(s, 2000);
    }
    WITHIN(s, 30000, ann->n_got == n && bob->n_got == n);
    scenario_end(&s);
}

/* When a client stops polling, the edge keeps its session briefly and then closes it like a disconnected WebSocket
 * session. */
TEST(session_expires_when_polling_stops)
{
    sim *s = scenario_new(1, 1, 302);
    sim_client *ann = poller(s, "ann", "edge1");
    WITHIN(s, 2000, edge_core_sessions(sim_edge(s, "edge1")) == 1);
    sim_vanish(ann);
    WITHIN(s, 36000, edge_core_sessions(sim_edge(s, "edge1")) == 0);
    scenario_end(&s);
}

/* The gaps between polls are not visible in presence. */
TEST(polling_user_stays_online_between_polls)
{
    sim *s = scenario_new(2, 1, 303);
    sim_client *ann = poller(s, "ann", "edge1");
    sim_client *bob = scenario_connect(s, "bob", "phone", "edge2");
    scenario_acked(s, sim_send(ann, "bob", "hi"), 2000);
    sim_run(s, 500);
    sim_watch(bob, "ann");
    WITHIN(s, 1500, sim_shows(bob, "ann")->state == CLIENT__PRESENCE_STATE__PRESENCE_STATE_ONLINE);
    for (int i = 0; i < 10; i++) {
        sim_run(s, 20000);
        sim_hello(ann, i % 2 == 0 ? "edge2" : "edge1"); /* switches edges without notifying the previous one */
    }
    assert_int_equal(sim_shows(bob, "ann")->times, 1);
    sim_vanish(ann);
    WITHIN(s, 60000, sim_shows(bob, "ann")->state == CLIENT__PRESENCE_STATE__PRESENCE_STATE_OFFLINE);
    scenario_end(&s);
}
