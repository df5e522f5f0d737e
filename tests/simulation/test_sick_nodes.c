/* Nodes that keep running with a hung or slow disk or link, and routers whose connections close. */
#include "scenario.h"

#include "store/core/core_state.h"

#define SICK_MS 25000
#define PAUSE_MAX_MS 5000

typedef struct cluster {
    sim *s;
    sim_client *ann;
} cluster;

static bool leads(sim *s, const char *store)
{
    return sim_leader(s, 0) != NULL && strcmp(sim_leader(s, 0), store) == 0;
}

static unsigned long long term_at(sim *s, const char *store)
{
    return scenario_store_metric(s, store, "parley_store_term");
}

/* store1 leads. */
static cluster start(unsigned replicas, unsigned balance_s, uint64_t seed)
{
    sim *s = sim_new(
        (sim_conf){ .edges = 1, .routers = 2, .replicas = replicas, .balance_leaders_s = balance_s, .seed = seed });
    WITHIN(s, 5000, sim_fully_replicated(s, 0) && leads(s, "store1"));
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    scenario_acked(s, sim_send(ann, "bob", "before"), 1000);
    sim_run(s, 2000);
    return (cluster){ s, ann };
}

static void keep_sending(cluster c, mesh_ms ms, mesh_ms limit)
{
    for (mesh_ms end = sim_now(c.s) + ms; sim_now(c.s) < end; sim_run(c.s, 200)) {
        scenario_acked(c.s, sim_send(c.ann, "bob", "hello"), limit);
    }
}

static void delay(sim *s, const char *store, store_kv_io io, mesh_ms ms)
{
    if (io == STORE_KV_IO_READ) {
        sim_disk_speed_at(s, store, (sim_disk_speed){ .read_us = 1000 });
        sim_disk_evict_at(s, store);
    }
    sim_disk_delay_at(s, store, io, ms, SICK_MS);
}

/* Writes rows that are local to the replica, which is quicker than 64 MiB of messages. */
static void fill_write_queue(sim *s, const char *store)
{
    static const uint8_t filler[1 << 20];
    const mesh_slice key = { (const uint8_t *)"\0~", 2 };
    store_kv *kv = sim_store_at(s, store)->kv;
    store_kv_batch *batch = store_kv_batch_new();
    while (!store_kv_full(kv)) {
        store_kv_batch_put(batch, key, (mesh_slice){ filler, sizeof filler });
        store_kv_batch_delete(batch, key);
        (void)store_kv_write(kv, batch, false);
    }
    store_kv_batch_destroy(&batch);
}

/* ---- overload ---- */

TEST(slow_entries_cause_no_election_and_failover_is_quick_again_afterwards)
{
    cluster c = start(3, 0, 18);
    const unsigned long long term = term_at(c.s, "store2");
    for (int64_t work_us = 500; work_us <= 32000; work_us *= 2) {
        sim_disk_speed_at(c.s, NULL, (sim_disk_speed){ .work_us = work_us });
        keep_sending(c, 4000, 2 * PAUSE_MAX_MS);
    }
    assert_int_equal(term_at(c.s, "store2"), term);

    sim_disk_speed_at(c.s, NULL, (sim_disk_speed){ 0 });
    sim_run(c.s, STORE_APPLY_MEMORY_MS + 2000);
    sim_kill(c.s, "store1");
    WITHIN(c.s, 4 * STORE_ELECTION_MS, sim_leader(c.s, 0) != NULL);
    scenario_end(&c.s);
}

/* ---- disks ---- */

TEST(a_leader_hands_over_if_its_log_a_flush_or_its_reads_hang)
{
    for (store_kv_io io = 0; io < STORE_KV_IOS; io++) {
        cluster c = start(3, 0, 1 + io);
        const unsigned long long term = term_at(c.s, "store2");
        delay(c.s, "store1", io, SICK_MS);
        keep_sending(c, io == STORE_KV_IO_FLUSH ? 12000 : 3000, io == STORE_KV_IO_READ ? PAUSE_MAX_MS : 200);
        assert_false(leads(c.s, "store1"));
        keep_sending(c, 5000, 200);
        assert_int_equal(term_at(c.s, "store2"), term + 1);
        scenario_end(&c.s);
    }
}

