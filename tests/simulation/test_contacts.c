/* Presence visibility across the whole cluster, with store crashes and slot moves. */
#include "store/apply/read/read.h"
#include "store/apply/user/presence/presence.h"
#include "store/core/core_state.h"
#include "tests/simulation/scenario.h"

#define PEOPLE 4

static const char *const names[PEOPLE] = { "ann", "bob", "cat", "dan" };

/* Returns what the store would allow `watcher` to see of the presence of `user`, as reported to a router. */
static unsigned permitted(sim *s, const char *user, const char *watcher)
{
    char t[100], w[100];
    char *watchers[] = { w };
    Mesh__Permit ask = MESH__PERMIT__INIT;
    Mesh__Msg answer = MESH__MSG__INIT;
    snprintf(t, sizeof t, "default/%s", user);
    snprintf(w, sizeof w, "default/%s", watcher);
    ask.user = t;
    ask.watchers = watchers;
    ask.n_watchers = 1;
    MESH_MSG(msg, PERMIT, permit, &ask);
    msg.key = t;
    mesh_arena *arena = mesh_arena_new();
    store_read_permit(sim_store_at(s, sim_leader(s, sim_shard(s, t)))->fsm, arena, &msg, &answer);
    assert_int_equal(answer.body_case, MESH__MSG__BODY_PERMITS);
    unsigned may = answer.permits->may[0];
    mesh_arena_destroy(&arena);
    return may;
}

TEST(messages_contacts_and_blocks_update_presence_visibility)
{
    sim *s = sim_new((sim_conf){ .edges = 1, .routers = 2, .shards = 3, .seed = 91 });
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    sim_client *bob = scenario_connect(s, "bob", "phone", "edge1");
    assert_int_equal(sim_may(s, "ann", "bob"), 0);
    scenario_acked(s, sim_send(ann, "bob", "hi"), 1000);
    WITHIN(s, 1000, sim_may(s, "ann", "bob") == (SIM_MAY_ONLINE | SIM_MAY_LAST_SEEN));
    assert_int_equal(sim_may(s, "bob", "ann"), 0);
    sim_contact(bob, "ann", true);
    WITHIN(s, 1000, sim_may(s, "bob", "ann") != 0);
    sim_block(bob, "ann", true);
    WITHIN(s, 1000, permitted(s, "bob", "ann") == 0 && permitted(s, "ann", "bob") == 0);
    sim_block(bob, "ann", false);
    WITHIN(s, 1000, permitted(s, "bob", "ann") == 3 && permitted(s, "ann", "bob") == 3);
    scenario_end(&s);
}

TEST(checker_detects_leaked_presence)
{
    sim *s = scenario_new(1, 1, 92);
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    sim_client *bob = scenario_connect(s, "bob", "phone", "edge1");
    sim_check_presence(bob, "ann", false, 0);
    sim_op *op = sim_contact(ann, "bob", true);
    WITHIN(s, 1000, op->state == OP_DONE);
    sim_run(s, 1000);
    sim_check_presence(bob, "ann", true, 60000);
    assert_string_equal(sim_violations(s), "");
    sim_check_presence(bob, "ann", false, 60001);
    assert_non_null(strstr(sim_violations(s), "invalid last-seen time of ann: 60001"));
    op = sim_status(ann, CLIENT__STATUS_SHOW__STATUS_SHOW_INVISIBLE, "", 0);
    WITHIN(s, 1000, op->state == OP_DONE);
    /* Showing ann as online is not yet a violation, because the update could have been sent before she became
     * invisible. */
    sim_check_presence(bob, "ann", true, 0);
    assert_null(strstr(sim_violations(s), "invisible"));
    sim_run(s, 1000);
    sim_check_presence(bob, "ann", true, 0);
    assert_non_null(
        strstr(sim_violations(s), "bob/phone was shown that ann is online, although that user is invisible"));
    op = sim_contact(ann, "bob", false);
    WITHIN(s, 1000, op->state == OP_DONE);
    sim_run(s, 1000);
    sim_check_presence(bob, "ann", false, 60000);
    assert_non_null(strstr(sim_violations(s), "bob/phone was shown the hidden last-seen time of ann"));
    sim_destroy(&s);
}

