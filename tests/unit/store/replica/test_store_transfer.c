
/* Tests snapshot transfers between replicas on fake disks, over a network that drops, duplicates, delays and corrupts
 * messages. */
#include "mesh/base/alloc.h"
#include "mesh/os/job.h"
#include "mesh/wire/fault.h"
#include "store.pb-c.h"
#include "store/kv/key.h"
#include "store/kv/kv_rows.h"
#include "store/kv/omap.h"
#include "store/replica/fetch.h"
#include "store/replica/transfer.h"
#include "tests/fixtures/fixture.h"
#include "tests/fixtures/replica/snapshot.h"
#include "tests/simulator/kv_mem.h"

TEST(snapshot_is_transferred_completely)
{
    net *w = snapshot_net_new(1, 1);
    node *server = &w->nodes[0];
    mesh_peer peers[] = { 0 };
    assert_true(store_transfer_oldest(server->transfer) == STORE_TRANSFER_NONE);
    snapshot_fetch_begin(w, 1, peers, 1);
    assert_int_equal(store_fetch_index(w->nodes[1].fetch), 0);
    snapshot_run_chunks(w, 1, 3);
    assert_int_equal(store_transfer_oldest(server->transfer), WANTED);
    for (int i = 0; i < 30; i++) { /* later writes must not appear in the snapshot */
        snapshot_write_entry(server);
    }
    sim_disk_flush(server->disk);
    assert_int_equal(snapshot_run_fetch(w, 1, 1000), MESH_OK);
    snapshot_run_for(w, 20); /* The sender learns that the transfer is done, and retains its log for a while. */
    assert_int_equal(store_transfer_oldest(server->transfer), WANTED);
    assert_true(server->next <= w->now.mono + STORE_TRANSFER_GRACE_MS);
    snapshot_run_for(w, STORE_TRANSFER_GRACE_MS);
    assert_true(store_transfer_oldest(server->transfer) == STORE_TRANSFER_NONE);
    store_transfer_counts given = store_transfer_counted(server->transfer);
    store_fetch_counts got = store_fetch_counted(w->nodes[1].fetch);
    assert_int_equal(given.sessions, 1);
    assert_int_equal(given.chunks, got.chunks);
    assert_int_equal(given.bytes, got.bytes);
    assert_true(got.chunks >= 13);
    assert_int_equal(w->most_per_turn, 1);
    assert_int_equal(store_fetch_index(w->nodes[1].fetch), WANTED);
    snapshot_finish_and_check(w, 1);
    snapshot_net_destroy(w);
}

/* A snapshot is read from a view of the database, which must include writes that are not on disk yet. */
TEST(snapshot_includes_queued_writes)
{
    net *w = snapshot_net_new(2, 1);
    mesh_peer peers[] = { 0 };
    snapshot_write_entry(&w->nodes[0]); /* not on disk yet */
    snapshot_fetch_begin(w, 1, peers, 1);
    assert_int_equal(snapshot_run_fetch(w, 1, 1000), MESH_OK);
    assert_int_equal(store_fetch_index(w->nodes[1].fetch), WANTED + 1);
    snapshot_finish_and_check(w, 1);
    snapshot_net_destroy(w);
}

TEST(transfer_completes_on_a_faulty_network)
{
    uint64_t begun = 0, bad = 0, again = 0;
    for (uint64_t seed = 1; seed <= 40; seed++) {
        net *w = snapshot_net_new(seed, 3);
        mesh_peer peers[] = { 2, 0, 1 };
        w->lose = 60;
        w->twice = 100;
        w->spoil = 15;
        w->delay = 300;
        w->reorders = seed % 2 == 0;
        w->writes = true;
        snapshot_fetch_begin(w, 3, peers, 3);
        if (snapshot_run_fetch(w, 3, 3600000) != MESH_OK) {
            fail_msg("seed %d does not complete", (int)seed);
        }
        begun += store_fetch_counted(w->nodes[3].fetch).begun;
        bad += store_fetch_counted(w->nodes[3].fetch).rows_bad;
        for (int i = 0; i < 3; i++) {
            again += store_transfer_counted(w->nodes[i].transfer).retransmitted;
        }
        snapshot_finish_and_check(w, 3);
        snapshot_net_destroy(w);
    }
    assert_true(begun > 45 && bad > 5 && again > 20); /* the faults really occurred */
}

