/* Throttled volumes: which replica leads, and how often that changes (store/replica/fitness.h). */
#include "scenario.h"

#include "store/core/core_state.h"
#include "store/replica/fitness.h"

#define PAUSE_MAX_MS 5000
#define STEP_MS 50
#define SENDERS 4
#define THROTTLED_IOPS 40 /* each of the SIM_DISK_THREADS then waits less than STORE_DISK_SLOW_READ_US per read */

typedef struct cluster {
    sim *s;
    sim_client *senders[SENDERS];
    unsigned turn;
} cluster;

static bool leads(sim *s, const char *store)
{
    return sim_leader(s, 0) != NULL && strcmp(sim_leader(s, 0), store) == 0;
}

static unsigned long long term(sim *s)
{
    return scenario_store_metric(s, "store2", "parley_store_term");
}

static store_fitness fitness(sim *s, const char *judge, const char *store)
{
    const store_core *core = sim_store_at(s, judge);
    return store_fitness_of(core->group, core->cons, mesh_conf_find(core->conf, store));
}

static void set_iops(sim *s, const char *store, unsigned iops)
{
    sim_disk_speed_at(s, store, (sim_disk_speed){ .read_us = 100, .iops = iops });
}

/* store1 leads, and is the preferred leader if balance_s is set. */
static cluster start(unsigned balance_s, uint64_t seed)
{
    cluster c = { .s = sim_new((sim_conf){ .edges = 1,
                                           .routers = 1,
                                           .replicas = 3,
                                           .balance_leaders_s = balance_s,
                                           .retries_busy = true,
                                           .has_operator = true,
                                           .seed = seed }) };
    WITHIN(c.s, 5000, sim_fully_replicated(c.s, 0) && leads(c.s, "store1"));
    for (size_t i = 0; i < SENDERS; i++) {
        char user[16];
        snprintf(user, sizeof user, "user%zu", i);
        c.senders[i] = scenario_connect(c.s, user, "phone", "edge1");
        scenario_acked(c.s, sim_send(c.senders[i], "bob", "before"), 1000);
    }
    set_iops(c.s, NULL, 0);
    return c;
}

/* Sends a message every STEP_MS, for which every replica must read its disk. Returns the first of them. */
static const sim_op *send_uncached(cluster *c, mesh_ms ms)
{
    const sim_op *first = NULL;
    for (mesh_ms end = sim_now(c->s) + ms; sim_now(c->s) < end; sim_run(c->s, STEP_MS)) {
        sim_disk_evict_at(c->s, NULL);
        const sim_op *op = sim_send(c->senders[c->turn++ % SENDERS], "bob", "hello");
        first = first != NULL ? first : op;
    }
    return first;
}

/* Waits for `first` and all later requests, and returns the longest wait of any. */
static mesh_ms longest_wait(sim *s, const sim_op *first)
{
    mesh_ms longest = 0;
    for (const sim_op *op = first; op != NULL; op = op->next_all) {
        WITHIN(s, 60000, op->state == OP_DONE);
        longest = op->answered - op->asked > longest ? op->answered - op->asked : longest;
    }
    return longest;
}

static void hand_over(sim *s, const char *to)
{
    assert_true(sim_transfer_leader(s, 0, to));
    WITHIN(s, 2000, leads(s, to) && !sim_operation_pending(s, 0));
}

static void finish(cluster *c)
{
    set_iops(c->s, NULL, 0);
    scenario_end(&c->s);
}

/* ---- slow reads ---- */

TEST(a_leader_on_a_throttled_volume_hands_over_and_returns_only_after_ten_minutes)
{
    cluster c = start(5, 1);
    const unsigned long long before = term(c.s);
    set_iops(c.s, "store1", THROTTLED_IOPS);
    assert_in_range(longest_wait(c.s, send_uncached(&c, 10000)), 1, PAUSE_MAX_MS);
    assert_false(leads(c.s, "store1"));

    sim_run(c.s, STORE_HANDOVER_SLOW_READS_MS - 20000);
    assert_int_equal(fitness(c.s, sim_leader(c.s, 0), "store1"), STORE_UNFIT_SLOW_READS);
    assert_int_equal(term(c.s), before + 1);
    WITHIN(c.s, 30000, leads(c.s, "store1"));
    finish(&c);
}

TEST(a_store_that_has_given_up_over_slow_reads_can_do_so_again_at_once)
{
    cluster c = start(0, 2);
    set_iops(c.s, "store1", THROTTLED_IOPS);
    for (int round = 0; round < 2; round++) {
        assert_in_range(longest_wait(c.s, send_uncached(&c, 6000)), 1, PAUSE_MAX_MS);
        assert_false(leads(c.s, "store1"));
        WITHIN(c.s, 60000, fitness(c.s, sim_leader(c.s, 0), "store1") == STORE_UNFIT_SLOW_READS);
        hand_over(c.s, "store1");
    }
    finish(&c);
}

TEST(a_store_that_has_given_up_over_slow_reads_still_succeeds_a_leader_without_space)
{
    cluster c = start(0, 3);
    set_iops(c.s, "store1", THROTTLED_IOPS);
    (void)longest_wait(c.s, send_uncached(&c, 6000));
    assert_false(leads(c.s, "store1"));
    store_core_set_space(sim_store_at(c.s, "store2"), false);
    store_core_set_space(sim_store_at(c.s, "store3"), false);
    WITHIN(c.s, 60000, leads(c.s, "store1"));
    store_core_set_space(sim_store_at(c.s, "store2"), true);
    store_core_set_space(sim_store_at(c.s, "store3"), true);
    finish(&c);
}

