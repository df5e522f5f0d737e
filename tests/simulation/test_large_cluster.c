/* A cluster with as many nodes as 50 million daily users need. */
#include "scenario.h"

TEST(cluster_of_600_nodes_delivers_messages)
{
    sim *s = sim_new((sim_conf){ .edges = 300, .routers = 3, .shards = 297, .seed = 600, .warm_later = true });
    sim_run(s, 400); /* cheaper than checking after every event whether all nodes are ready */
    /* These two edges have peer numbers that differ by 256, so code that truncated a peer number to 8 bits would
     * confuse them. */
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge44");
    sim_client *bob = scenario_connect(s, "bob", "phone", "edge300");
    const char *chat = scenario_acked(s, sim_create(ann, "a group", "bob", false), 1000)->chat;
    for (uint64_t seq = 2; seq < 6; seq++) {
        scenario_acked(s, sim_post(seq % 2 ? ann : bob, chat, "hello"), 1000);
        WITHIN(s, 1000, sim_find(ann, chat, seq) && sim_find(bob, chat, seq));
    }
    scenario_acked(s, sim_send(ann, "bob", "hi"), 1000); /* lets bob see her presence */
    sim_run(s, 100);
    sim_watch(bob, "ann");
    WITHIN(s, 1500, sim_shows(bob, "ann")->state == CLIENT__PRESENCE_STATE__PRESENCE_STATE_ONLINE);
    assert_string_equal(sim_violations(s), "");
    sim_destroy(&s);
}