TEST(transfer_restarts_after_a_sender_restart)
{
    net *w = snapshot_net_new(3, 1);
    mesh_peer peers[] = { 0 };
    snapshot_fetch_begin(w, 1, peers, 1);
    snapshot_run_chunks(w, 1, 5);
    snapshot_node_close(&w->nodes[0]);
    snapshot_node_open(w, 0);
    snapshot_write_entry(&w->nodes[0]);
    sim_disk_flush(w->nodes[0].disk);
    assert_int_equal(snapshot_run_fetch(w, 1, 10000), MESH_OK);
    assert_int_equal(store_fetch_counted(w->nodes[1].fetch).begun, 2);
    assert_int_equal(store_fetch_index(w->nodes[1].fetch), WANTED + 1);
    assert_int_equal(store_fetch_counted(w->nodes[1].fetch).rows_bad, 0);
    snapshot_finish_and_check(w, 1);
    snapshot_net_destroy(w);
}

TEST(transfer_fails_over_to_another_sender)
{
    net *w = snapshot_net_new(4, 2);
    mesh_peer peers[] = { 0, 1 };
    snapshot_fetch_begin(w, 2, peers, 2);
    snapshot_run_chunks(w, 2, 5);
    w->nodes[0].down = true;
    mesh_ms before = w->now.mono;
    assert_int_equal(snapshot_run_fetch(w, 2, 60000), MESH_OK);
    assert_true(w->now.mono - before < STORE_FETCH_TIMEOUT_MS * STORE_FETCH_TRIES + 1000);
    assert_int_equal(store_transfer_counted(w->nodes[1].transfer).sessions, 1);
    snapshot_finish_and_check(w, 2);
    snapshot_net_destroy(w);
}

/* The receiver stops in three ways: cleanly, by a crash, or after the last chunk. */
TEST(transfer_resumes_after_a_receiver_restart)
{
    for (int how = 0; how < 3; how++) {
        net *w = snapshot_net_new(5, 2);
        node *n = &w->nodes[2];
        mesh_peer peers[] = { 0, 1 }, turned[] = { 1, 0 };
        snapshot_fetch_begin(w, 2, peers, 2);
        if (how < 2) {
            snapshot_run_chunks(w, 2, 6);
        } else {
            assert_int_equal(snapshot_run_fetch(w, 2, 1000), MESH_OK);
        }
        uint64_t had = store_fetch_counted(n->fetch).chunks;
        if (how == 1) {
            store_transfer_destroy(&n->transfer);
            sim_disk_crash(n->disk, &w->rand);
        }
        store_fetch_destroy(&n->fetch);
        snapshot_node_close(n);
        snapshot_run_for(w, 1000);
        snapshot_node_open(w, 2);
        snapshot_fetch_begin(w, 2, turned, 2);
        if (how == 2) {
            assert_int_equal(store_fetch_state(n->fetch), MESH_OK);
        }
        assert_int_equal(snapshot_run_fetch(w, 2, 5000), MESH_OK);
        store_fetch_counts got = store_fetch_counted(n->fetch);
        assert_int_equal(got.resumed, 1);
        assert_int_equal(got.begun, 0);
        assert_int_equal(store_transfer_counted(w->nodes[0].transfer).sessions, 1);
        assert_int_equal(store_transfer_counted(w->nodes[1].transfer).sessions, 0);
        assert_true(how == 2 ? got.chunks == 0
                             : got.chunks + had == store_transfer_counted(w->nodes[0].transfer).chunks -
                                                       store_transfer_counted(w->nodes[0].transfer).retransmitted);
        snapshot_finish_and_check(w, 2);
        snapshot_net_destroy(w);
    }
}

TEST(transfer_restarts_if_its_session_has_expired)
{
    net *w = snapshot_net_new(6, 1);
    node *n = &w->nodes[1];
    mesh_peer peers[] = { 0 };
    snapshot_fetch_begin(w, 1, peers, 1);
    snapshot_run_chunks(w, 1, 6);
    store_fetch_destroy(&n->fetch);
    snapshot_run_for(w, STORE_TRANSFER_IDLE_MS - 100);
    assert_int_equal(store_transfer_oldest(w->nodes[0].transfer), WANTED);
    snapshot_run_for(w, 200);
    assert_true(store_transfer_oldest(w->nodes[0].transfer) == STORE_TRANSFER_NONE);
    snapshot_fetch_begin(w, 1, peers, 1);
    assert_int_equal(snapshot_run_fetch(w, 1, 5000), MESH_OK);
    assert_int_equal(store_fetch_counted(n->fetch).resumed, 1);
    assert_int_equal(store_fetch_counted(n->fetch).begun, 1);
    snapshot_finish_and_check(w, 1);
    snapshot_net_destroy(w);
}

