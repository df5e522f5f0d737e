/* Presence (online, away, offline) as watchers see it across the cluster, including during failures. bob watches ann.
 * She has written to him, so he may see her presence. */
#include "edge/presence/watch.h"
#include "presence/core.h"
#include "router/presence/presence.h"
#include "tests/simulation/scenario.h"

#define ONLINE CLIENT__PRESENCE_STATE__PRESENCE_STATE_ONLINE
#define AWAY CLIENT__PRESENCE_STATE__PRESENCE_STATE_AWAY
#define OFFLINE CLIENT__PRESENCE_STATE__PRESENCE_STATE_OFFLINE
#define ACTIVE CLIENT__ACTIVITY__ACTIVITY_ACTIVE
#define HIDDEN CLIENT__ACTIVITY__ACTIVITY_AWAY
#define ASLEEP CLIENT__ACTIVITY__ACTIVITY_INACTIVE
#define MINUTE 60000

/* Maximum time until watchers see a user go offline, for each cause of the disconnect. */
#define CLOSED_MS 17000
#define SILENT_MS 77000
#define EDGE_DEAD_MS 20000
#define ROUTER_DEAD_TOO_MS 40000

typedef struct fixture {
    sim *s;
    sim_client *ann, *bob; /* ann is on edge1, bob on edge2 and cyd on edge3. bob watches both ann and cyd. */
    sim_client *cyd;
} fixture;

static fixture setup(sim *s)
{
    fixture c = { s, scenario_connect(s, "ann", "phone", "edge1"), scenario_connect(s, "bob", "phone", "edge2"),
                  scenario_connect(s, "cyd", "phone", "edge3") };
    scenario_acked(s, sim_send(c.ann, "bob", "hi"), 1000);
    scenario_acked(s, sim_send(c.cyd, "bob", "hi"), 1000);
    sim_run(s, 500);
    sim_watch(c.bob, "ann cyd");
    WITHIN(s, 1500, sim_shows(c.bob, "ann")->state == ONLINE && sim_shows(c.bob, "cyd")->state == ONLINE);
    sim_saw(c.bob);
    return c;
}

static fixture setup_cluster(uint64_t seed, unsigned routers)
{
    return setup(sim_new((sim_conf){ .edges = 4, .routers = routers, .replicas = 3, .seed = seed }));
}

/* Checks that bob sees ann go offline within `ms`, and that cyd never appears offline. */
static void expect_offline_within(const fixture *c, mesh_ms ms)
{
    WITHIN(c->s, ms, sim_shows(c->bob, "ann")->state == OFFLINE);
    assert_null(strstr(sim_saw(c->bob), "cyd offline"));
    assert_int_equal(sim_shows(c->bob, "cyd")->state, ONLINE);
}

TEST(presence_goes_from_online_to_away_to_offline)
{
    fixture c = setup_cluster(701, 2);
    sim_activity(c.ann, HIDDEN);
    sim_run(c.s, 10 * MINUTE - 5000);
    assert_int_equal(sim_shows(c.bob, "ann")->state, ONLINE);
    WITHIN(c.s, 7000, sim_shows(c.bob, "ann")->state == AWAY);
    sim_activity(c.ann, ACTIVE);
    WITHIN(c.s, 1500, sim_shows(c.bob, "ann")->state == ONLINE);
    sim_bye(c.ann);
    uint64_t left = (uint64_t)(SIM_WALL_MS + sim_now(c.s) - SIM_EPOCH_MS);
    sim_run(c.s, PRESENCE_GRACE_MS - 500);
    assert_int_equal(sim_shows(c.bob, "ann")->state, ONLINE);
    WITHIN(c.s, CLOSED_MS - PRESENCE_GRACE_MS + 500, sim_shows(c.bob, "ann")->state == OFFLINE);
    assert_int_equal(sim_shows(c.bob, "ann")->last_seen_ms, left - left % MINUTE);
    sim_client *dan = scenario_connect(c.s, "dan", "phone", "edge2"); /* ann has not written to him */
    sim_watch(dan, "ann nobody");
    WITHIN(c.s, 1500, sim_shows(dan, "ann")->state == OFFLINE && sim_shows(dan, "nobody")->state == OFFLINE);
    sim_hello(c.ann, "edge4");
    WITHIN(c.s, 1500, sim_shows(c.bob, "ann")->state == ONLINE);
    sim_run(c.s, 5000);
    assert_int_equal(sim_shows(dan, "ann")->state, OFFLINE);
    assert_int_equal(sim_shows(dan, "ann")->times, 1); /* only the initial state, no update */
    scenario_end(&c.s);
}

