/* Tests that webhooks deliver every subscribed event in order despite failures, and never delay chat messages. The
 * simulated backend (tests/simulator/webhook.c) reports gaps, and scenario_end reports events that never arrived. */
#include "scenario.h"

#include "store/webhooks/webhooks.h"

static sim *new_mesh(unsigned replicas, unsigned pushes, uint64_t seed)
{
    return sim_new((sim_conf){ .edges = 1,
                               .routers = 1,
                               .replicas = replicas,
                               .pushes = pushes,
                               .hook = true,
                               .has_operator = replicas > 1,
                               .seed = seed });
}

static const char *send_acked(sim *s, sim_client *from, const char *to, const char *text)
{
    return scenario_acked(s, sim_send(from, to, text), 5000)->chat;
}

TEST(webhook_reports_each_message_once)
{
    sim *s = new_mesh(1, 1, 901);
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    const char *chat = send_acked(s, ann, "bob", "hi");
    WITHIN(s, 500, sim_hook_find(s, chat)->seq == 1);
    send_acked(s, ann, "bob", "are you there?");
    WITHIN(s, 500, sim_hook_find(s, chat)->seq == 2);
    assert_int_equal(sim_hook_repeats(s), 0);
    sim_run(s, 5000);
    assert_int_equal(sim_hook_calls(s), 2);
    assert_int_equal(scenario_store_metric(s, "store1", "parley_store_hook_owed"), 0);
    scenario_end(&s);
}

TEST(webhook_reports_read_receipts)
{
    sim *s = new_mesh(1, 1, 902);
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    sim_client *bob = scenario_connect(s, "bob", "phone", "edge1");
    const char *chat = send_acked(s, ann, "bob", "hi");
    WITHIN(s, 1000, bob->n_got == 1);
    sim_read(bob, chat, 1);
    WITHIN(s, 1000, sim_hook_find(s, chat)->reads == 1);
    scenario_end(&s);
}

/* While the backend is down, messages are delivered normally. The store needs only one row per chat to track the
 * pending webhook events. */
TEST(failing_backend_is_retried_with_backoff_and_misses_nothing)
{
    sim *s = new_mesh(1, 1, 903);
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    sim_hook_refuse(s, 100);
    const char *chat = send_acked(s, ann, "bob", "hi");
    for (unsigned i = 0; i < 200; i++) {
        send_acked(s, ann, "bob", "hello?");
    }
    send_acked(s, ann, "cat", "and you?");
    sim_run(s, 3600 * 1000);
    assert_true(sim_hook_calls(s) < 60); /* backoff limits the calls in this hour */
    assert_int_equal(scenario_store_metric(s, "store1", "parley_store_hook_owed"), 2);
    assert_true(scenario_store_metric(s, "store1", "parley_store_hook_failing_ms") > 3500 * 1000);
    sim_hook_refuse(s, 0);
    WITHIN(s, 2 * STORE_WEBHOOKS_BACKOFF_MAX_MS, sim_hook_find(s, chat)->seq == 201);
    WITHIN(s, 1000, scenario_store_metric(s, "store1", "parley_store_hook_owed") == 0);
    assert_int_equal(scenario_store_metric(s, "store1", "parley_store_hook_failing_ms"), 0);
    assert_int_equal(sim_hook_repeats(s), 0);
    scenario_end(&s);
}

TEST(webhook_events_wait_for_a_push_node)
{
    sim *s = new_mesh(1, 1, 904);
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    sim_kill(s, "push1");
    const char *chat = send_acked(s, ann, "bob", "hi");
    sim_run(s, 10000);
    assert_int_equal(sim_hook_find(s, chat)->seq, 0);
    sim_start(s, "push1");
    WITHIN(s, 3000, sim_hook_find(s, chat)->seq == 1);
    scenario_end(&s);
}

/* Crashes a node repeatedly while messages are sent. The simulated webhook receiver fails the test if an event is
 * skipped. */
static void run_with_crashes(const char *node, unsigned replicas, uint64_t seed)
{
    sim *s = new_mesh(replicas, 2, seed);
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    const char *chat = send_acked(s, ann, "bob", "hi");
    for (unsigned i = 0; i < 30; i++) {
        char leader[32];
        sim_send(ann, "bob", "again");
        sim_run(s, (mesh_ms)sim_random(s, 60));
        scenario_leader(s, 0, leader);
        const char *name = node != NULL ? node : leader;
        sim_kill(s, name);
        sim_run(s, (mesh_ms)sim_random(s, 200));
        sim_start(s, name);
        sim_run(s, (mesh_ms)sim_random(s, 1000));
    }
    WITHIN(s, STORE_WEBHOOKS_BACKOFF_MAX_MS, sim_hook_find(s, chat)->seq == 31);
    scenario_end(&s);
}

