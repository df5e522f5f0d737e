/* With `cluster.users = known` only people who have come can be written to. Chats and people are in three shards, so
 * the chat's store asks others, and each shard loses its leader in between. */
#include "story.h"

#define PEOPLE 6
static const char *const people[PEOPLE] = { "bob", "cat", "dan", "eve", "fay", "gil" };

static void expect_nobody(sim *s, sim_op *op)
{
    WITHIN(s, 5000, op->state != OP_WAITING);
    assert_int_equal(op->state, OP_REFUSED);
    assert_int_equal(op->code, FAULT_NO_SUCH_USER);
}

STORY(who_never_came_cannot_be_written_to)
{
    (void)state;
    sim *s = sim_new((sim_conf){ .edges = 2, .routers = 2, .shards = 3, .replicas = 3, .known = true, .seed = 901 });
    sim_client *ann = story_person(s, "ann", "phone", "edge1");
    const char *group = story_acked(s, sim_create(ann, "a group", "", false), 1000)->chat;
    for (int i = 0; i < PEOPLE; i++) {
        expect_nobody(s, sim_send(ann, people[i], "hello?"));
        expect_nobody(s, sim_add(ann, group, people[i]));
        expect_nobody(s, sim_create(ann, "more", people[i], false));
    }
    for (int i = 0; i < PEOPLE; i++) {
        sim_client *c = story_person(s, people[i], "phone", "edge2");
        sim_bye(c);
    }
    for (uint32_t shard = 0; shard < 3; shard++) {
        char leader[32];
        story_leader(s, shard, leader);
        sim_kill(s, leader);
        sim_run(s, 1000);
        sim_start(s, leader);
    }
    for (int i = 0; i < PEOPLE; i++) {
        story_acked(s, sim_send(ann, people[i], "there you are"), 10000);
        story_acked(s, sim_add(ann, group, people[i]), 10000);
    }
    expect_nobody(s, sim_create(ann, "more", "bob cat zeo", false));
    expect_nobody(s, sim_send(ann, "zeo", "a slip of the finger"));
    story_end(&s);
}

STORY(otherwise_any_id_is_a_user)
{
    (void)state;
    sim *s = sim_new((sim_conf){ .edges = 1, .routers = 1, .seed = 902 });
    sim_client *ann = story_person(s, "ann", "phone", "edge1");
    story_acked(s, sim_send(ann, "zoe", "hello"), 1000);
    story_acked(s, sim_send(ann, "zeo", "any id is a user"), 1000);
    story_end(&s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(who_never_came_cannot_be_written_to),
        cmocka_unit_test(otherwise_any_id_is_a_user),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