/* bob watches ann and cyd before either has written to him. Each one's first message must reveal her presence to bob
 * without a new watch request. ann writes in a chat that bob has already started, whereas cyd's message creates a
 * chat. */
TEST(first_message_makes_its_sender_visible_to_a_watcher)
{
    for (unsigned shards = 1; shards <= 2; shards++) {
        sim *s = sim_new((sim_conf){ .edges = 2, .routers = 2, .shards = shards, .seed = 712 });
        sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
        sim_client *cyd = scenario_connect(s, "cyd", "phone", "edge1");
        sim_client *bob = scenario_connect(s, "bob", "phone", "edge2");
        scenario_acked(s, sim_send(bob, "ann", "hi"), 1000);
        sim_watch(bob, "ann cyd");
        WITHIN(s, 1500, sim_shows(bob, "ann")->state == OFFLINE && sim_shows(bob, "cyd")->state == OFFLINE);
        scenario_acked(s, sim_send(ann, "bob", "hello"), 1000);
        scenario_acked(s, sim_send(cyd, "bob", "hello"), 1000);
        WITHIN(s, 2000, sim_shows(bob, "ann")->state == ONLINE && sim_shows(bob, "cyd")->state == ONLINE);
        scenario_end(&s);
    }
}

TEST(reconnects_and_background_connections_do_not_change_presence)
{
    fixture c = setup_cluster(702, 2);
    for (int i = 0; i < 5; i++) {
        sim_hello(c.ann, i % 2 == 0 ? "edge4" : "edge1");
        sim_run(c.s, 5000);
    }
    assert_int_equal(sim_shows(c.bob, "ann")->times, 1);
    sim_bye(c.ann);
    expect_offline_within(&c, CLOSED_MS);
    c.ann->activity = ASLEEP;
    sim_hello(c.ann, "edge1"); /* as if woken by a push notification */
    sim_run(c.s, MINUTE);
    assert_int_equal(sim_shows(c.bob, "ann")->times, 2);
    sim_activity(c.ann, HIDDEN); /* the app is open, but she has not used it since it connected */
    WITHIN(c.s, 1500, sim_shows(c.bob, "ann")->state == AWAY);
    scenario_end(&c.s);
}

TEST(silently_disconnected_user_goes_offline_in_time)
{
    fixture c = setup_cluster(703, 2);
    sim_vanish(c.ann);
    expect_offline_within(&c, SILENT_MS);
    scenario_end(&c.s);
}

TEST(user_on_two_edges_stays_online_when_one_crashes)
{
    fixture c = setup_cluster(704, 2);
    sim_client *laptop = scenario_connect(c.s, "ann", "laptop", "edge4");
    sim_kill(c.s, "edge4");
    laptop->stay_away = true;
    sim_run(c.s, MINUTE);
    assert_int_equal(sim_shows(c.bob, "ann")->times, 1);
    sim_bye(c.ann);
    expect_offline_within(&c, CLOSED_MS);
    scenario_end(&c.s);
}

TEST(users_of_a_crashed_edge_go_offline)
{
    fixture c = setup_cluster(705, 2);
    c.ann->stay_away = true;
    sim_kill(c.s, "edge1");
    expect_offline_within(&c, EDGE_DEAD_MS);
    sim_start(c.s, "edge1");
    sim_hello(c.ann, "edge1");
    WITHIN(c.s, 3000, sim_shows(c.bob, "ann")->state == ONLINE);
    scenario_end(&c.s);
}

