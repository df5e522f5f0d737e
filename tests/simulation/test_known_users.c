/* With `cluster.users = known`, only registered users can be messaged. Chats and users are spread over three shards, so
 * the chat's store must query other shards. Each shard fails over during the test. */
#include "scenario.h"

#define PEOPLE 6
static const char *const people[PEOPLE] = { "bob", "cat", "dan", "eve", "fay", "gil" };

static void expect_no_such_user(sim *s, sim_op *op)
{
    WITHIN(s, 5000, op->state != OP_WAITING);
    assert_int_equal(op->state, OP_REFUSED);
    assert_int_equal(op->code, FAULT_NO_SUCH_USER);
}

TEST(unregistered_user_cannot_be_messaged_or_added)
{
    sim *s = sim_new((sim_conf){ .edges = 2, .routers = 2, .shards = 3, .replicas = 3, .known = true, .seed = 901 });
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    const char *group = scenario_acked(s, sim_create(ann, "a group", "", false), 1000)->chat;
    for (int i = 0; i < PEOPLE; i++) {
        expect_no_such_user(s, sim_send(ann, people[i], "hello?"));
        expect_no_such_user(s, sim_add(ann, group, people[i]));
        expect_no_such_user(s, sim_create(ann, "more", people[i], false));
    }
    for (int i = 0; i < PEOPLE; i++) {
        sim_client *c = scenario_connect(s, people[i], "phone", "edge2");
        sim_bye(c);
    }
    for (uint32_t shard = 0; shard < 3; shard++) {
        char leader[32];
        scenario_leader(s, shard, leader);
        sim_kill(s, leader);
        sim_run(s, 1000);
        sim_start(s, leader);
    }
    for (int i = 0; i < PEOPLE; i++) {
        scenario_acked(s, sim_send(ann, people[i], "there you are"), 10000);
        scenario_acked(s, sim_add(ann, group, people[i]), 10000);
    }
    expect_no_such_user(s, sim_create(ann, "more", "bob cat zeo", false));
    expect_no_such_user(s, sim_send(ann, "zeo", "a slip of the finger"));
    scenario_end(&s);
}

TEST(any_id_can_be_messaged_without_known_users)
{
    sim *s = sim_new((sim_conf){ .edges = 1, .routers = 1, .seed = 902 });
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    scenario_acked(s, sim_send(ann, "zoe", "hello"), 1000);
    scenario_acked(s, sim_send(ann, "zeo", "any id is a user"), 1000);
    scenario_end(&s);
}