TEST(a_leader_whose_flush_hangs_hands_over_sooner_once_it_rejects_writes)
{
    cluster c = start(3, 0, 4);
    delay(c.s, "store1", STORE_KV_IO_FLUSH, SICK_MS);
    fill_write_queue(c.s, "store1");
    keep_sending(c, 1, PAUSE_MAX_MS);
    assert_false(leads(c.s, "store1"));
    sim_run(c.s, SICK_MS);
    scenario_end(&c.s);
}

TEST(a_follower_whose_flush_hangs_stops_applying_but_still_counts_for_the_majority)
{
    cluster c = start(3, 0, 5);
    delay(c.s, "store2", STORE_KV_IO_FLUSH, SICK_MS);
    fill_write_queue(c.s, "store2");
    sim_kill(c.s, "store3");
    const uint64_t applied = sim_store_at(c.s, "store2")->fsm->applied;
    keep_sending(c, 3000, 200);
    assert_int_equal(sim_store_at(c.s, "store2")->fsm->applied, applied);
    WITHIN(c.s, SICK_MS, sim_store_at(c.s, "store2")->fsm->applied == sim_store_at(c.s, "store1")->fsm->applied);
    scenario_end(&c.s);
}

TEST(a_leader_whose_flush_hangs_stays_while_its_vote_is_needed)
{
    cluster c = start(3, 0, 16);
    sim_kill(c.s, "store3");
    delay(c.s, "store1", STORE_KV_IO_FLUSH, SICK_MS);
    keep_sending(c, 15000, 200);
    sim_start(c.s, "store3");
    keep_sending(c, 5000, PAUSE_MAX_MS);
    assert_false(leads(c.s, "store1"));
    scenario_end(&c.s);
}

TEST(a_leader_whose_log_hangs_hands_over_to_slow_followers_under_load)
{
    cluster c = start(3, 0, 17);
    delay(c.s, NULL, STORE_KV_IO_LOG, 700);
    delay(c.s, "store1", STORE_KV_IO_LOG, SICK_MS);
    for (int i = 0; i < 60; i++) {
        sim_send(c.ann, "bob", "hello");
        sim_run(c.s, 100);
    }
    assert_false(leads(c.s, "store1"));
    sim_run(c.s, SICK_MS);
    scenario_end(&c.s);
}

TEST(a_leader_whose_reads_stay_slow_hands_over)
{
    cluster c = start(3, 0, 18);
    delay(c.s, "store1", STORE_KV_IO_READ, 500);
    for (int i = 0; i < 10 && leads(c.s, "store1"); i++) {
        sim_disk_evict_at(c.s, "store1");
        keep_sending(c, 1, PAUSE_MAX_MS);
    }
    assert_true(sim_store(c.s)->handover.slow_reads_until > 0);
    assert_false(leads(c.s, "store1"));
    scenario_end(&c.s);
}

TEST(a_leader_stays_if_all_disks_hang)
{
    for (store_kv_io io = STORE_KV_IO_LOG; io <= STORE_KV_IO_FLUSH; io++) {
        cluster c = start(3, 0, 6);
        const unsigned long long term = term_at(c.s, "store1");
        delay(c.s, NULL, io, SICK_MS);
        sim_send(c.ann, "bob", "hello");
        sim_run(c.s, SICK_MS + 2000);
        assert_int_equal(term_at(c.s, "store1"), term);
        scenario_end(&c.s);
    }
}

TEST(a_leader_with_slow_syncs_stays_and_delays_no_send)
{
    cluster c = start(3, 0, 7);
    delay(c.s, "store1", STORE_KV_IO_LOG, 300);
    keep_sending(c, 15000, 100);
    assert_true(leads(c.s, "store1"));
    scenario_end(&c.s);
}