TEST(users_of_a_paused_edge_return_online_when_it_resumes)
{
    fixture c = setup_cluster(706, 2);
    const mesh_ms resumes = sim_now(c.s) + 30000;
    sim_pause(c.s, "edge1", 30000);
    expect_offline_within(&c, EDGE_DEAD_MS);
    sim_run(c.s, resumes - sim_now(c.s));
    WITHIN(c.s, 5000, sim_shows(c.bob, "ann")->state == ONLINE);
    sim_pause(c.s, "edge1", 5000); /* a pause this short must not make ann appear offline */
    sim_saw(c.bob);
    sim_run(c.s, MINUTE);
    assert_null(strstr(sim_saw(c.bob), "offline"));
    scenario_end(&c.s);
}

/* Each router crashes in turn, and connected users stay online. */
TEST(router_crashes_do_not_change_presence)
{
    fixture c = setup_cluster(707, 3);
    for (int i = 1; i <= 3; i++) {
        char router[32];
        snprintf(router, sizeof router, "router%d", i);
        sim_kill(c.s, router);
        sim_run(c.s, 30000);
        sim_start(c.s, router);
        sim_run(c.s, 30000);
    }
    assert_null(strstr(sim_saw(c.bob), "offline"));
    scenario_end(&c.s);
}

TEST(user_goes_offline_when_edge_and_router_both_crash)
{
    fixture c = setup_cluster(708, 3);
    char owner[32];
    snprintf(owner, sizeof owner, "%s", sim_owner(c.s, "default/ann"));
    c.ann->stay_away = true;
    sim_kill(c.s, "edge1");
    sim_kill(c.s, owner);
    expect_offline_within(&c, ROUTER_DEAD_TOO_MS);
    scenario_end(&c.s);
}

TEST(user_is_offline_during_a_one_way_partition)
{
    for (int way = 0; way < 2; way++) {
        fixture c = setup_cluster(709 + (uint64_t)way, 1);
        c.ann->sticky = true;
        sim_cut_one(c.s, way == 0 ? "edge1" : "router1", way == 0 ? "router1" : "edge1");
        sim_run(c.s, 10000);
        assert_int_equal(sim_shows(c.bob, "ann")->state, ONLINE); /* within the grace period */
        expect_offline_within(&c, EDGE_DEAD_MS - 10000);          /* her presence can no longer be confirmed */
        sim_heal_all(c.s);
        WITHIN(c.s, 5000, sim_shows(c.bob, "ann")->state == ONLINE);
        scenario_end(&c.s);
    }
}

TEST(clock_jumps_do_not_change_presence)
{
    fixture c = setup_cluster(711, 2);
    sim_clock_jump(c.s, 3600000);
    sim_run(c.s, MINUTE);
    sim_clock_jump(c.s, -7200000);
    sim_run(c.s, MINUTE);
    assert_int_equal(sim_shows(c.bob, "ann")->times, 1);
    sim_bye(c.ann);
    expect_offline_within(&c, CLOSED_MS);
    sim_clock_jump(c.s, 3600000);
    scenario_end(&c.s);
}

TEST(presence_updates_continue_during_failover)
{
    fixture c = setup_cluster(712, 2);
    for (int i = 0; i < 3; i++) {
        char leader[32];
        scenario_leader(c.s, 0, leader);
        sim_bye(c.ann);
        sim_kill(c.s, leader);
        expect_offline_within(&c, CLOSED_MS);
        sim_hello(c.ann, "edge1");
        WITHIN(c.s, 5000, sim_shows(c.bob, "ann")->state == ONLINE);
        sim_start(c.s, leader);
        sim_run(c.s, 5000);
    }
    scenario_end(&c.s);
}

