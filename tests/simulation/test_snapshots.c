/* Snapshot transfer to a lagging replica while the shard accepts writes. One snapshot must be enough to catch up. */
#include "scenario.h"

#include <limits.h>

#include "store/core/core_state.h"
#include "store/kv/kv.h"
#include "store/replica/fetch.h"
#include "store/replica/log_retention.h"
#include "store/replica/tail.h"
#include "store/replica/transfer.h"

#define BIG 12000  /* size of a text written before the transfer */
#define BIGS 150   /* number of BIG texts: 1.8 MB in total, which takes about two seconds at 1 MiB/s */
#define SMALL 1500 /* size of a text written during the transfer */
/* Interval between writes during the transfer. At this rate, the writes fill the 16 KiB of retained Raft log several
 * times before the transfer ends. */
#define EVERY_MS 20

static void follower_of(sim *s, unsigned nth, char name[32])
{
    char leader[32];
    scenario_leader(s, 0, leader);
    for (unsigned i = 1; i <= sim_stores(s); i++) {
        snprintf(name, 32, "store%u", i);
        if (strcmp(name, leader) != 0 && nth-- == 0) {
            return;
        }
    }
    fail_msg("no such follower");
}

static const char *text_of(size_t size)
{
    static char text[BIG + 1];
    memset(text, 'x', size);
    text[size] = '\0';
    return text;
}

/* Creates stores that retain only a short log. One store is so far behind that it needs a snapshot. */
static sim *one_is_behind(sim_conf conf, char behind[32], sim_client **ann_p)
{
    uint64_t seed = conf.seed;
    conf.edges = 1;
    conf.routers = 1;
    conf.replicas = conf.replicas ? conf.replicas : 3;
    conf.log_trail_kib = 16;
    conf.copy_mib_s = 1;
    sim *s = sim_new(conf);
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    follower_of(s, seed % 2, behind);
    sim_kill(s, behind);
    for (int i = 0; i < BIGS; i++) {
        scenario_acked(s, sim_send(ann, "bob", text_of(BIG)), 5000);
    }
    *ann_p = ann;
    return s;
}

static bool has_caught_up(sim *s, const char *store)
{
    char leader[32];
    scenario_leader(s, 0, leader);
    return scenario_store_metric(s, store, "parley_store_applied_index") + 20 >
           scenario_store_metric(s, leader, "parley_store_applied_index");
}

/* Keeps writing until `at_least` ms have passed and the replica `behind` has caught up. Fails after `at_most` ms. */
static void keep_writing(sim *s, sim_client *ann, const char *behind, mesh_ms at_least, mesh_ms at_most)
{
    mesh_ms begun = sim_now(s);
    while (sim_now(s) - begun < at_least || !has_caught_up(s, behind)) {
        sim_send(ann, "bob", text_of(SMALL));
        sim_run(s, EVERY_MS);
        if (sim_now(s) - begun > at_most) {
            fail_msg("%s has not caught up after %u snapshots", behind, sim_switches_at(s, behind));
        }
    }
}

/* Keeps writing until the replica has received `bytes` of the snapshot. */
static void write_until_copied(sim *s, sim_client *ann, const char *behind, unsigned long long bytes)
{
    mesh_ms begun = sim_now(s);
    while (scenario_store_metric(s, behind, "parley_store_copy_bytes") < bytes) {
        sim_send(ann, "bob", text_of(SMALL));
        sim_run(s, EVERY_MS);
        assert_true(sim_now(s) - begun < 20000);
    }
}

/* Sums a metric over all stores except `but`. */
static unsigned long long sum(sim *s, const char *but, const char *name)
{
    unsigned long long all = 0;
    for (unsigned i = 1; i <= sim_stores(s); i++) {
        char store[32];
        snprintf(store, sizeof store, "store%u", i);
        all += strcmp(store, but) != 0 ? scenario_store_metric(s, store, name) : 0;
    }
    return all;
}

/* At first, the lagging replica can fetch a snapshot only from the leader, which loses its disk during the transfer.
 * The shard then has no quorum until the lagging replica gets a snapshot from the third replica. */
