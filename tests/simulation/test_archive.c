/* Continuous archiving against real stores. Every test ends by checking that base plus log equals the leader's rows. */
#include "scenario.h"

#include "mesh/base/num.h"
#include "store/core/core_state.h"
#include "tests/simulator/impl.h"

#define BIG 12000
#define FORGET_S 12

typedef struct world {
    sim *s;
    sim_client *ann;
} world;

static void await_archive(sim *s)
{
    for (uint32_t shard = 0; shard < s->conf.shards; shard++) {
        WITHIN(s, 30000, sim_archive_is_current(s, shard));
    }
}

/* Without a hold, the stores keep only 16 KiB of their log. */
static world world_new(sim_conf conf)
{
    conf.edges = conf.routers = 1;
    conf.log_trail_kib = 16;
    conf.archives = true;
    world w = { .s = sim_new(conf) };
    w.ann = scenario_connect(w.s, "ann", "phone", "edge1");
    (void)scenario_connect(w.s, "bob", "phone", "edge1");
    await_archive(w.s);
    return w;
}

static void write_texts(const world *w, unsigned n)
{
    static char text[BIG + 1];
    memset(text, 'x', BIG);
    for (unsigned i = 0; i < n; i++) {
        scenario_acked(w->s, sim_send(w->ann, "bob", text), 10000);
        sim_run(w->s, 100);
    }
}

static sim_archive_counts world_end(world *w)
{
    sim_settle(w->s);
    sim_check_archive(w->s);
    const sim_archive_counts counts = sim_archive_counted(w->s);
    assert_string_equal(sim_violations(w->s), "");
    assert_true(counts.compared > 0);
    scenario_end(&w->s);
    return counts;
}

TEST(hold_keeps_the_log_across_an_outage_of_the_archive_and_a_failover)
{
    char leader[32];
    world w = world_new((sim_conf){ .replicas = 3, .seed = 7401 });
    sim_archive_set_faults(w.s, (sim_archive_faults){ .is_away = true });
    write_texts(&w, 30);
    scenario_leader(w.s, 0, leader);
    sim_kill(w.s, leader);
    write_texts(&w, 10);
    sim_run(w.s, 40000);
    sim_archive_set_faults(w.s, (sim_archive_faults){ 0 });
    await_archive(w.s);
    assert_int_equal(world_end(&w).gaps, 0);
}

TEST(hold_outlasts_a_restart_of_the_archiver_during_an_outage)
{
    world w = world_new((sim_conf){ .seed = 7402 });
    sim_archive_set_faults(w.s, (sim_archive_faults){ .is_away = true });
    sim_kill(w.s, SIM_ARCHIVER);
    sim_start(w.s, SIM_ARCHIVER);
    write_texts(&w, 40);
    assert_int_equal(world_end(&w).gaps, 0);
}

static void expect_gap_and_new_base(world *w)
{
    const unsigned bases = sim_archive_counted(w->s).bases;
    assert_int_equal(scenario_store_metric(w->s, "store1", "parley_store_log_held_bytes"), 0);
    const sim_archive_counts counts = world_end(w);
    assert_int_equal(counts.gaps, 1);
    assert_true(counts.bases > bases);
}

TEST(hold_is_dropped_beyond_log_hold_mib)
{
    world w = world_new((sim_conf){ .seed = 7403, .log_hold_mib = 1 });
    sim_archive_set_faults(w.s, (sim_archive_faults){ .is_away = true });
    write_texts(&w, 20);
    assert_true(scenario_store_metric(w.s, "store1", "parley_store_log_held_bytes") >= 19 * BIG);
    write_texts(&w, 90);
    expect_gap_and_new_base(&w);
}

TEST(hold_is_dropped_on_a_low_disk)
{
    world w = world_new((sim_conf){ .seed = 7404 });
    sim_archive_set_faults(w.s, (sim_archive_faults){ .is_away = true });
    write_texts(&w, 40);
    sim_space(w.s, false);
    sim_run(w.s, 5000);
    expect_gap_and_new_base(&w);
}

TEST(stalled_base_does_not_delay_the_purge_beyond_forget_s)
{
    world w = world_new((sim_conf){ .seed = 7405, .forget_s = FORGET_S });
    sim_disk *disk = sim_node_find(w.s, "store1")->disk;
    write_texts(&w, 60); /* the base has three chunks */
    const Client__Sent *sent = scenario_acked(w.s, sim_send(w.ann, "bob", "a secret"), 1000);
    sim_run(w.s, 5000);
    sim_archive_set_faults(w.s, (sim_archive_faults){ .stalls_bases = true });
    sim_run(w.s, 70000); /* the next base is due, and stalls */
    assert_int_equal(sim_disk_views(disk), 1);
    scenario_acked(w.s, sim_change_message(w.ann, SIM_DELETE, sent->chat, sent->seq, ""), 1000);
    sim_disk_require_purge(disk);
    sim_check_logs(w.s, FORGET_S * 1000);
    assert_false(store_kv_purge_pending(sim_node_find(w.s, "store1")->kv));
    assert_int_equal(world_end(&w).gaps, 0);
}