TEST(last_seen_survives_a_full_restart)
{
    fixture c = setup_cluster(713, 2);
    sim_bye(c.ann);
    expect_offline_within(&c, CLOSED_MS);
    uint64_t seen = sim_shows(c.bob, "ann")->last_seen_ms;
    sim_run(c.s, 10 * MINUTE);
    static const char *const nodes[] = { "edge2", "router1", "router2", "store1", "store2", "store3" };
    for (size_t i = 0; i < sizeof nodes / sizeof *nodes; i++) {
        sim_kill(c.s, nodes[i]);
    }
    for (size_t i = sizeof nodes / sizeof *nodes; i-- > 0;) {
        sim_start(c.s, nodes[i]);
    }
    sim_client *bob = sim_client_new(c.s, "bob", "laptop");
    sim_hello(bob, "edge3");
    sim_watch(bob, "ann");
    WITHIN(c.s, 30000, sim_shows(bob, "ann")->state == OFFLINE);
    assert_int_equal(sim_shows(bob, "ann")->last_seen_ms, seen);
    scenario_end(&c.s);
}

TEST(presence_converges_after_lost_duplicated_and_delayed_frames)
{
    fixture c = setup_cluster(714, 2);
    sim_noise_set(c.s, (sim_noise){ .lost = 2000, .twice = 2000, .late = 2000, .late_ms = 3000 });
    for (int i = 0; i < 40; i++) {
        sim_activity(c.ann, i % 2 == 0 ? ASLEEP : ACTIVE);
        sim_run(c.s, 5000 + (mesh_ms)sim_random(c.s, 20000));
        assert_null(strstr(sim_saw(c.bob), "cyd offline"));
    }
    sim_bye(c.ann);
    sim_noise_set(c.s, (sim_noise){ 0 });
    /* The extra 5 s allow the edge to detect a lost presence frame when a later frame arrives. */
    expect_offline_within(&c, CLOSED_MS + 5000);
    scenario_end(&c.s);
}

/* A paused edge does not delay presence frames to other edges. */
TEST(paused_edge_does_not_delay_presence_on_other_edges)
{
    fixture c = setup_cluster(715, 2);
    sim_client *dan = scenario_connect(c.s, "bob", "laptop", "edge4");
    sim_watch(dan, "ann");
    WITHIN(c.s, 1500, sim_shows(dan, "ann")->state == ONLINE);
    sim_pause(c.s, "edge2", MINUTE);
    sim_bye(c.ann);
    WITHIN(c.s, CLOSED_MS, sim_shows(dan, "ann")->state == OFFLINE);
    sim_hello(c.ann, "edge1");
    WITHIN(c.s, 1500, sim_shows(dan, "ann")->state == ONLINE);
    scenario_end(&c.s);
}

/* ---- randomized test ---- */

#define PEOPLE 6

static void random_change(sim *s, sim_client *const *people, const char *const *names)
{
    sim_client *by = people[sim_random(s, 2 * PEOPLE)];
    const char *to = names[sim_random(s, PEOPLE)];
    bool on = sim_random(s, 3) != 0;
    if (strcmp(by->user, to) == 0) {
        return;
    }
    switch (sim_random(s, 12)) {
    case 0:
        sim_send(by, to, "hi");
        break;
    case 1:
        sim_block(by, to, sim_random(s, 5) == 0);
        break;
    case 2:
        sim_audience(by, (Client__Circle)(on ? 0 : sim_random(s, 3)), (Client__Circle)sim_random(s, 3),
                     sim_random(s, 4) == 0 ? to : NULL);
        break;
    case 3:
        sim_status(by, (Client__StatusShow)(on ? 0 : sim_random(s, 4)), on ? "a word" : "", 0);
        break;
    case 4:
    case 5:
        sim_contact(by, to, on);
        break;
    case 6:
        sim_watch(by, on ? "ann bob cat dan eve fay nobody" : to);
        break;
    case 7:
        sim_hello(by, NULL);
        break;
    case 8:
        sim_bye(by);
        break;
    default:
        sim_activity(by, (Client__Activity)sim_random(s, 3));
    }
}