TEST(snapshot_can_come_from_a_replica_that_connects_later)
{
    char behind[32], leader[32], other[32];
    sim_client *ann;
    sim *s = one_is_behind((sim_conf){ .seed = 2100 }, behind, &ann);
    scenario_leader(s, 0, leader);
    for (unsigned i = 0; i < 2; i++) {
        char name[32];
        follower_of(s, i, name);
        if (strcmp(name, behind) != 0) {
            snprintf(other, sizeof other, "%s", name);
        }
    }
    sim_cut(s, other, behind);
    sim_start(s, behind);
    write_until_copied(s, ann, behind, 200000);
    sim_kill(s, leader);
    sim_disk_wipe_at(s, leader);
    sim_start(s, leader);
    sim_heal(s, other, behind);
    WITHIN(s, 30000, sim_leader(s, 0) && has_caught_up(s, behind));
    scenario_acked(s, sim_send(ann, "bob", "after all"), 10000);
    scenario_end(&s);
}

TEST(one_snapshot_is_enough_under_load)
{
    for (uint64_t seed = 2000; seed < 2002; seed++) {
        char behind[32];
        sim_client *ann;
        sim *s = one_is_behind((sim_conf){ .seed = seed }, behind, &ann);
        sim_start(s, behind);
        write_until_copied(s, ann, behind, 1000000);
        assert_true(scenario_store_metric(s, behind, "parley_store_copy_index") > 0);
        assert_int_equal(sum(s, behind, "parley_store_copy_sessions_total"), 1);
        assert_true(sum(s, behind, "parley_store_copy_given_bytes_total") >= 1000000);
        keep_writing(s, ann, behind, 6000, 20000);
        assert_int_equal(sim_switches_at(s, behind), 1);
        /* The snapshot's sender retains its Raft log for STORE_TRANSFER_GRACE_MS after the transfer. */
        sim_run(s, STORE_TRANSFER_GRACE_MS);
        assert_int_equal(sum(s, behind, "parley_store_log_held_bytes"), 0);
        assert_int_equal(sum(s, behind, "parley_store_log_holds_dropped_total"), 0);
        scenario_end(&s);
    }
}

/* Waits until the snapshot is installed and then drops the replica's Raft messages for `ms`. */
static void drop_raft_after_install(sim *s, sim_client *ann, const char *behind, mesh_ms ms)
{
    mesh_ms begun = sim_now(s);
    while (sim_switches_at(s, behind) == 0) {
        sim_send(ann, "bob", text_of(SMALL));
        sim_run(s, 2);
        assert_true(sim_now(s) - begun < 20000);
    }
    sim_lose(s, behind, NULL, MESH__MSG__BODY_RAFT, UINT_MAX);
    for (begun = sim_now(s); sim_now(s) - begun < ms;) {
        sim_send(ann, "bob", text_of(SMALL));
        sim_run(s, 5 * EVERY_MS);
    }
    assert_true(scenario_store_metric(s, behind, "parley_store_applied_index") > 0);
    assert_false(has_caught_up(s, behind));
    sim_lose_none(s);
}

TEST(log_is_retained_until_the_receiver_has_caught_up)
{
    for (uint64_t seed = 2070; seed < 2072; seed++) {
        char behind[32];
        sim_client *ann;
        sim *s = one_is_behind((sim_conf){ .seed = seed }, behind, &ann);
        sim_start(s, behind);
        write_until_copied(s, ann, behind, 1000000);
        drop_raft_after_install(s, ann, behind, 3000);
        keep_writing(s, ann, behind, 2000, 20000);
        assert_int_equal(sim_switches_at(s, behind), 1);
        scenario_end(&s);
    }
}

/* A replica with an empty disk gets a new Raft ID, so it is not a member in the Raft configuration that the snapshot
 * contains. One snapshot must still be enough. */
TEST(new_replica_needs_only_one_snapshot)
{
    for (uint64_t seed = 2060; seed < 2061; seed++) {
        char behind[32];
        sim_client *ann;
        sim *s = one_is_behind((sim_conf){ .seed = seed }, behind, &ann);
        sim_disk_wipe_at(s, behind);
        sim_start(s, behind);
        write_until_copied(s, ann, behind, 1000000);
        drop_raft_after_install(s, ann, behind, STORE_TRANSFER_GRACE_MS + 2000);
        keep_writing(s, ann, behind, 1000, 30000);
        assert_int_equal(sim_switches_at(s, behind), 1);
        WITHIN(s, 10000, scenario_store_metric(s, behind, "parley_store_votes") == 1);
        scenario_end(&s);
    }
}