TEST(a_follower_and_a_single_store_report_how_long_they_have_waited)
{
    for (unsigned replicas = 1; replicas <= 3; replicas += 2) {
        cluster c = start(replicas, 0, 8);
        const char *store = replicas == 1 ? "store1" : "store2";
        delay(c.s, store, STORE_KV_IO_LOG, SICK_MS);
        sim_send(c.ann, "bob", "hello");
        sim_run(c.s, 6900);
        assert_int_equal(scenario_store_metric(c.s, store, "parley_store_disk_wait_seconds"), 6);
        sim_run(c.s, SICK_MS);
        assert_int_equal(scenario_store_metric(c.s, store, "parley_store_disk_wait_seconds"), 0);
        scenario_end(&c.s);
    }
}

TEST(a_store_with_a_stalled_disk_is_not_chosen_as_the_successor)
{
    cluster c = start(3, 0, 9);
    delay(c.s, "store2", STORE_KV_IO_FLUSH, SICK_MS);
    keep_sending(c, 4000, 200);
    sim_run(c.s, 1000);
    store_core_leave(sim_store_at(c.s, "store1"));
    WITHIN(c.s, 200, leads(c.s, "store3"));
    sim_kill(c.s, "store1");
    scenario_end(&c.s);
}

/* ---- elections ---- */

TEST(an_election_ends_on_slow_disks_and_the_next_one_is_quick_again)
{
    for (uint64_t seed = 1; seed <= 4; seed++) {
        char leader[32];
        cluster c = start(3, 0, seed);
        const unsigned long long term = term_at(c.s, "store2");
        delay(c.s, NULL, STORE_KV_IO_LOG, seed % 2 ? 400 : 700);
        sim_kill(c.s, "store1");
        keep_sending(c, 1, SICK_MS - 1000);
        assert_in_range(term_at(c.s, "store2") - term, 2, 8);

        sim_run(c.s, SICK_MS);
        sim_start(c.s, "store1");
        keep_sending(c, 3000, 200);
        scenario_leader(c.s, 0, leader);
        assert_int_equal(scenario_store_metric(c.s, leader, "parley_store_failed_elections"), 0);
        sim_kill(c.s, leader);
        WITHIN(c.s, 1300, sim_leader(c.s, 0) != NULL);
        scenario_end(&c.s);
    }
}

TEST(balancing_avoids_a_slow_disk_whether_or_not_the_shard_is_idle)
{
    cluster c = start(3, 2, 10);
    sim_kill(c.s, "store1");
    keep_sending(c, 2000, PAUSE_MAX_MS);
    sim_run(c.s, 3000);
    sim_start(c.s, "store1");
    sim_run(c.s, 500);
    const unsigned long long term = term_at(c.s, "store2");
    delay(c.s, "store1", STORE_KV_IO_LOG, 400);
    sim_run(c.s, 10000);
    keep_sending(c, 10000, 100);
    assert_int_equal(term_at(c.s, "store2"), term);
    WITHIN(c.s, 10000, leads(c.s, "store1"));
    scenario_end(&c.s);
}

TEST(a_transfer_succeeds_at_once_while_entries_are_on_their_way)
{
    cluster c = start(3, 0, 11);
    sim_link_delay(c.s, "store2", "store1", 10);
    sim_link_delay(c.s, "store1", "store2", 10);
    delay(c.s, "store2", STORE_KV_IO_LOG, 40);
    sim_kill(c.s, "store3");
    sim_run(c.s, 3000);
    sim_send(c.ann, "bob", "first");
    sim_run(c.s, 50);
    sim_send(c.ann, "cyd", "second");
    WITHIN(c.s, 10, store_consensus_uncommitted(sim_store(c.s)->cons) == 2);
    store_core_leave(sim_store(c.s));
    WITHIN(c.s, 250, leads(c.s, "store2"));
    sim_kill(c.s, "store1");
    scenario_end(&c.s);
}

/* ---- links ---- */

TEST(a_leader_that_no_router_reaches_hands_over)
{
    cluster c = start(3, 0, 12);
    sim_cut_one(c.s, "router1", "store1");
    sim_cut_one(c.s, "router2", "store1");
    keep_sending(c, 1, 9000);
    assert_false(leads(c.s, "store1"));
    scenario_end(&c.s);
}

