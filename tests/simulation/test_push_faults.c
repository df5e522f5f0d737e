/* Push notifications while nodes crash or stall at each step between a message and its notification. A required
 * notification is sent once or twice, and none is sent for a message that was read. */
#include "scenario.h"

#include "store/push/pusher.h"

/* Time within which a notification must be sent after any of the injected faults. */
#define RECOVERY_MS (STORE_PUSH_TIMEOUT_MS + STORE_PUSH_ACTIVE_MS + 10000)

static sim_client *offline_phone(sim *s, const char *user, const char *token)
{
    sim_client *phone = scenario_connect(s, user, "phone", "edge1");
    sim_op *op = sim_register(phone, token);
    WITHIN(s, 2000, op->state == OP_DONE);
    sim_bye(phone);
    return phone;
}

typedef struct fault {
    const char *node; /* the node to crash or pause; NULL for the current leader */
    mesh_ms away;     /* how long the node is down or paused */
    bool stops;
} fault;

static void inject_fault(sim *s, const fault *f)
{
    char node[32];
    if (f->node == NULL) {
        scenario_leader(s, 0, node);
    } else {
        snprintf(node, sizeof node, "%s", f->node);
    }
    if (f->stops) {
        sim_pause(s, node, f->away);
        return;
    }
    sim_kill(s, node);
    sim_run(s, f->away);
    sim_start(s, node);
}

/* Injects the fault `at` ms after bob and cat are each sent a message. bob's phone must be notified. cat reads her
 * message on the laptop. */
static void run_with_fault(const fault *f, mesh_ms at, uint64_t seed)
{
    sim *s = sim_new((sim_conf){ .edges = 1, .routers = 2, .replicas = 3, .pushes = 2, .seed = seed });
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    offline_phone(s, "bob", "bob-1");
    offline_phone(s, "cat", "cat-1");
    sim_client *laptop = scenario_connect(s, "cat", "laptop", "edge1");
    /* Right after a ring change, routers do not answer the store's queries about which users are active. Wait until
     * they do. */
    sim_run(s, 4000);
    sim_send(ann, "bob", "hi");
    const char *chat = scenario_acked(s, sim_send(ann, "cat", "hi"), 1000)->chat;
    sim_op *read = sim_read(laptop, chat, 1);
    WITHIN(s, 1000, read->state == OP_DONE);
    sim_run(s, at);
    inject_fault(s, f);
    sim_run(s, RECOVERY_MS);
    unsigned rang = sim_notified(s, "bob", "phone");
    if (rang < 1 || rang > 2 || sim_notified(s, "cat", "phone") > 0) {
        fail_msg("%s %s after %lld ms, seed %llu: bob was notified %u times, cat %u", f->node ? f->node : "the leader",
                 f->stops ? "stops" : "dies", (long long)at, (unsigned long long)seed, rang,
                 sim_notified(s, "cat", "phone"));
    }
    assert_string_equal(sim_violations(s), "");
    sim_destroy(&s);
}

static void every_step(const fault *f)
{
    static const mesh_ms early[] = { 0, 500, 1500 };
    for (size_t i = 0; i < sizeof early / sizeof *early; i++) {
        run_with_fault(f, early[i], 820 + i);
    }
    /* The fault times in this range cover every step of a push job: the store sends the job, the push node notifies the
     * device and responds, and the store commits the response. */
    for (mesh_ms at = STORE_PUSH_WAIT_MS - 20; at < STORE_PUSH_WAIT_MS + 120; at += 10) {
        run_with_fault(f, at, 830 + (uint64_t)at);
    }
}

TEST(notification_survives_a_push_node_crash)
{
    every_step(&(fault){ .node = "push1", .away = 1000 });
}

TEST(notification_survives_a_push_node_stall)
{
    every_step(&(fault){ .node = "push1", .away = 20000, .stops = true });
}

TEST(notification_survives_a_leader_crash)
{
    every_step(&(fault){ .away = 3000 });
}

TEST(notification_survives_a_leader_stall)
{
    every_step(&(fault){ .away = 5000, .stops = true });
}

TEST(notification_survives_a_router_crash)
{
    every_step(&(fault){ .node = "router1", .away = 3000 });
}

TEST(notification_survives_a_router_stall)
{
    every_step(&(fault){ .node = "router1", .away = 5000, .stops = true });
}

/* The user's slot moves to another shard while a notification is pending. */
TEST(notification_survives_a_slot_move)
{
    for (mesh_ms at = 0; at < STORE_PUSH_WAIT_MS + 200; at += at < 1800 ? 600 : 40) {
        sim *s = sim_new((sim_conf){ .edges = 1, .routers = 2, .shards = 2, .pushes = 1, .seed = 860 + (uint64_t)at });
        sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
        offline_phone(s, "bob", "bob-1");
        sim_run(s, 4000);
        sim_send(ann, "bob", "hi");
        sim_run(s, at);
        uint32_t from = sim_shard(s, "default/bob");
        assert_true(sim_move_slot(s, sim_slot(s, "default/bob"), 1 - from));
        WITHIN(s, 10000, sim_shard(s, "default/bob") != from);
        sim_run(s, RECOVERY_MS);
        assert_in_range(sim_notified(s, "bob", "phone"), 1, 2);
        unsigned before = sim_notified(s, "bob", "phone");
        sim_send(ann, "bob", "and there?");
        sim_run(s, RECOVERY_MS);
        assert_int_equal(sim_notified(s, "bob", "phone"), before + 1);
        assert_int_equal(sim_last_notification(s, "bob", "phone")->messages, 2);
        scenario_end(&s);
    }
}

/* bob's push job crashes every push node that receives it. The store defers that job, and all other users are still
 * notified. */
TEST(poison_job_is_deferred_without_blocking_others)
{
    sim *s = sim_new((sim_conf){ .edges = 1, .routers = 1, .pushes = 2, .seed = 870 });
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    offline_phone(s, "bob", "bob-1");
    offline_phone(s, "cat", "cat-1");
    offline_phone(s, "dan", "dan-1");
    sim_run(s, 4000);
    sim_push_poison(s, "bob");
    sim_send(ann, "bob", "poison");
    for (unsigned i = 1; i <= 10; i++) {
        sim_send(ann, "cat", "hi");
        sim_send(ann, "dan", "hi");
        sim_run(s, RECOVERY_MS);
        assert_in_range(sim_notified(s, "cat", "phone"), i, i + 2);
        assert_in_range(sim_notified(s, "dan", "phone"), i, i + 2);
    }
    assert_int_equal(sim_notified(s, "bob", "phone"), 0);
    sim_push_poison(s, NULL);
    sim_run(s, STORE_PUSH_SUSPEND_MS);
    assert_int_equal(sim_notified(s, "bob", "phone"), 1); /* retried a day later */
    scenario_end(&s);
}