/* The transfer takes longer than STORE_TRANSFER_GRACE_MS. */
TEST(one_snapshot_is_enough_when_the_transfer_is_slow)
{
    char behind[32];
    sim_client *ann;
    sim *s = one_is_behind((sim_conf){ .seed = 2010 }, behind, &ann);
    sim_start(s, behind);
    mesh_ms begun = sim_now(s);
    for (unsigned i = 1; i <= 6; i++) {
        write_until_copied(s, ann, behind, i * 270000);
        /* The chunks that are in flight together cost only one timeout. */
        sim_lose(s, behind, NULL, MESH__MSG__BODY_STATE_CHUNK, STORE_FETCH_TRIES);
    }
    keep_writing(s, ann, behind, 1000, 60000);
    assert_true(sim_now(s) - begun > STORE_TRANSFER_GRACE_MS + 10000);
    assert_int_equal(sim_switches_at(s, behind), 1);
    scenario_end(&s);
}

#define DEATHS 24

/* After a leader crash, the next leader normally also retains the log entries that the snapshot's receiver needs. If
 * the next leader had not yet started to retain them, a second snapshot is needed. The test allows that in at most one
 * run of six. */
TEST(leader_crash_during_a_snapshot_rarely_needs_a_second_one)
{
    unsigned switches = 0;
    for (uint64_t seed = 2020; seed < 2020 + DEATHS; seed++) {
        char behind[32], old[32];
        sim_client *ann;
        sim *s = one_is_behind((sim_conf){ .seed = seed, .replicas = 5 }, behind, &ann);
        sim_start(s, behind);
        write_until_copied(s, ann, behind, 700000);
        scenario_leader(s, 0, old);
        sim_kill(s, old);
        keep_writing(s, ann, behind, 8000, 40000);
        switches += sim_switches_at(s, behind);
        sim_start(s, old);
        scenario_end(&s);
    }
    assert_in_range(switches, DEATHS, DEATHS + DEATHS / 6);
}

TEST(snapshot_completes_after_the_receiver_restarts)
{
    for (uint64_t seed = 2030; seed < 2032; seed++) {
        char behind[32];
        sim_client *ann;
        sim *s = one_is_behind((sim_conf){ .seed = seed }, behind, &ann);
        sim_start(s, behind);
        write_until_copied(s, ann, behind, 700000);
        sim_kill(s, behind);
        /* Write more than the Raft log that the stores retain. */
        keep_writing(s, ann, "store1", 1000, 5000);
        sim_start(s, behind);
        keep_writing(s, ann, behind, 4000, 20000);
        assert_int_equal(sim_switches_at(s, behind), 1);
        scenario_end(&s);
    }
}

/* Keeps writing until the snapshot is installed. The caller has been dropping the messages with the replica's log tail
 * (the committed entries that follow the snapshot). After the installation, this function lets them through again. */
static void install_without_tail(sim *s, sim_client *ann, const char *behind)
{
    for (mesh_ms begun = sim_now(s); sim_switches_at(s, behind) == 0; sim_run(s, EVERY_MS)) {
        sim_send(ann, "bob", text_of(SMALL));
        assert_true(sim_now(s) - begun < 20000);
    }
    sim_lose_none(s);
}

/* Stores that are low on space stop retaining the log. A receiver that has not fetched its log tail (the committed
 * entries that follow the snapshot) then needs a second snapshot. */