/* Adds 40 MB to the snapshot of store 0. */
static void enlarge(net *w)
{
    static uint8_t value[100000];
    store_kv_batch *batch = store_kv_batch_new();
    for (int i = 0; i < 400; i++) {
        char key[16];
        snprintf(key, sizeof key, "x/%04d", i);
        store_kv_batch_put(batch, text(key), (mesh_slice){ value, sizeof value });
    }
    assert_int_equal(store_kv_wait(w->nodes[0].kv, store_kv_write(w->nodes[0].kv, batch, true)), MESH_OK);
    store_kv_batch_destroy(&batch);
}

static void limit_rate(net *w, uint64_t rate)
{
    w->rate = rate;
    snapshot_node_close(&w->nodes[0]);
    snapshot_node_open(w, 0);
}

TEST(window_fills_a_link_with_a_long_round_trip)
{
    net *w = snapshot_net_new(16, 1);
    mesh_peer peers[] = { 0 };
    w->latency = 35;
    enlarge(w);
    snapshot_fetch_begin(w, 1, peers, 1);
    assert_int_equal(snapshot_run_fetch(w, 1, 2000), MESH_OK); /* 20 MB/s in simulated time */
    assert_int_equal(w->most_in_flight, STORE_TRANSFER_WINDOW);
    assert_int_equal(store_transfer_counted(w->nodes[0].transfer).retransmitted, 0);
    snapshot_net_destroy(w);
}

TEST(window_stays_small_while_chunks_arrive_slowly)
{
    net *w = snapshot_net_new(17, 1);
    mesh_peer peers[] = { 0 };
    w->latency = 500;
    enlarge(w);
    limit_rate(w, 500000);
    snapshot_fetch_begin(w, 1, peers, 1);
    snapshot_run_chunks(w, 1, 30);
    assert_in_range(w->most_in_flight, 2, 4);
    snapshot_net_destroy(w);
}

static void pause_node(net *w, size_t i, mesh_ms ms)
{
    w->nodes[i].down = true;
    snapshot_run_for(w, ms);
    w->nodes[i].down = false;
    w->nodes[i].next = 0;
}

/* The transfer has run for about 100 s before the pause, and another source is available. */
TEST(transfer_survives_a_pause_of_either_side)
{
    for (size_t paused = 0; paused <= 2; paused += 2) {
        net *w = snapshot_net_new(19, 2);
        mesh_peer peers[] = { 0, 1 };
        enlarge(w);
        limit_rate(w, STORE_TRANSFER_RATE_MIN);
        snapshot_fetch_begin(w, 2, peers, 2);
        snapshot_run_for(w, 100000);
        pause_node(w, paused, 90000);
        assert_int_equal(snapshot_run_fetch(w, 2, 100000), MESH_OK);
        assert_int_equal(store_fetch_counted(w->nodes[2].fetch).begun, 1);
        snapshot_net_destroy(w);
    }
}

TEST(receiver_waits_for_a_silent_sender_only_as_long_as_its_patience)
{
    net *w = snapshot_net_new(20, 2);
    mesh_peer peers[] = { 0, 1 };
    enlarge(w);
    limit_rate(w, STORE_TRANSFER_RATE_MIN);
    const store_fetch_conf conf = { .conf = w->conf, .self = 2, .path = w->nodes[2].path, .patience_ms = 30000 };
    w->nodes[2].fetch = store_fetch_new(&conf, peers, 2, WANTED, w->now);
    snapshot_run_for(w, 100000);
    w->nodes[0].down = true;
    assert_int_equal(snapshot_run_fetch(w, 2, 28000), MESH_AGAIN);
    assert_int_equal(snapshot_run_fetch(w, 2, 4000), MESH_OK);
    snapshot_net_destroy(w);
}

TEST(new_receiver_ends_the_session_that_is_idle_longest)
{
    net *w = snapshot_net_new(21, 1);
    mesh_peer peers[] = { 0 };
    for (size_t i = 1; i <= 2; i++) {
        snapshot_fetch_begin(w, i, peers, 1);
        snapshot_run_chunks(w, i, 2);
        pause_node(w, i, 1000);
        w->nodes[i].down = true;
    }
    snapshot_fetch_begin(w, 3, peers, 1);
    assert_int_equal(snapshot_run_fetch(w, 3, STORE_TRANSFER_IDLE_MIN_MS - 2100), MESH_AGAIN);
    assert_int_equal(snapshot_run_fetch(w, 3, 2000), MESH_OK);
    for (size_t i = 1; i <= 2; i++) {
        pause_node(w, i, 1000);
        assert_int_equal(snapshot_run_fetch(w, i, 5000), MESH_OK);
        assert_int_equal(store_fetch_counted(w->nodes[i].fetch).begun, i == 1 ? 2 : 1);
    }
    snapshot_net_destroy(w);
}