TEST(webhook_events_survive_push_node_crashes)
{
    run_with_crashes("push1", 1, 905);
}

TEST(webhook_events_survive_store_crashes)
{
    run_with_crashes("store1", 1, 906);
}

TEST(webhook_events_survive_leader_crashes)
{
    run_with_crashes(NULL, 3, 907);
}

/* Webhook events that are still pending move to the new shard together with their chat. */
TEST(webhook_backlog_survives_a_slot_move)
{
    sim *s = sim_new((sim_conf){ .edges = 1, .routers = 1, .shards = 2, .pushes = 1, .hook = true, .seed = 908 });
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    sim_hook_refuse(s, 100);
    const char *chat = send_acked(s, ann, "bob", "hi");
    char qid[128];
    (void)snprintf(qid, sizeof qid, "default/%s", chat);
    sim_run(s, 1000);
    assert_true(sim_hook_calls(s) > 0); /* the call failed, so the event is still pending */
    uint32_t from = sim_shard(s, qid);
    assert_true(sim_move_slot(s, sim_slot(s, qid), 1 - from));
    WITHIN(s, 10000, sim_shard(s, qid) == 1 - from && !sim_moving(s));
    sim_hook_refuse(s, 0);
    WITHIN(s, 30000, sim_hook_find(s, chat)->seq == 1);
    send_acked(s, ann, "bob", "are you there?");
    WITHIN(s, 30000, sim_hook_find(s, chat)->seq == 2);
    scenario_end(&s);
}

static sim *new_watching(unsigned replicas, uint64_t seed)
{
    return sim_new((sim_conf){ .edges = 1,
                               .routers = 1,
                               .replicas = replicas,
                               .pushes = 1,
                               .hook = true,
                               .undelivered_s = 60,
                               .has_operator = replicas > 1,
                               .seed = seed });
}

/* bob has never connected, so the backend gets one `undelivered` webhook event for him. A real backend might send him
 * an email. cat receives her messages and causes no such event. */
TEST(undelivered_event_is_sent_once_per_absence)
{
    sim *s = new_watching(1, 911);
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    scenario_connect(s, "cat", "phone", "edge1");
    const char *to_bob = send_acked(s, ann, "bob", "hi");
    const char *to_cat = send_acked(s, ann, "cat", "hi");
    sim_run(s, 58000);
    assert_int_equal(sim_hook_find(s, to_bob)->missed, 0);
    WITHIN(s, 8000, sim_hook_find(s, to_bob)->missed == 1);
    for (unsigned i = 0; i < 5; i++) {
        send_acked(s, ann, "bob", "are you there?");
        sim_run(s, 40000);
    }
    sim_run(s, 100000);
    assert_int_equal(sim_hook_find(s, to_bob)->missed, 1);
    assert_int_equal(sim_hook_find(s, to_cat)->missed, 0);
    /* bob connects, reads and disconnects. */
    sim_client *bob = scenario_connect(s, "bob", "phone", "edge1");
    sim_run(s, 2000);
    sim_read(bob, to_bob, 6);
    sim_run(s, 2000);
    sim_bye(bob);
    sim_run(s, 2000);
    send_acked(s, ann, "bob", "one more");
    sim_run(s, 50000);
    assert_int_equal(sim_hook_find(s, to_bob)->missed, 1);
    WITHIN(s, 20000, sim_hook_find(s, to_bob)->missed == 2);
    scenario_end(&s);
}

/* After a failover, the new leader neither restarts the timer for the `undelivered` webhook event nor sends the event
 * again. */
TEST(undelivered_event_is_sent_once_despite_leader_crashes)
{
    sim *s = new_watching(3, 912);
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    const char *to_bob = send_acked(s, ann, "bob", "hi");
    for (unsigned i = 0; i < 24; i++) {
        char leader[32];
        scenario_leader(s, 0, leader);
        sim_kill(s, leader);
        sim_run(s, 2000);
        sim_start(s, leader);
        sim_run(s, 3000);
        assert_true(i < 10 ? sim_hook_find(s, to_bob)->missed == 0 : sim_hook_find(s, to_bob)->missed <= 1);
    }
    WITHIN(s, 10000, sim_hook_find(s, to_bob)->missed == 1);
    sim_run(s, 120000);
    assert_int_equal(sim_hook_find(s, to_bob)->missed, 1);
    scenario_end(&s);
}