TEST(a_router_that_crashes_loses_its_slots_in_a_tenth_of_a_lease)
{
    cluster c = start(3, 0, 13);
    sim_kill(c.s, "router1");
    sim_link_close(c.s, "router1", "store1");
    WITHIN(c.s, 300, !sim_ring_has(c.s, "edge1", "router1"));
    keep_sending(c, 1, 200);
    scenario_end(&c.s);
}

TEST(a_router_that_reconnects_keeps_its_slots_even_if_its_renewal_is_late)
{
    cluster c = start(3, 0, 14);
    const uint64_t epoch = sim_epoch(c.s, "edge1");
    sim_link_delay(c.s, "router1", "store1", 400);
    for (int i = 0; i < 5; i++) {
        sim_link_close(c.s, "router1", "store1");
        sim_run(c.s, 3000);
    }
    assert_int_equal(sim_epoch(c.s, "edge1"), epoch);
    scenario_end(&c.s);
}

/* Closes the links of the routers in `mask` to the leader of shard 0, and keeps them from reconnecting for 400 ms. */
static void reset_links(sim *s, unsigned mask, unsigned first)
{
    for (unsigned i = first; i < first + 4; i++) {
        char router[16];
        snprintf(router, sizeof router, "router%u", i % 4 + 1);
        if ((mask >> i % 4 & 1) != 0) {
            sim_cut(s, router, "store1");
            sim_link_close(s, router, "store1");
            sim_run(s, 5);
        }
    }
    sim_run(s, 400);
    sim_heal_all(s);
    sim_run(s, 3000);
}

TEST(short_resets_change_the_ring_only_the_first_time)
{
    static const unsigned masks[] = { 0x1, 0x7, 0xf };
    for (size_t m = 0; m < sizeof masks / sizeof *masks; m++) {
        sim *s = scenario_new(1, 4, 16);
        sim_run(s, 2000);
        const uint64_t before = sim_epoch(s, "edge1");
        reset_links(s, masks[m], 0);
        const uint64_t epoch = sim_epoch(s, "edge1");
        assert_true(epoch > before);
        for (unsigned i = 1; i < 5; i++) {
            reset_links(s, masks[m], i); /* another router is the last to lose its link */
        }
        assert_int_equal(sim_epoch(s, "edge1"), epoch);
        assert_int_equal(scenario_store_metric(s, "store1", "parley_store_ring_routers"), 4);
        scenario_end(&s);
    }
}

TEST(a_reset_does_not_count_as_flapping)
{
    sim *s = scenario_new(1, 4, 17);
    sim_run(s, 2000);
    reset_links(s, 0x1, 0);
    sim_pause(s, "router1", 4000); /* its lease expires for the first time */
    sim_run(s, 3900);
    assert_false(sim_ring_has(s, "edge1", "router1"));
    WITHIN(s, 4000, sim_ring_has(s, "edge1", "router1"));
    scenario_end(&s);
}

TEST(a_crash_is_noticed_quickly_again_a_minute_after_a_reset)
{
    sim *s = scenario_new(1, 4, 18);
    sim_run(s, 2000);
    reset_links(s, 0x1, 0);
    sim_run(s, STORE_LEASES_SPARED_MS);
    for (int i = 0; i < 2; i++) { /* a restart is no reset */
        sim_kill(s, "router1");
        sim_link_close(s, "router1", "store1");
        WITHIN(s, 300, !sim_ring_has(s, "edge1", "router1"));
        sim_start(s, "router1");
        WITHIN(s, 5000, sim_ring_has(s, "edge1", "router1"));
    }
    scenario_end(&s);
}

TEST(the_last_router_keeps_its_whole_lease)
{
    sim *s = scenario_new(1, 1, 15);
    const uint64_t epoch = sim_epoch(s, "edge1");
    sim_cut(s, "router1", "store1");
    sim_link_close(s, "router1", "store1");
    sim_run(s, 1500);
    assert_int_equal(scenario_store_metric(s, "store1", "parley_store_ring_epoch"), epoch);
    scenario_end(&s);
}