TEST(checker_ignores_a_paused_leader_that_was_replaced)
{
    sim *s = sim_new((sim_conf){ .edges = 1, .routers = 1, .replicas = 3, .seed = 94 });
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    /* Each leader is paused in turn, so that the result cannot depend on the order of the nodes. */
    for (int i = 1; i < PEOPLE; i++) {
        sim_pause(s, sim_leader(s, 0), 10000);
        sim_op *op = sim_contact(ann, names[i], true);
        WITHIN(s, 9000, op->state == OP_DONE);
        assert_int_equal(sim_may(s, "ann", names[i]), SIM_MAY_ONLINE | SIM_MAY_LAST_SEEN);
        sim_run(s, 15000);
    }
    scenario_end(&s);
}

/* ---- randomized test ---- */

static void random_change(sim *s, sim_client *const *people)
{
    sim_client *by = people[sim_random(s, 2 * PEOPLE)];
    const char *to = names[sim_random(s, PEOPLE)];
    bool on = sim_random(s, 2);
    if (strcmp(by->user, to) == 0) {
        return;
    }
    switch (sim_random(s, 6)) {
    case 0:
        sim_send(by, to, "hi");
        break;
    case 1:
        sim_block(by, to, on);
        break;
    case 2:
        sim_audience(by, (Client__Circle)sim_random(s, 3), (Client__Circle)sim_random(s, 3), on ? to : NULL);
        break;
    case 3:
        sim_status(by, (Client__StatusShow)sim_random(s, 4), on ? "a word" : "", 0);
        break;
    default:
        sim_contact(by, to, on);
    }
}

static void inject_fault(sim *s, unsigned i)
{
    char store[32], user[32];
    snprintf(store, sizeof store, "store%d", (int)(1 + i % 6));
    snprintf(user, sizeof user, "default/%s", names[i % PEOPLE]);
    if (i % 2) {
        sim_kill(s, store);
        sim_run(s, 1500);
        sim_start(s, store);
    } else {
        sim_move_slot(s, sim_slot(s, user), sim_shard(s, user) == 0 ? 1 : 0);
    }
}

static bool is_quiet(sim *s)
{
    bool quiet = !sim_moving(s);
    for (const sim_op *op = sim_ops(s); op; op = op->next_all) {
        quiet = quiet && op->state != OP_WAITING;
    }
    return quiet;
}

/* Compares the store's permissions with those that the checker derives from the rows. */
static void compare(sim *s)
{
    WITHIN(s, 30000, is_quiet(s));
    sim_run(s, 3000); /* lets the other shards learn which users were blocked */
    for (int user = 0; user < PEOPLE; user++) {
        for (int watcher = 0; watcher < PEOPLE; watcher++) {
            unsigned may;
            WITHIN(s, 10000, !(sim_may(s, names[user], names[watcher]) & SIM_MAY_UNSURE));
            may = sim_may(s, names[user], names[watcher]);
            if (may != permitted(s, names[user], names[watcher])) {
                fail_msg("%s should have permissions %u for %s, but the store reports %u", names[watcher], may,
                         names[user], permitted(s, names[user], names[watcher]));
            }
        }
    }
}

TEST(store_presence_permissions_match_the_model)
{
    sim *s = sim_new((sim_conf){ .edges = 2, .routers = 2, .shards = 2, .replicas = 3, .seed = 93 });
    sim_client *people[2 * PEOPLE];
    for (int i = 0; i < PEOPLE; i++) {
        people[2 * i] = scenario_connect(s, names[i], "phone", "edge1");
        people[2 * i + 1] = scenario_connect(s, names[i], "laptop", "edge2");
    }
    for (unsigned round = 0; round < 12; round++) {
        for (int i = 0; i < 25; i++) {
            random_change(s, people);
            sim_run(s, (mesh_ms)sim_random(s, 100));
            if (i == 12) {
                inject_fault(s, round);
            }
        }
        compare(s);
    }
    for (int i = 0; i < PEOPLE; i++) {
        WITHIN(s, 12000, sim_same_state(people[2 * i], people[2 * i + 1]));
    }
    scenario_end(&s);
}
