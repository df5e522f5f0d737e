/* A leader that is never short of CPU time still puts several requests in one log entry. */
#include "scenario.h"

#define SENDERS 40

static sim *start(sim_client *senders[SENDERS])
{
    sim *s = sim_new((sim_conf){ .edges = 1, .routers = 1, .replicas = 3, .seed = 2 });
    WITHIN(s, 5000, sim_fully_replicated(s, 0));
    for (int i = 0; i < SENDERS; i++) {
        char user[16];
        snprintf(user, sizeof user, "user%d", i);
        senders[i] = scenario_connect(s, user, "phone", "edge1");
        scenario_acked(s, sim_send(senders[i], "bob", "first"), 1000);
    }
    sim_run(s, 5000);
    return s;
}

static unsigned long long entries(sim *s)
{
    return scenario_store_metric(s, "store1", "parley_store_last_index");
}

TEST(requests_that_arrive_during_a_sync_share_an_entry)
{
    sim_client *senders[SENDERS];
    sim *s = start(senders);
    sim_disk_delay_at(s, NULL, STORE_KV_IO_LOG, 3, 1000);
    const unsigned long long before = entries(s);
    for (int ms = 0; ms < 200; ms++) {
        sim_send(senders[ms % SENDERS], "bob", "hello");
        sim_run(s, 1);
    }
    assert_in_range(entries(s) - before, 20, 55);
    scenario_end(&s);
}

TEST(neither_a_write_nor_a_read_waits_for_a_round_trip_to_distant_replicas)
{
    sim_client *senders[SENDERS];
    sim *s = start(senders);
    const char *chat = scenario_acked(s, sim_send(senders[1], "bob", "hello"), 1000)->chat;
    sim_link_delay(s, "store1", "store2", 100);
    sim_link_delay(s, "store1", "store3", 100);
    for (int round = 0; round < 10; round++) {
        sim_run(s, 3000);
        const unsigned long long before = entries(s);
        sim_send(senders[0], "bob", "hello");
        WITHIN(s, 30, entries(s) > before);
        const sim_op *op = round % 2 ? sim_send(senders[1], "bob", "hello") : sim_members(senders[1], chat);
        WITHIN(s, 135, op->state == OP_DONE);
    }
    scenario_end(&s);
}