TEST(low_disk_space_releases_the_retained_log)
{
    char behind[32];
    sim_client *ann;
    sim *s = one_is_behind((sim_conf){ .seed = 2040 }, behind, &ann);
    for (int i = 0; i < 2 * BIGS; i++) { /* enlarges the snapshot, so that its transfer outlasts the steps below */
        scenario_acked(s, sim_send(ann, "bob", text_of(BIG)), 5000);
    }
    sim_start(s, behind);
    sim_lose(s, behind, NULL, MESH__MSG__BODY_TAIL_ENTRIES, UINT_MAX);
    /* Write for long enough that the stores would normally compact their Raft logs. */
    write_until_copied(s, ann, behind, 1500000);
    sim_run(s, 500);
    for (unsigned i = 1; i <= 3; i++) {
        char store[32];
        snprintf(store, sizeof store, "store%u", i);
        if (strcmp(store, behind) != 0) {
            assert_true(scenario_store_metric(s, store, "parley_store_log_held_bytes") > 32768);
            sim_space_at(s, store, false);
        }
    }
    /* Changed rows can stay in memory for STORE_KV_HOLD_MS. Until they are flushed, a store keeps its Raft log for
     * crash recovery. */
    sim_run(s, 2 * STORE_KV_HOLD_MS);
    assert_int_equal(sum(s, behind, "parley_store_log_held_bytes"), 0);
    assert_int_equal(sum(s, behind, "parley_store_log_holds_dropped_total"), 2);
    sim_space(s, true);
    install_without_tail(s, ann, behind);
    keep_writing(s, ann, behind, 8000, 40000);
    assert_int_equal(sim_switches_at(s, behind), 2);
    assert_int_equal(sum(s, behind, "parley_store_log_holds_dropped_total"), 2);
    scenario_end(&s);
}

TEST(retained_log_is_released_beyond_log_hold_mib)
{
    char behind[32];
    sim_client *ann;
    sim *s = one_is_behind((sim_conf){ .seed = 2050, .log_hold_mib = 1 }, behind, &ann);
    sim_start(s, behind);
    sim_lose(s, behind, NULL, MESH__MSG__BODY_TAIL_ENTRIES, UINT_MAX);
    write_until_copied(s, ann, behind, 300000);
    assert_true(sum(s, behind, "parley_store_log_held_bytes") > 0);
    for (int i = 0; i < 100; i++) {
        sim_send(ann, "bob", text_of(BIG));
        sim_run(s, 10);
    }
    /* Each of the two other stores gives up retaining its Raft log for the lagging replica once or twice, because the
     * log exceeds log_hold_mib. It first gives up the entries after the snapshot that the leader offered. If the
     * replica fetched a newer snapshot, the entries after that one may exceed the limit too. */
    assert_in_range(sum(s, behind, "parley_store_log_holds_dropped_total"), 2, 4);
    install_without_tail(s, ann, behind);
    keep_writing(s, ann, behind, 8000, 40000);
    assert_int_equal(sim_switches_at(s, behind), 2);
    scenario_end(&s);
}

/* ---- the log tail ---- */

/* Starts the lagging replica and writes texts of `size` bytes until its snapshot is installed. Every chunk of the
 * snapshot is lost once, which makes the transfer slow. Returns true if, by the time of the installation, the leader
 * has discarded Raft log entries that follow the snapshot. */
static bool outrun_the_snapshot(sim *s, sim_client *ann, const char *behind, size_t size)
{
    unsigned long long copied = 0;
    bool outran = false;
    mesh_ms begun = sim_now(s);
    sim_start(s, behind);
    while (sim_switches_at(s, behind) == 0) {
        unsigned long long bytes = scenario_store_metric(s, behind, "parley_store_copy_bytes");
        if (bytes > copied) {
            copied = bytes;
            sim_lose(s, behind, NULL, MESH__MSG__BODY_STATE_CHUNK, 1);
        }
        unsigned long long index = scenario_store_metric(s, behind, "parley_store_copy_index");
        outran = index > 0 && store_consensus_first(sim_store_at(s, sim_leader(s, 0))->cons) > index + 1;
        sim_send(ann, "bob", text_of(size));
        (void)SIM_WAIT(s, 4 * EVERY_MS, sim_switches_at(s, behind) > 0);
        assert_true(sim_now(s) - begun < 60000);
    }
    return outran;
}

static void assert_rebuilt_once(sim *s, sim_client *ann, const char *behind)
{
    keep_writing(s, ann, behind, 1000, 20000);
    WITHIN(s, 10000, scenario_store_metric(s, behind, "parley_store_votes") == 1);
    assert_int_equal(sim_switches_at(s, behind), 1);
    assert_int_equal(store_tail_end(sim_store_at(s, behind)->kv), 0);
}

