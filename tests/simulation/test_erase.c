/* A person is erased while stores die and slots move: it is done all the same, and no replica has a text left. */
#include "story.h"

#define CANARY "the quick brown canary"
#define TEXTS 60

static void move(sim *s, const char *qid)
{
    uint32_t to = 1 - sim_shard(s, qid);
    WITHIN(s, 20000,
           sim_move_slot(s, sim_slot(s, qid), to) && (sim_run(s, 50), sim_moving(s) || sim_shard(s, qid) == to));
}

/* Not story_end: the checker wants every acked text in history, and these are gone. */
static void end(sim **s_p)
{
    assert_string_equal(sim_complaints(*s_p), "");
    sim_destroy(s_p);
}

static void erase_while(uint64_t seed, bool dies, bool moves)
{
    char group[100], leader[32];
    sim *s = sim_new((sim_conf){ .edges = 1, .routers = 2, .shards = 2, .replicas = 3, .seed = seed });
    sim_client *ann = story_person(s, "ann", "phone", "edge1");
    sim_client *bob = story_person(s, "bob", "phone", "edge1");
    const char *chat = story_acked(s, sim_create(ann, "a group", "bob cat", false), 1000)->chat;
    snprintf(group, sizeof group, "default/%s", chat);
    for (int i = 0; i < TEXTS; i++) {
        story_acked(s, i % 2 ? sim_send(ann, "bob", CANARY) : sim_post(ann, chat, CANARY), 1000);
    }
    story_acked(s, sim_post(bob, chat, "of bob's"), 1000);
    sim_run(s, 1000);
    sim_bye(ann);
    assert_true(sim_rows_with(s, CANARY) >= 3 * TEXTS);
    WITHIN(s, 5000, sim_erase(s, "default/ann"));
    sim_run(s, (mesh_ms)(seed % 40));
    if (dies) {
        story_leader(s, sim_shard(s, group), leader);
        sim_kill(s, leader);
        sim_run(s, 300);
        sim_start(s, leader);
        sim_kill(s, "router1");
        sim_run(s, 300);
        sim_start(s, "router1");
    }
    if (moves) {
        move(s, group);
        move(s, "default/ann");
    }
    /* A leader may have died with the request: the command asks again until it hears how far it is. */
    WITHIN(s, 60000, sim_erased(s, "default/ann") || (sim_erase(s, "default/ann"), sim_run(s, 500), false));
    WITHIN(s, 60000, sim_rows_with(s, CANARY) == 0);
    assert_true(sim_rows_with(s, "of bob's") >= 3);
    WITHIN(s, 5000, sim_find(bob, chat, 2) != NULL);
    end(&s);
}

STORY(stores_and_routers_die)
{
    (void)state;
    for (uint64_t seed = 1; seed <= 6; seed++) {
        erase_while(3000 + seed * 7, true, false);
    }
}

STORY(slots_move)
{
    (void)state;
    for (uint64_t seed = 1; seed <= 6; seed++) {
        erase_while(3100 + seed * 7, false, true);
    }
}

STORY(both)
{
    (void)state;
    for (uint64_t seed = 1; seed <= 6; seed++) {
        erase_while(3200 + seed * 7, true, true);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(stores_and_routers_die),
        cmocka_unit_test(slots_move),
        cmocka_unit_test(both),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
