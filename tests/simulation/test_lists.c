/* Unread totals and user search across shards, slot moves and upgrades. */
#include "scenario.h"

#include "mesh/version.h"

static const Client__Event *answer(sim *s, sim_op *op)
{
    WITHIN(s, 5000, op->state == OP_DONE);
    return op->answer;
}

static uint64_t total(sim *s, sim_client *c)
{
    Client__Unread unread = CLIENT__UNREAD__INIT;
    Client__Request request = CLIENT__REQUEST__INIT;
    request.body_case = CLIENT__REQUEST__BODY_UNREAD;
    request.unread = &unread;
    sim_run(s, 500);
    return answer(s, sim_ask(c, &request, true))->unread->unread;
}

/* Checks the unread total, and that the request read the rows of at most 8 chats. */
static void check_stored_total(sim *s, sim_client *c, uint64_t expected)
{
    char leader[32];
    scenario_leader(s, sim_shard(s, "default/bob"), leader);
    uint64_t before = scenario_store_metric(s, leader, "parley_store_list_rows_total");
    assert_int_equal(total(s, c), expected);
    assert_in_range(scenario_store_metric(s, leader, "parley_store_list_rows_total") - before, 0, 8);
}

TEST(stored_totals_survive_failover_and_slot_move_and_follow_a_restore)
{
    sim *s = sim_new((sim_conf){ .edges = 1, .routers = 2, .shards = 2, .replicas = 3, .seed = 461 });
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    sim_client *bob = scenario_connect(s, "bob", "phone", "edge1");
    uint32_t home = sim_shard(s, "default/bob");
    const char *chats[70];
    for (size_t i = 0; i < 70; i++) {
        chats[i] = scenario_acked(s, sim_create(ann, "group", "bob", false), 1000)->chat;
        scenario_acked(s, sim_post(ann, chats[i], "hello"), 1000);
        sim_run(s, 200); /* stay below the rate limit */
    }
    sim_read(bob, chats[0], 2);
    check_stored_total(s, bob, 69);
    char leader[32];
    scenario_leader(s, home, leader);
    sim_kill(s, leader);
    check_stored_total(s, bob, 69);
    sim_start(s, leader);
    sim_run(s, 2000);
    assert_true(sim_move_slot(s, sim_slot(s, "default/bob"), 1 - home));
    WITHIN(s, 20000, sim_shard(s, "default/bob") != home && !sim_moving(s));
    check_stored_total(s, bob, 69);

    /* Create a backup in which bob's shard is copied later than the other shard. In this backup, bob's inbox
     * contains messages that the chats on the other shard do not have yet. */
    assert_true(sim_backup_make(s));
    uint64_t kept = 0, era = bob->era;
    for (size_t i = 1; i <= 20; i++) {
        char qid[128];
        snprintf(qid, sizeof qid, "default/%s", chats[i]);
        kept += sim_shard(s, qid) != home;
        scenario_acked(s, sim_post(ann, chats[i], "again"), 5000);
    }
    assert_in_range(kept, 1, 19);
    check_stored_total(s, bob, 89);
    assert_true(sim_backup_again(s, 1 - home));
    assert_true(sim_restore(s));
    WITHIN(s, 20000, sim_live(bob) && bob->era != era);
    assert_int_equal(total(s, bob), 69 + kept);
    check_stored_total(s, bob, 69 + kept);
    assert_string_equal(sim_violations(s), "");
    sim_destroy(&s);
}

/* The chats are created while one store runs an old release, so their rows lack the field has_position
 * (proto/store.proto). The unread totals must be exact after the upgrade anyway. */
TEST(totals_are_exact_for_chats_from_before_the_upgrade)
{
    sim *s = sim_new((sim_conf){ .edges = 1,
                                 .routers = 1,
                                 .shards = 2,
                                 .replicas = 3,
                                 .seed = 462,
                                 .data_level = STORE_GROUP_LEVEL_EARLY_TRIM });
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    for (uint32_t shard = 0; shard < 2; shard++) {
        const char *chat = scenario_group_at(s, ann, "cat", shard);
        scenario_acked(s, sim_post(ann, chat, "before bob joined"), 1000);
        scenario_acked(s, sim_add(ann, chat, "bob"), 1000);
        scenario_acked(s, sim_post(ann, chat, "after bob joined"), 1000);
    }
    sim_upgrade_data(s);
    sim_run(s, 30000);
    assert_int_equal(total(s, scenario_connect(s, "bob", "phone", "edge1")), 2);
    scenario_end(&s);
}

#define USERS 12

TEST(search_finds_each_user_once_while_slots_move)
{
    sim *s = sim_new((sim_conf){ .edges = 1, .routers = 2, .shards = 3, .seed = 463 });
    sim_client *c = NULL;
    char id[32];
    for (int i = 0; i < USERS; i++) {
        snprintf(id, sizeof id, "user%d", i);
        c = scenario_connect(s, id, "phone", "edge1");
        answer(s, sim_profile(c, i > 0 ? "Ann Smith" : "Bob Blacksmith"));
    }
    Client__UserSearch search = CLIENT__USER_SEARCH__INIT;
    Client__Request request = CLIENT__REQUEST__INIT;
    search.prefix = (char *)"smi";
    search.limit = 5;
    request.body_case = CLIENT__REQUEST__BODY_USER_SEARCH;
    request.user_search = &search;
    unsigned found[USERS] = { 0 };
    do {
        const Client__UserPage *page = answer(s, sim_ask(c, &request, true))->users;
        for (size_t i = 0; i < page->n_users; i++) {
            found[strtoul(page->users[i]->user + strlen("user"), NULL, 10)]++;
        }
        search.after = page->next;
        if (page->next[0] != '\0') { /* move the slot in which the next page starts */
            snprintf(id, sizeof id, "default/%s", page->users[page->n_users - 1]->user);
            uint32_t to = (sim_shard(s, id) + 1) % 3;
            assert_true(sim_move_slot(s, (unsigned)strtoul(page->next, NULL, 10), to));
            WITHIN(s, 20000, sim_shard(s, id) == to && !sim_moving(s));
        }
    } while (search.after[0] != '\0');
    for (int i = 0; i < USERS; i++) {
        assert_int_equal(found[i], i > 0);
    }
    scenario_end(&s);
}