TEST(rebuild_finishes_however_far_the_log_moves)
{
    char behind[32];
    sim_client *ann;
    sim *s = one_is_behind((sim_conf){ .seed = 2110, .log_hold_mib = 1 }, behind, &ann);
    sim_disk_wipe_at(s, behind);
    assert_true(outrun_the_snapshot(s, ann, behind, BIG));
    assert_rebuilt_once(s, ann, behind);
    assert_int_equal(sum(s, behind, "parley_store_log_holds_dropped_total"), 0);
    scenario_end(&s);
}

/* Purging a deleted text compacts the Raft log, even if a lagging replica has asked the store to retain that log. The
 * replica's rebuild must finish anyway. */
TEST(rebuild_finishes_although_a_purge_compacts_the_log)
{
    char behind[32];
    sim_client *ann;
    sim *s = one_is_behind((sim_conf){ .seed = 2120, .forget_s = 12 }, behind, &ann);
    sim_op *sent = sim_send(ann, "bob", "to be deleted");
    scenario_acked(s, sent, 5000);
    sim_change_message(ann, SIM_DELETE, sim_chat(sent), sim_sent(sent)->seq, "");
    assert_true(outrun_the_snapshot(s, ann, behind, 100));
    assert_rebuilt_once(s, ann, behind);
    scenario_end(&s);
}

TEST(log_tail_survives_a_crash_of_the_receiver_and_the_leader)
{
    char behind[32], leader[32];
    sim_client *ann;
    sim *s = one_is_behind((sim_conf){ .seed = 2130, .replicas = 5, .log_hold_mib = 1 }, behind, &ann);
    assert_true(outrun_the_snapshot(s, ann, behind, BIG));
    scenario_leader(s, 0, leader);
    sim_kill(s, leader);
    sim_kill(s, behind);
    sim_start(s, behind);
    assert_true(SIM_WAIT(s, 10000, scenario_store_metric(s, behind, "parley_store_tail_applied_total") > 10));
    assert_true(store_tail_end(sim_store_at(s, behind)->kv) > 0);
    sim_kill(s, behind);
    sim_start(s, behind);
    sim_start(s, leader);
    assert_rebuilt_once(s, ann, behind);
    scenario_end(&s);
}

TEST(replica_takes_a_new_snapshot_if_the_log_after_its_tail_is_gone)
{
    char behind[32];
    sim_client *ann;
    sim *s = one_is_behind((sim_conf){ .seed = 2140 }, behind, &ann);
    (void)outrun_the_snapshot(s, ann, behind, 100);
    sim_kill(s, behind);
    /* Keep writing until the stores stop retaining their Raft logs for the crashed replica. */
    for (int i = 0; i < 100; i++) {
        scenario_acked(s, sim_send(ann, "bob", text_of(SMALL)), 5000);
        sim_run(s, (STORE_TRANSFER_IDLE_MS + STORE_TRANSFER_GRACE_MS) / 50);
    }
    sim_start(s, behind);
    WITHIN(s, 30000, has_caught_up(s, behind));
    assert_int_equal(sim_switches_at(s, behind), 2);
    scenario_end(&s);
}

TEST(replica_with_a_chosen_source_copies_from_no_other_store)
{
    char behind[32], leader[32], source[32];
    sim_client *ann;
    sim *s = one_is_behind((sim_conf){ .seed = 40 }, behind, &ann);
    scenario_leader(s, 0, leader);
    follower_of(s, 1, source);
    sim_cut(s, behind, source);
    sim_start(s, behind);
    store_core *core = sim_store_at(s, behind);
    core->snapshot_source = mesh_conf_find(core->conf, source);
    WITHIN(s, 5000, core->fetch != NULL);
    sim_link_close(s, behind, leader);
    sim_run(s, 30000);
    assert_int_equal(sim_switches_at(s, behind), 0);
    sim_heal_all(s);
    WITHIN(s, 30000, sim_switches_at(s, behind) == 1);
    assert_int_equal(scenario_store_metric(s, leader, "parley_store_copy_sessions_total"), 0);
    scenario_end(&s);
}