/* Fails if deleted text outlasts store.forget_s. Returns the longest time for which a snapshot was open. */
static mesh_ms run_purges(const world *w, unsigned periods)
{
    const sim_node *store = sim_node_find(w->s, "store1");
    mesh_ms open_ms = 0, longest_ms = 0;
    for (mesh_ms ms = 0; ms < periods * store->store->forget_ms; ms += 100) {
        sim_run(w->s, 100);
        assert_true(scenario_store_metric(w->s, "store1", "parley_store_forget_lag_ms") <=
                    (unsigned long long)store->store->forget_ms);
        open_ms = sim_disk_views(store->disk) > 0 ? open_ms + 100 : 0;
        longest_ms = mesh_later(longest_ms, open_ms);
    }
    assert_in_range(mesh_job_round_ms(&store->store->purge.rounds), 1, store->store->forget_ms);
    return longest_ms;
}

TEST(large_store_pauses_between_purges_for_long_enough_to_serve_a_base)
{
    world w = world_new((sim_conf){ .seed = 7408, .forget_s = 120 });
    const sim_node *store = sim_node_find(w.s, "store1");
    write_texts(&w, 60);
    sim_disk_purge_for_ever(store->disk);
    (void)run_purges(&w, 6);
    assert_in_range(sim_disk_purges(store->disk), 6, 12);

    sim_archive_set_faults(w.s, (sim_archive_faults){ .stalls_bases = true });
    assert_true(run_purges(&w, 4) > 40000);
    assert_true(store_transfer_base_ms(store->store->transfer, sim_time(w.s).mono) > 40000);
    sim_archive_set_faults(w.s, (sim_archive_faults){ 0 });
    WITHIN(w.s, 120000, store_transfer_base_ms(store->store->transfer, sim_time(w.s).mono) == 0);
    assert_int_equal(world_end(&w).gaps, 0);
}

/* A purge of all tables takes a third of the period, which is the documented limit. */
TEST(base_does_not_delay_a_long_purge_that_follows_a_short_one)
{
    world w = world_new((sim_conf){ .seed = 7409, .forget_s = 120 });
    sim_disk *disk = sim_node_find(w.s, "store1")->disk;
    write_texts(&w, 60);
    sim_archive_set_faults(w.s, (sim_archive_faults){ .stalls_bases = true });
    sim_disk_purge_for_ever(disk);
    for (int i = 0; i < 3; i++) {
        sim_disk_set_purge_ms(disk, 0, 40000);
        const unsigned purges = sim_disk_purges(disk);
        WITHIN(w.s, 120000, sim_disk_purges(disk) > purges);
        sim_disk_set_purge_ms(disk, 40000, 40000);
        (void)run_purges(&w, 2);
    }
    assert_int_equal(sim_disk_paused_polls(disk), 0);
    sim_archive_set_faults(w.s, (sim_archive_faults){ 0 });
    sim_disk_set_purge_ms(disk, 0, 0);
    sim_run(w.s, 120000);
    (void)world_end(&w);
}

TEST(restored_cluster_is_foreign_until_it_is_adopted)
{
    world w = world_new((sim_conf){ .shards = 2, .replicas = 3, .seed = 7406 });
    write_texts(&w, 2);
    assert_true(sim_backup_make(w.s));
    write_texts(&w, 2);
    assert_true(sim_restore(w.s));
    WITHIN(w.s, 20000, sim_live(w.ann));
    write_texts(&w, 2);
    assert_int_equal(world_end(&w).adoptions, 2);
}

TEST(store_that_missed_a_restore_serves_no_base)
{
    static const char *const others[] = { "store1", "store3", "router1" };
    world w = world_new((sim_conf){ .replicas = 3, .has_operator = true, .seed = 7408 });
    assert_true(sim_backup_make(w.s));
    write_texts(&w, 20); /* so that the old history has the longer log */
    sim_away(w.s, "store2", true);
    assert_true(sim_restore(w.s));
    for (size_t i = 0; i < sizeof others / sizeof *others; i++) {
        sim_cut(w.s, "store2", others[i]);
    }
    sim_away(w.s, "store2", false);
    WITHIN(w.s, 20000, sim_live(w.ann));
    write_texts(&w, 2);
    sim_run(w.s, 70000); /* the next base is due */
    write_texts(&w, 30); /* a base counts only once the log has reached its index */
    sim_heal_all(w.s);
    WITHIN(w.s, 5000, sim_is_outdated(w.s, "store2"));
    sim_rebuild(w.s, "store2");
    assert_int_equal(world_end(&w).adoptions, 1);
}

TEST(replay_notes_slot_moves)
{
    uint64_t maps[2];
    for (unsigned moves = 0; moves < 2; moves++) {
        world w = world_new((sim_conf){ .shards = 2, .seed = 7407 });
        const uint32_t to = 1 - sim_shard(w.s, "default/ann");
        write_texts(&w, 2);
        if (moves > 0) {
            assert_true(sim_move_slot(w.s, sim_slot(w.s, "default/ann"), to));
            WITHIN(w.s, 10000, sim_shard(w.s, "default/ann") == to && !sim_moving(w.s));
        }
        const sim_archive_counts counts = world_end(&w);
        assert_int_equal(counts.slot_moves > 0, moves > 0);
        assert_int_not_equal(maps[moves] = counts.map, 0);
    }
    assert_int_not_equal(maps[0], maps[1]);
}
