/* With `cluster.users = known` only people who have come can be written to. Chats and people are in three shards, so
 * the chat's store asks others, and each shard loses its leader in between. */
#include "scenario.h"

#define PEOPLE 6
static const char *const people[PEOPLE] = { "bob", "cat", "dan", "eve", "fay", "gil" };

static void expect_nobody(sim *s, sim_op *op)
{
    WITHIN(s, 5000, op->state != OP_WAITING);
    assert_int_equal(op->state, OP_REFUSED);
    assert_int_equal(op->code, FAULT_NO_SUCH_USER);
}

TEST(who_never_came_cannot_be_written_to)
{
    sim *s = sim_new((sim_conf){ .edges = 2, .routers = 2, .shards = 3, .replicas = 3, .known = true, .seed = 901 });
    sim_client *ann = scenario_person(s, "ann", "phone", "edge1");
    const char *group = scenario_acked(s, sim_create(ann, "a group", "", false), 1000)->chat;
    for (int i = 0; i < PEOPLE; i++) {
        expect_nobody(s, sim_send(ann, people[i], "hello?"));
        expect_nobody(s, sim_add(ann, group, people[i]));
        expect_nobody(s, sim_create(ann, "more", people[i], false));
    }
    for (int i = 0; i < PEOPLE; i++) {
        sim_client *c = scenario_person(s, people[i], "phone", "edge2");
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
    expect_nobody(s, sim_create(ann, "more", "bob cat zeo", false));
    expect_nobody(s, sim_send(ann, "zeo", "a slip of the finger"));
    scenario_end(&s);
}

TEST(otherwise_any_id_is_a_user)
{
    sim *s = sim_new((sim_conf){ .edges = 1, .routers = 1, .seed = 902 });
    sim_client *ann = scenario_person(s, "ann", "phone", "edge1");
    scenario_acked(s, sim_send(ann, "zoe", "hello"), 1000);
    scenario_acked(s, sim_send(ann, "zeo", "any id is a user"), 1000);
    scenario_end(&s);
}