TEST(ten_minutes_of_reads_on_equally_throttled_volumes_cause_at_most_three_handovers)
{
    cluster c = start(5, 4);
    const char *chats[SENDERS];
    for (size_t i = 0; i < SENDERS; i++) {
        chats[i] = scenario_acked(c.s, sim_send(c.senders[i], "bob", "to be read"), 1000)->chat;
    }
    const unsigned long long before = term(c.s);
    set_iops(c.s, NULL, THROTTLED_IOPS);
    const sim_op *pages[8 * SENDERS] = { NULL };
    for (mesh_ms end = sim_now(c.s) + 600000; sim_now(c.s) < end; sim_run(c.s, STEP_MS)) {
        sim_disk_evict_at(c.s, NULL);
        for (size_t i = 0; i < sizeof pages / sizeof *pages; i++) {
            if (pages[i] == NULL || pages[i]->state != OP_WAITING) {
                pages[i] = sim_history(c.senders[i % SENDERS], chats[i % SENDERS], 0, 0, false, 10);
            }
        }
    }
    assert_in_range(term(c.s) - before, 1, 3);
    finish(&c);
}

TEST(a_burst_of_reads_causes_no_handover)
{
    cluster c = start(0, 5);
    const unsigned long long before = term(c.s);
    set_iops(c.s, "store1", THROTTLED_IOPS);
    for (int round = 0; round < 5; round++) {
        assert_true(longest_wait(c.s, send_uncached(&c, 400)) > STORE_DISK_SLOW_READ_US / 1000);
        sim_run(c.s, 3000);
    }
    assert_int_equal(term(c.s), before);
    finish(&c);
}

/* ---- lagging replicas ---- */

TEST(balancing_waits_until_the_preferred_leader_has_applied_its_log)
{
    cluster c = start(5, 6);
    hand_over(c.s, "store2");
    set_iops(c.s, "store1", THROTTLED_IOPS);
    assert_in_range(longest_wait(c.s, send_uncached(&c, 20000)), 0, 200);
    assert_true(leads(c.s, "store2"));
    assert_int_equal(fitness(c.s, "store2", "store1"), STORE_UNFIT_LAGGING);
    assert_int_equal(fitness(c.s, "store1", "store1"), STORE_UNFIT_LAGGING);
    assert_in_range(scenario_store_metric(c.s, "store1", "parley_store_apply_lag_seconds"), 3, 20);

    set_iops(c.s, "store1", 0);
    WITHIN(c.s, 10000, leads(c.s, "store1"));
    finish(&c);
}

TEST(a_leader_that_stops_avoids_a_lagging_successor)
{
    static const char *const followers[] = { "store2", "store3" };
    for (size_t i = 0; i < 2; i++) {
        cluster c = start(0, 7);
        const unsigned long long before = term(c.s);
        set_iops(c.s, followers[i], THROTTLED_IOPS);
        (void)send_uncached(&c, 10000);
        assert_true(sim_transfer_leader(c.s, 0, ""));
        WITHIN(c.s, 1000, leads(c.s, followers[!i]));
        assert_int_equal(term(c.s), before + 1);
        finish(&c);
    }
}

TEST(an_elected_leader_that_cannot_catch_up_hands_over)
{
    cluster c = start(0, 8);
    set_iops(c.s, "store2", THROTTLED_IOPS);
    (void)send_uncached(&c, 20000);
    sim_cut_one(c.s, "store1", "store3"); /* store2 gets the longer log, and so must win the election */
    (void)send_uncached(&c, 2 * STEP_MS);
    const unsigned long long before = term(c.s);
    sim_kill(c.s, "store1");
    assert_in_range(longest_wait(c.s, send_uncached(&c, 3000)), 0, PAUSE_MAX_MS);
    assert_int_equal(term(c.s), before + 2);
    assert_true(leads(c.s, "store3"));
    finish(&c);
}

TEST(lagging_replicas_hold_up_a_rolling_restart_but_lead_if_no_other_can)
{
    cluster c = start(0, 9);
    set_iops(c.s, "store2", THROTTLED_IOPS);
    set_iops(c.s, "store3", THROTTLED_IOPS);
    (void)send_uncached(&c, 10000);
    assert_string_equal(store_core_blocks_rollout(sim_store_at(c.s, "store1")),
                        "needed for the majority, because the other replicas lag");
    assert_null(store_core_blocks_rollout(sim_store_at(c.s, "store2")));

    sim_kill(c.s, "store1");
    scenario_acked(c.s, sim_send(c.senders[0], "bob", "after"), 60000);
    finish(&c);
}

TEST(overload_by_sends_causes_no_election)
{
    cluster c = start(5, 10);
    const unsigned long long before = term(c.s);
    sim_disk_speed_at(c.s, NULL, (sim_disk_speed){ .work_us = 400 });
    const sim_op *sends[16 * SENDERS] = { NULL };
    mesh_ms longest = 0;
    for (mesh_ms end = sim_now(c.s) + 20000; sim_now(c.s) < end; sim_run(c.s, STEP_MS)) {
        for (size_t i = 0; i < sizeof sends / sizeof *sends; i++) {
            if (sends[i] == NULL || sends[i]->state != OP_WAITING) {
                sends[i] = sim_send(c.senders[i % SENDERS], "bob", "hello");
            }
            longest = sim_now(c.s) - sends[i]->asked > longest ? sim_now(c.s) - sends[i]->asked : longest;
        }
    }
    assert_true(longest > 2 * STORE_ELECTION_MS);
    assert_int_equal(term(c.s), before);
    finish(&c);
}
