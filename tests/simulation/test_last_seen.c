/* Stored presence data (last seen, status, visibility) under a mass disconnect and across a full restart. */
#include "tests/simulation/scenario.h"

#define MINUTE 60000
#define OFFLINE_MS 20000 /* time for users to appear offline after an edge crash */
#define BUSY CLIENT__PRESENCE_STATE__PRESENCE_STATE_BUSY
#define OFFLINE CLIENT__PRESENCE_STATE__PRESENCE_STATE_OFFLINE

static uint64_t wall(const sim *s)
{
    return (uint64_t)(SIM_WALL_MS + sim_now(s) - SIM_EPOCH_MS);
}

/* Advances to the middle of the next minute, so that last-seen times before and after differ. */
static void next_minute(sim *s)
{
    sim_run(s, MINUTE + MINUTE / 2 - (mesh_ms)(wall(s) % MINUTE));
}

/* Kills all nodes at once and restarts them from their disks. */
static void restart(sim *s)
{
    static const char *const nodes[] = { "edge1",  "edge2",  "router1", "router2", "store1",
                                         "store2", "store3", "store4",  "store5",  "store6" };
    size_t n = 4 + sim_stores(s);
    for (size_t i = 0; i < n; i++) {
        sim_kill(s, nodes[i]);
    }
    for (size_t i = 0; i < n; i++) {
        sim_start(s, nodes[i]);
    }
    WITHIN(s, 10000, sim_leader(s, 0) != NULL);
}

/* ---- mass disconnect ---- */

#define MANY test_sized(5000, 50000)
/* The most last-seen rows that can be written in one second. Routers write 1,000 rows per second in batches of 100, and
 * eleven batches can start within one second. */
#define MOST_PER_S 1100

static void connect_all(sim *s)
{
    for (unsigned i = 0; i < MANY; i++) {
        char name[16];
        snprintf(name, sizeof name, "p%05u", i);
        sim_hello(sim_client_new(s, name, "phone"), "edge1");
        if (i % 100 == 99) {
            sim_run(s, 20);
        }
    }
    sim_run(s, 1000);
}

static void kill_their_edge(sim *s)
{
    for (sim_client *c = sim_clients(s); c != NULL; c = c->next) {
        assert_true(sim_live(c));
        c->stay_away = true;
    }
    sim_kill(s, "edge1");
}

/* Returns the number of last-seen rows written in the next second. A message sent meanwhile must have normal
 * latency. */
static unsigned written_in_a_second(sim *s, sim_client *ann)
{
    mesh_ms end = sim_now(s) + 1000;
    unsigned long long before = scenario_store_metric(s, "store1", "parley_store_last_seen_total");
    scenario_acked(s, sim_send(ann, "bob", "still there?"), 100);
    sim_run(s, end - sim_now(s));
    return (unsigned)(scenario_store_metric(s, "store1", "parley_store_last_seen_total") - before);
}

TEST(last_seen_writes_are_paced_after_a_mass_disconnect)
{
    sim *s = sim_new((sim_conf){ .edges = 2, .routers = 2, .seed = 801, .no_readers = true });
    connect_all(s);
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge2"), *bob = scenario_connect(s, "bob", "phone", "edge2");
    sim_client *last = sim_clients(s);
    char last_name[16];
    snprintf(last_name, sizeof last_name, "p%05u", MANY - 1);
    while (strcmp(last->user, last_name) != 0) {
        last = last->next;
    }
    scenario_acked(s, sim_send(last, "bob", "bye"), 1000);
    sim_watch(bob, last->user);
    next_minute(s);
    uint64_t left = wall(s) - wall(s) % MINUTE;
    kill_their_edge(s);
    WITHIN(s, OFFLINE_MS, sim_shows(bob, last->user)->state == OFFLINE);
    unsigned written = (unsigned)scenario_store_metric(s, "store1", "parley_store_last_seen_total");
    while (written < MANY) {
        unsigned n = written_in_a_second(s, ann);
        assert_in_range(n, 1, MOST_PER_S);
        written += n;
    }
    assert_int_equal(written, MANY);
    restart(s);
    sim_client *laptop = scenario_connect(s, "bob", "laptop", "edge2");
    sim_watch(laptop, last->user);
    WITHIN(s, OFFLINE_MS, sim_shows(laptop, last->user)->state == OFFLINE);
    assert_int_equal(sim_shows(laptop, last->user)->last_seen_ms, left);
    assert_string_equal(sim_violations(s), "");
    sim_destroy(&s);
}

/* ---- full restart ---- */

TEST(presence_settings_survive_a_full_restart)
{
    sim *s = sim_new((sim_conf){ .edges = 2, .routers = 2, .shards = 2, .replicas = 3, .seed = 802 });
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1"), *bob = scenario_connect(s, "bob", "phone", "edge2");
    sim_client *cat = scenario_connect(s, "cat", "phone", "edge2"), *dan = scenario_connect(s, "dan", "phone", "edge1");
    sim_op *last = sim_contact(ann, "bob", true);
    sim_contact(ann, "dan", true);
    sim_send(ann, "cat", "hi");
    sim_audience(ann, CLIENT__CIRCLE__CIRCLE_KNOWN, CLIENT__CIRCLE__CIRCLE_CONTACTS, NULL);
    sim_block(ann, "dan", true);
    last = sim_status(ann, CLIENT__STATUS_SHOW__STATUS_SHOW_BUSY, "at lunch", 0);
    WITHIN(s, 2000, last->state == OP_DONE);
    sim_run(s, 2000);
    restart(s);
    sim_client *const others[] = { bob, cat, dan };
    for (int i = 0; i < 3; i++) {
        sim_watch(others[i], "ann");
    }
    WITHIN(s, 30000, sim_shows(bob, "ann")->state == BUSY && sim_shows(cat, "ann")->state == BUSY);
    assert_string_equal(sim_shows(bob, "ann")->text, "at lunch");
    sim_client *laptop = scenario_connect(s, "ann", "laptop", "edge2");
    WITHIN(s, 5000, sim_same_state(ann, laptop));
    sim_bye(laptop);
    next_minute(s);
    uint64_t left = wall(s) - wall(s) % MINUTE;
    sim_bye(ann);
    WITHIN(s, OFFLINE_MS, sim_shows(bob, "ann")->state == OFFLINE && sim_shows(cat, "ann")->state == OFFLINE);
    assert_int_equal(sim_shows(bob, "ann")->last_seen_ms, left);
    assert_int_equal(sim_shows(cat, "ann")->last_seen_ms, 0);
    assert_int_equal(sim_shows(dan, "ann")->times, 1); /* the blocked user only ever sees offline */
    assert_string_equal(sim_violations(s), "");
    sim_destroy(&s);
}