static void inject_fault(sim *s, unsigned i)
{
    char node[32], user[32];
    snprintf(user, sizeof user, "default/%s", i % 2 == 0 ? "ann" : "dan");
    switch (i % 5) {
    case 0:
        snprintf(node, sizeof node, "router%d", (int)(1 + i / 5 % 2));
        break;
    case 1:
        snprintf(node, sizeof node, "edge%d", (int)(1 + i / 5 % 3));
        break;
    case 2:
        snprintf(node, sizeof node, "store%d", (int)(1 + i / 5 % 6));
        break;
    case 3:
        sim_move_slot(s, sim_slot(s, user), sim_shard(s, user) == 0 ? 1 : 0);
        return;
    default:
        sim_pause(s, i / 5 % 2 == 0 ? "router1" : "edge2", 4000);
        return;
    }
    sim_kill(s, node);
    sim_run(s, (mesh_ms)sim_random(s, 4000));
    sim_start(s, node);
}

/* Returns true if the user is connected, not in the background and not invisible. */
static bool is_online(sim *s, const char *user)
{
    bool there = false;
    for (const sim_client *c = sim_clients(s); c != NULL; c = c->next) {
        there = there || (strcmp(c->user, user) == 0 && sim_live(c) && c->activity != ASLEEP);
    }
    return there && sim_invisible_since(s, user) == 0;
}

/* Returns true if every connected client shows the correct presence. With `complain`, reports each mismatch. */
static bool all_see(sim *s, const char *const *names, bool complain)
{
    bool all = true;
    for (const sim_client *c = sim_clients(s); c != NULL; c = c->next) {
        for (int i = 0; i < PEOPLE && sim_live(c) && c->screen != NULL; i++) {
            const sim_shown *shown = sim_shows(c, names[i]);
            unsigned may = sim_may(s, names[i], c->user);
            bool visible = (may & SIM_MAY_ONLINE) != 0 && is_online(s, names[i]);
            bool right = shown->user[0] == '\0' || (shown->state != CLIENT__PRESENCE_STATE__PRESENCE_STATE_UNKNOWN &&
                                                    (shown->state != OFFLINE) == visible);
            if (!right && complain) {
                sim_violation(s, "%s shows %s in state %d, but that user is%s online; permissions %u", c->name,
                              names[i], (int)shown->state, is_online(s, names[i]) ? "" : " not", may);
            }
            all = all && right;
        }
    }
    return all;
}

/* sim_check_presence validates every presence frame against the stores' rows. */
TEST(presence_is_never_sent_to_unauthorized_watchers)
{
    static const char *const names[PEOPLE] = { "ann", "bob", "cat", "dan", "eve", "fay" };
    for (uint64_t seed = 720; seed < 723; seed++) {
        sim *s = sim_new((sim_conf){ .edges = 3, .routers = 2, .shards = 2, .replicas = 3, .seed = seed });
        sim_client *people[2 * PEOPLE];
        unsigned sights = 0;
        for (int i = 0; i < PEOPLE; i++) {
            people[2 * i] = scenario_connect(s, names[i], "phone", "edge1");
            people[2 * i + 1] = scenario_connect(s, names[i], "laptop", "edge2");
            sim_watch(people[2 * i], "ann bob cat dan eve fay nobody");
            for (int j = 0; j < PEOPLE; j++) {
                if (j != i) {
                    sim_contact(people[2 * i], names[j], true);
                }
            }
        }
        for (unsigned i = 0; i < 600; i++) {
            random_change(s, people, names);
            sim_run(s, (mesh_ms)sim_random(s, 1500));
            if (i == 200) {
                sim_noise_set(s, (sim_noise){ .lost = 500, .twice = 500, .late = 500, .late_ms = 2000 });
            }
            if (i % 40 == 39) {
                inject_fault(s, i / 40);
            }
        }
        for (int i = 0; i < 2 * PEOPLE; i++) {
            sights += people[i]->sights;
        }
        assert_in_range(sights, 150, 1000000);
        sim_noise_set(s, (sim_noise){ 0 });
        sim_heal_all(s);
        sim_run(s, CLOSED_MS + 10000);
        (void)all_see(s, names, true);
        assert_string_equal(sim_violations(s), "");
        /* sim_check is not called afterwards, because it does not model the random user blocks in this test. */
        sim_settle(s);
        assert_string_equal(sim_violations(s), "");
        sim_destroy(&s);
    }
}