TEST(chunks_count_as_repeated_from_the_second_restart_of_a_source)
{
    net *w = snapshot_net_new(22, 1);
    mesh_peer peers[] = { 0 };
    w->has_no_window = true;
    snapshot_fetch_begin(w, 1, peers, 1);
    for (uint64_t session = 1; session <= 3; session++) {
        snapshot_run_chunks(w, 1, 4 * session);
        assert_int_equal(store_fetch_counted(w->nodes[1].fetch).repeated, session == 3 ? 4 : 0);
        snapshot_node_close(&w->nodes[0]);
        snapshot_node_open(w, 0);
    }
    snapshot_net_destroy(w);
}

TEST(receivers_beyond_the_session_limit_wait)
{
    net *w = snapshot_net_new(7, 1);
    mesh_peer peers[] = { 0 };
    for (size_t i = 1; i <= 3; i++) {
        snapshot_fetch_begin(w, i, peers, 1);
    }
    for (size_t i = 1; i <= 3; i++) {
        assert_int_equal(snapshot_run_fetch(w, i, 10000), MESH_OK);
    }
    assert_true(store_transfer_counted(w->nodes[0].transfer).refused > 0); /* one receiver had to wait */
    assert_int_equal(store_transfer_counted(w->nodes[0].transfer).sessions, 3);
    assert_int_equal(w->most_per_turn, 1);
    for (size_t i = 1; i <= 3; i++) {
        snapshot_finish_and_check(w, i);
    }
    snapshot_net_destroy(w);
}

static void ask_for_base(net *w, mesh_ms at)
{
    Mesh__StateAsk ask = MESH__STATE_ASK__INIT;
    ask.cluster = (char *)(uintptr_t)mesh_conf_str(w->conf, "cluster.name");
    ask.chunk = 1;
    ask.archive = true;
    MESH_MSG(msg, STATE_ASK, state_ask, &ask);
    msg.corr = 1;
    store_transfer_message(w->nodes[0].transfer, 1, &msg, (mesh_time){ at, w->now.wall }, w->nodes[0].out);
}

/* Another replica has completed the base that this one failed to serve. */
TEST(next_weekly_base_does_not_count_as_a_retry)
{
    net *w = snapshot_net_new(1, 1);
    assert_int_equal(mesh_conf_set(w->conf, "store.forget_s", "604800"), MESH_OK);
    snapshot_node_close(&w->nodes[0]);
    snapshot_node_open(w, 0);
    store_transfer_admit_archiver(w->nodes[0].transfer, STORE_TRANSFER_ADMIT_NONE);
    ask_for_base(w, MESH_JOB_DAY_MS);
    ask_for_base(w, 3 * MESH_JOB_DAY_MS);
    assert_int_equal(store_transfer_base_ms(w->nodes[0].transfer, 3 * MESH_JOB_DAY_MS), 2 * MESH_JOB_DAY_MS);
    ask_for_base(w, 10 * MESH_JOB_DAY_MS);
    assert_int_equal(store_transfer_base_ms(w->nodes[0].transfer, 10 * MESH_JOB_DAY_MS), 0);
    snapshot_net_destroy(w);
}

TEST(base_is_not_opened_during_a_purge)
{
    net *w = snapshot_net_new(1, 1);
    store_transfer *transfer = w->nodes[0].transfer;
    store_transfer_admit_archiver(transfer, STORE_TRANSFER_ADMIT_OPEN);
    ask_for_base(w, w->now.mono);
    assert_false(store_transfer_has_view(transfer));
    store_transfer_admit_archiver(transfer, STORE_TRANSFER_ADMIT_ALL);
    ask_for_base(w, w->now.mono);
    store_transfer_admit_archiver(transfer, STORE_TRANSFER_ADMIT_OPEN);
    assert_true(store_transfer_has_view(transfer));
    store_transfer_admit_archiver(transfer, STORE_TRANSFER_ADMIT_NONE);
    assert_false(store_transfer_has_view(transfer));
    snapshot_net_destroy(w);
}
