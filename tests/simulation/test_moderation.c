/* Tests the moderation webhook against the simulated backend in tests/simulator/moderation.c. Once a message that the
 * webhook rewrote is stored, client retries and crashes do not change its text. */
#include "scenario.h"

#include "edge/handler/moderation.h"
#include "mesh/wire/fault.h"

static sim *new_mesh(unsigned replicas, uint64_t seed)
{
    return sim_new((sim_conf){
        .edges = 2, .routers = 1, .replicas = replicas, .before = true, .has_operator = replicas > 1, .seed = seed });
}

static unsigned count(const sim_client *c, const char *body)
{
    unsigned n = 0;
    for (size_t i = 0; i < c->n_got; i++) {
        n += strcmp(c->got[i].message->body, body) == 0 ? 1 : 0;
    }
    return n;
}

TEST(moderation_allows_rewrites_and_rejects_messages)
{
    sim *s = new_mesh(1, 951);
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    sim_client *bob = scenario_connect(s, "bob", "phone", "edge1");
    scenario_acked(s, sim_send(ann, "bob", "hi"), 1000);
    scenario_acked(s, sim_send(ann, "bob", SIM_CHANGED), 1000);
    sim_op *spam = sim_send(ann, "bob", SIM_REFUSED);
    WITHIN(s, 1000, spam->state == OP_REFUSED);
    assert_int_equal(spam->code, FAULT_REFUSED);
    WITHIN(s, 1000, bob->n_got == 2);
    assert_int_equal(count(bob, "hi"), 1);
    assert_int_equal(count(bob, SIM_CHANGED), 0);
    assert_int_equal(sim_moderation_calls(s), 3);
    scenario_end(&s);
}

TEST(rewritten_follower_of_a_rejected_message_is_stored_by_its_retry)
{
    sim *s = new_mesh(1, 950);
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    ann->pipelines = true;
    sim_send(ann, "bob", SIM_REFUSED);
    sim_op *follower = sim_send(ann, "bob", SIM_CHANGED);
    const sim_op *spam = sim_send(ann, "bob", SIM_REFUSED);
    scenario_acked(s, follower, 2000);
    assert_int_equal(follower->code, FAULT_OUT_OF_ORDER);
    assert_int_equal(spam->code, FAULT_REFUSED);
    assert_int_equal(sim_moderation_calls(s), 4); /* a rejection is final, whatever became of the predecessor */
    scenario_end(&s);
}

/* Later messages do not overtake one that waits for the webhook. */
TEST(moderated_messages_stay_in_order)
{
    sim *s = new_mesh(1, 952);
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    sim_client *bob = scenario_connect(s, "bob", "phone", "edge1");
    for (unsigned i = 0; i < 50; i++) {
        char text[16];
        (void)snprintf(text, sizeof text, "%u", i);
        sim_send(ann, "bob", text);
    }
    WITHIN(s, 5000, bob->n_got == 50);
    for (unsigned i = 0; i < 50; i++) {
        assert_int_equal(atoi(bob->got[i].message->body), i);
    }
    scenario_end(&s);
}

/* Crashes `node` while messages are moderated. A client without an ack retries the same request, and the webhook
 * rewrites the text differently on each attempt. */
static void run_with_crashes(const char *node, unsigned replicas, uint64_t seed)
{
    sim *s = new_mesh(replicas, seed);
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    sim_client *bob = scenario_connect(s, "bob", "phone", "edge2");
    sim_op *ops[30];
    for (unsigned i = 0; i < 30; i++) {
        char leader[32];
        ops[i] = sim_send(ann, "bob", SIM_CHANGED);
        sim_run(s, (mesh_ms)sim_random(s, 150));
        scenario_leader(s, 0, leader);
        const char *name = node != NULL ? node : leader;
        sim_kill(s, name);
        sim_run(s, (mesh_ms)sim_random(s, 200));
        sim_start(s, name);
        sim_run(s, (mesh_ms)sim_random(s, 1000));
    }
    for (unsigned i = 0; i < 30; i++) {
        WITHIN(s, 60000, ops[i]->state != OP_WAITING);
        /* A retry must succeed, even though the moderation webhook gave it a different text than the first attempt. */
        assert_int_equal(ops[i]->state, OP_DONE);
    }
    WITHIN(s, 60000, bob->n_got == 30);
    assert_int_equal(count(bob, SIM_CHANGED), 0);
    scenario_end(&s);
}

TEST(rewritten_message_is_stored_once_despite_edge_crashes)
{
    run_with_crashes("edge1", 1, 953);
}

TEST(rewritten_message_is_stored_once_despite_store_crashes)
{
    run_with_crashes("store1", 1, 954);
}

TEST(rewritten_message_is_stored_once_despite_leader_crashes)
{
    run_with_crashes(NULL, 3, 955);
}

/* After timeouts for five users, the edge suspends the webhook, and messages no longer wait for it. */
TEST(unresponsive_moderation_webhook_is_suspended)
{
    sim *s = new_mesh(1, 956);
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    sim_moderation_silent(s, 100);
    for (unsigned i = 0; i < EDGE_MODERATION_FAILURES; i++) {
        static const char *const users[EDGE_MODERATION_FAILURES] = { "cat", "dan", "eve", "fay", "gus" };
        scenario_acked(s, sim_send(scenario_connect(s, users[i], "phone", "edge1"), "bob", "hi"),
                       MESH_MODERATION_MS + 500);
    }
    for (unsigned i = 0; i < 20; i++) {
        scenario_acked(s, sim_send(ann, "bob", "hi"), 200);
    }
    sim_moderation_silent(s, 0);
    sim_run(s, EDGE_MODERATION_BACKOFF_MAX_MS);
    unsigned asked = sim_moderation_calls(s);
    scenario_acked(s, sim_send(ann, "bob", "hi"), 500);
    scenario_acked(s, sim_send(ann, "bob", "hi"), 500);
    assert_int_equal(sim_moderation_calls(s), asked + 2);
    scenario_end(&s);
}
