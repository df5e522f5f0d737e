/* Tests snapshot transfers under rate limits and failures: full disks, invalid requests, invalid chunks and an
 * interrupted switch to the downloaded database. */
#include "mesh/base/alloc.h"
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

TEST(transfer_respects_the_rate_limit)
{
    net *w = snapshot_net_new(8, 1);
    mesh_peer peers[] = { 0 };
    w->rate = 1000000;
    snapshot_node_close(&w->nodes[0]);
    snapshot_node_open(w, 0);
    mesh_ms begin = w->now.mono;
    snapshot_fetch_begin(w, 1, peers, 1);
    snapshot_fetch_begin(w, 2, peers, 1);
    assert_int_equal(snapshot_run_fetch(w, 1, 60000), MESH_OK);
    assert_int_equal(snapshot_run_fetch(w, 2, 60000), MESH_OK);
    uint64_t bytes = store_transfer_counted(w->nodes[0].transfer).bytes;
    mesh_ms took = w->now.mono - begin;
    assert_true(bytes > 7000000 && took > (mesh_ms)(bytes - 700000) / 1000 && took < (mesh_ms)bytes / 1000 + 1000);
    assert_int_equal(store_fetch_counted(w->nodes[1].fetch).begun, 1);
    snapshot_finish_and_check(w, 1);
    snapshot_finish_and_check(w, 2);
    snapshot_net_destroy(w);
}

TEST(transfer_completes_at_the_lowest_rate)
{
    net *w = snapshot_net_new(9, 1);
    mesh_peer peers[] = { 0 };
    w->rate = 1;
    snapshot_node_close(&w->nodes[0]);
    snapshot_node_open(w, 0);
    snapshot_fetch_begin(w, 1, peers, 1);
    snapshot_fetch_begin(w, 2, peers, 1);
    assert_int_equal(snapshot_run_fetch(w, 1, 60000), MESH_OK);
    assert_int_equal(snapshot_run_fetch(w, 2, 60000), MESH_OK);
    assert_int_equal(store_fetch_counted(w->nodes[1].fetch).begun, 1);
    assert_int_equal(store_fetch_counted(w->nodes[2].fetch).begun, 1);
    snapshot_net_destroy(w);
}

TEST(fetch_skips_unusable_peers)
{
    net *w = snapshot_net_new(10, 4);
    mesh_peer peers[] = { 0, 1, 2, 3 };
    store_kv_batch *batch = store_kv_batch_new();
    snapshot_put_applied(&w->nodes[0], batch, WANTED - 1); /* peer 0 is behind the wanted index */
    assert_int_equal(store_kv_wait(w->nodes[0].kv, store_kv_write(w->nodes[0].kv, batch, true)), MESH_OK);
    store_kv_batch_destroy(&batch);
    sim_disk_fail(w->nodes[1].disk, MESH_CORRUPT); /* peer 1 cannot read its disk */
    w->spoiler = 2;
    snapshot_fetch_begin(w, 4, peers, 4);
    assert_int_equal(snapshot_run_fetch(w, 4, 5000), MESH_OK);
    for (size_t i = 0; i < 2; i++) {
        assert_int_equal(store_transfer_counted(w->nodes[i].transfer).refused, 1);
        assert_int_equal(store_transfer_counted(w->nodes[i].transfer).chunks, 0);
        assert_int_equal(store_kv_error(w->nodes[i].kv), MESH_OK);
    }
    assert_int_equal(store_fetch_counted(w->nodes[4].fetch).rows_bad, 1);
    sim_disk_fail(w->nodes[1].disk, MESH_OK);
    snapshot_finish_and_check(w, 4);
    snapshot_net_destroy(w);
}

TEST(damaged_sender_says_so_and_refuses_new_sessions_for_a_while)
{
    net *w = snapshot_net_new(16, 2);
    mesh_peer peers[] = { 0, 1 };
    sim_disk_flip_row(w->nodes[0].disk, text("m/0200"));
    snapshot_fetch_begin(w, 2, peers, 2);
    assert_int_equal(snapshot_run_fetch(w, 2, 1000), MESH_OK);
    assert_true(store_fetch_is_damaged(w->nodes[2].fetch, 0));
    assert_false(store_fetch_is_damaged(w->nodes[2].fetch, 1));
    snapshot_finish_and_check(w, 2);

    char what[STORE_KV_DAMAGE_SIZE];
    assert_true(store_kv_take_damage(w->nodes[0].kv, what));
    snapshot_fetch_begin(w, 3, peers, 1);
    assert_int_equal(snapshot_run_fetch(w, 3, STORE_TRANSFER_DAMAGED_MS - 1000), MESH_AGAIN);
    assert_true(store_fetch_is_damaged(w->nodes[3].fetch, 0));
    assert_false(store_kv_take_damage(w->nodes[0].kv, what)); /* it has not read the file again */
    snapshot_run_for(w, 3000);
    assert_true(store_kv_take_damage(w->nodes[0].kv, what));
    snapshot_net_destroy(w);
}

TEST(fetch_waits_for_a_peer_to_catch_up)
{
    net *w = snapshot_net_new(11, 1);
    mesh_peer peers[] = { 0 };
    store_kv_batch *batch = store_kv_batch_new();
    snapshot_put_applied(&w->nodes[0], batch, WANTED - 1);
    assert_int_equal(store_kv_wait(w->nodes[0].kv, store_kv_write(w->nodes[0].kv, batch, true)), MESH_OK);
    snapshot_fetch_begin(w, 1, peers, 1);
    snapshot_run_for(w, 5500);
    assert_int_equal(store_fetch_state(w->nodes[1].fetch), MESH_AGAIN);
    uint64_t refused = store_transfer_counted(w->nodes[0].transfer).refused;
    assert_true(refused >= 5 && refused <= 6); /* one request per second */
    snapshot_put_applied(&w->nodes[0], batch, WANTED);
    assert_int_equal(store_kv_wait(w->nodes[0].kv, store_kv_write(w->nodes[0].kv, batch, true)), MESH_OK);
    assert_int_equal(snapshot_run_fetch(w, 1, 5000), MESH_OK);
    store_kv_batch_destroy(&batch);
    snapshot_finish_and_check(w, 1);
    snapshot_net_destroy(w);
}

TEST(full_disk_aborts_the_fetch)
{
    net *w = snapshot_net_new(12, 1);
    node *n = &w->nodes[1];
    mesh_peer peers[] = { 0 };
    snapshot_fetch_begin(w, 1, peers, 1);
    snapshot_run_chunks(w, 1, 4);
    sim_disk_fail(n->disk, MESH_NO_SPACE);
    assert_int_equal(snapshot_run_fetch(w, 1, 5000), MESH_NO_SPACE);
    assert_true(store_fetch_turn(n->fetch, w->now, n->out) == MESH_NEVER);
    snapshot_run_for(w, 100);
    assert_true(store_transfer_oldest(w->nodes[0].transfer) == STORE_TRANSFER_NONE); /* the sender was notified */
    store_fetch_destroy(&n->fetch);
    snapshot_fetch_begin(w, 1, peers, 1); /* the receiver's disk is still full */
    assert_int_equal(store_fetch_state(n->fetch), MESH_NO_SPACE);
    store_fetch_destroy(&n->fetch);
    sim_disk_fail(n->disk, MESH_OK);
    assert_int_equal(store_kv_incoming_discard(n->path), MESH_OK);
    snapshot_fetch_begin(w, 1, peers, 1);
    assert_int_equal(snapshot_run_fetch(w, 1, 5000), MESH_OK);
    assert_int_equal(store_fetch_counted(n->fetch).resumed, 0);
    snapshot_finish_and_check(w, 1);
    snapshot_net_destroy(w);
}

static void ask(net *w, mesh_peer from, uint64_t corr, const char *cluster, uint64_t session, uint64_t chunk)
{
    Mesh__StateAsk body = MESH__STATE_ASK__INIT;
    body.cluster = (char *)(uintptr_t)cluster;
    body.session = session;
    body.chunk = chunk;
    MESH_MSG(msg, STATE_ASK, state_ask, &body);
    msg.corr = corr;
    store_transfer_message(w->nodes[0].transfer, from, &msg, w->now, w->nodes[0].out);
    mesh_ms next = 0;
    while (next <= w->now.mono) {
        next = store_transfer_turn(w->nodes[0].transfer, w->now, w->nodes[0].out);
    }
}

/* Returns the sender's response: a fault code (positive), a chunk number (negated), or 0 if it sent no response. */
static int answer(net *w, uint64_t *session)
{
    mesh_peer to;
    mesh_buf frame;
    int what = 0;
    while (mesh_out_take(w->nodes[0].out, &to, &frame)) {
        mesh_frame_reader r;
        Mesh__Msg *msg;
        assert_int_equal(mesh_frame_open(&r, mesh_buf_slice(&frame)), MESH_OK);
        while (mesh_frame_next(&r, w->arena, &msg, NULL) == MESH_OK) {
            assert_int_equal(what, 0);
            if (msg->body_case == MESH__MSG__BODY_FAULT) {
                what = (int)msg->fault->code;
            } else {
                what = -(int)msg->state_chunk->chunk;
                *session = msg->state_chunk->session;
            }
        }
        mesh_buf_fini(&frame);
    }
    mesh_arena_reset(w->arena);
    return what;
}

TEST(invalid_snapshot_requests_are_rejected)
{
    net *w = snapshot_net_new(13, 1);
    const char *cluster = mesh_conf_str(w->conf, "cluster.name");
    uint64_t s = 0, other = 0;
    ask(w, 5, 1, cluster, 0, 1); /* the request comes from a router */
    assert_int_equal(answer(w, &s), FAULT_DENIED);
    ask(w, 1, 1, "elsewhere", 0, 1);
    assert_int_equal(answer(w, &s), FAULT_DENIED);
    ask(w, 0, 1, cluster, 0, 1); /* the request comes from the sender itself */
    assert_int_equal(answer(w, &s), FAULT_DENIED);
    ask(w, 1, 1, cluster, 77, 2);
    assert_int_equal(answer(w, &s), FAULT_NOT_FOUND);
    ask(w, 1, 0, cluster, 0, 1);
    ask(w, 1, 1, cluster, 0, 2);
    ask(w, 1, 1, cluster, 0, 0);
    assert_int_equal(answer(w, &s), 0);
    assert_int_equal(store_transfer_counted(w->nodes[0].transfer).bad, 3);
    ask(w, 1, 10, cluster, 0, 1);
    assert_int_equal(answer(w, &s), -1);
    ask(w, 1, 10, cluster, 0, 1); /* a retry gets the same session */
    assert_int_equal(answer(w, &other), -1);
    assert_true(s == other);
    ask(w, 2, 11, cluster, s, 2); /* another peer's session */
    assert_int_equal(answer(w, &other), FAULT_NOT_FOUND);
    ask(w, 1, 12, cluster, s, 3);
    assert_int_equal(answer(w, &other), 0);
    assert_int_equal(store_transfer_counted(w->nodes[0].transfer).bad, 4);
    ask(w, 1, 12, cluster, s, 2);
    assert_int_equal(answer(w, &other), -2);
    ask(w, 1, 10, cluster, 0, 1); /* late duplicate */
    assert_int_equal(answer(w, &other), 0);
    ask(w, 1, 13, cluster, 0, 1); /* a new request ends the first session */
    assert_int_equal(answer(w, &other), -1);
    assert_true(s != other);
    ask(w, 1, 14, cluster, s, 3);
    assert_int_equal(answer(w, &other), FAULT_NOT_FOUND);
    ask(w, 2, 15, cluster, 0, 1);
    assert_int_equal(answer(w, &other), -1);
    ask(w, 3, 16, cluster, 0, 1); /* a third receiver */
    assert_int_equal(answer(w, &other), FAULT_BUSY);
    snapshot_node_close(&w->nodes[0]); /* session IDs are not reused after a restart */
    snapshot_node_open(w, 0);
    ask(w, 1, 10, cluster, 0, 1);
    assert_int_equal(answer(w, &other), -1);
    assert_true(s != other);
    ask(w, 1, 17, cluster, s, 2);
    assert_int_equal(answer(w, &other), FAULT_NOT_FOUND);
    snapshot_net_destroy(w);
}

typedef struct bad_chunk {
    /* The name of the test case, and the keys of two rows in the chunk. If a key starts with a capital letter,
     * row_named prepends a zero byte, which marks the row as Raft state. */
    const char *what, *first, *second;
    /* whether the chunk starts with row "A", which holds the index of the last applied Raft log entry */
    bool lead;
    bool sum, digest; /* whether to corrupt the chunk's checksum, or its digest */
} bad_chunk;

static void row_named(mesh_buf *rows, const char *name, mesh_slice value)
{
    char key[16] = "\0";
    size_t raft = name[0] < 'a';
    memcpy(key + raft, name, strlen(name));
    store_kv_rows_put(rows, (mesh_slice){ (const uint8_t *)key, raft + strlen(name) }, value);
}

/* Delivers this chunk as the whole snapshot and asserts that the receiver accepts it only if `good` is set. */
static void give_chunk(const bad_chunk *bad, mesh_slice applied, bool good)
{
    net *w = snapshot_net_new(14, 0);
    node *n = &w->nodes[1];
    mesh_peer peers[] = { 0 }, to;
    mesh_buf rows = { 0 }, frame;
    Mesh__Msg *got = NULL;
    mesh_frame_reader r;
    snapshot_fetch_begin(w, 1, peers, 1);
    (void)store_fetch_turn(n->fetch, w->now, n->out);
    assert_true(mesh_out_take(n->out, &to, &frame));
    assert_int_equal(mesh_frame_open(&r, mesh_buf_slice(&frame)), MESH_OK);
    assert_int_equal(mesh_frame_next(&r, w->arena, &got, NULL), MESH_OK);
    if (bad->lead) {
        row_named(&rows, "A", applied);
    }
    row_named(&rows, bad->first, applied);
    row_named(&rows, bad->second, text("x"));
    uint8_t sum[STORE_TRANSFER_SUM], digest[STORE_TRANSFER_SUM] = { 0 };
    Mesh__StateChunk chunk = MESH__STATE_CHUNK__INIT;
    chunk.session = 5;
    chunk.chunk = 1;
    chunk.index = WANTED;
    chunk.last = 1;
    chunk.rows = (ProtobufCBinaryData){ rows.size, rows.data };
    store_transfer_sum(&chunk, sum);
    store_transfer_chain(digest, sum);
    sum[7] ^= bad->sum;
    digest[9] ^= bad->digest;
    chunk.sum = (ProtobufCBinaryData){ sizeof sum, sum };
    chunk.digest = (ProtobufCBinaryData){ sizeof digest, digest };
    MESH_MSG(msg, STATE_CHUNK, state_chunk, &chunk);
    msg.corr = got->corr + 1; /* wrong correlation ID */
    store_fetch_message(n->fetch, 0, &msg, w->now, n->out);
    msg.corr--;
    store_fetch_message(n->fetch, 2, &msg, w->now, n->out); /* wrong sender */
    assert_int_equal(store_fetch_counted(n->fetch).rows_bad, 0);
    store_fetch_message(n->fetch, 0, &msg, w->now, n->out);
    if (store_fetch_state(n->fetch) != (good ? MESH_OK : MESH_AGAIN) ||
        store_fetch_counted(n->fetch).rows_bad != !good) {
        fail_msg("%s: %s", good ? "refused" : "taken", bad->what);
    }
    mesh_buf_fini(&rows);
    mesh_buf_fini(&frame);
    snapshot_net_destroy(w);
}

TEST(invalid_chunks_are_rejected)
{
    static const bad_chunk good = { .what = "good", .first = "m1", .second = "m2", .lead = true };
    static const bad_chunk bad[] = {
        { .what = "no applied row", .first = "m1", .second = "m2" },
        { .what = "another row in its place", .first = "H", .second = "m" },
        { .what = "descending keys", .first = "m2", .second = "m1", .lead = true },
        { .what = "duplicate key", .first = "m1", .second = "m1", .lead = true },
        { .what = "hard state", .first = "H", .second = "m1", .lead = true },
        { .what = "a row of the log", .first = "L00000000", .second = "m", .lead = true },
        { .what = "the note's key", .first = "I", .second = "m", .lead = true },
        { .what = "checksum", .first = "m1", .second = "m2", .lead = true, .sum = true },
        { .what = "digest", .first = "m1", .second = "m2", .lead = true, .digest = true },
    };
    mesh_buf applied = { 0 };
    Store__AppliedRow stands = STORE__APPLIED_ROW__INIT;
    stands.index = WANTED;
    mesh_wire_pack(&stands, &applied);
    give_chunk(&good, mesh_buf_slice(&applied), true);
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++) {
        give_chunk(&bad[i], mesh_buf_slice(&applied), false);
    }
    mesh_buf_clear(&applied);
    stands.index = WANTED + 1; /* differs from the chunk's index */
    mesh_wire_pack(&stands, &applied);
    give_chunk(&good, mesh_buf_slice(&applied), false);
    mesh_buf_fini(&applied);
}

/* The switch to the downloaded database is interrupted after each of its steps in turn. The next open either completes
 * the switch or rolls it back. */
TEST(interrupted_switch_is_completed_or_rolled_back)
{
    for (unsigned steps = 0; steps <= 3; steps++) {
        net *w = snapshot_net_new(15, 1);
        node *n = &w->nodes[1];
        mesh_peer peers[] = { 0 };
        char why[128] = "";
        store_kv_batch *batch = store_kv_batch_new();
        store_kv_batch_put(batch, text("before"), text("1"));
        assert_int_equal(store_kv_wait(n->kv, store_kv_write(n->kv, batch, true)), MESH_OK);
        store_kv_batch_destroy(&batch);
        snapshot_fetch_begin(w, 1, peers, 1);
        assert_int_equal(snapshot_run_fetch(w, 1, 5000), MESH_OK);
        snapshot_finish(n);
        snapshot_node_close(n);
        sim_disk_kill_switch(n->disk, steps);
        assert_int_equal(store_kv_switch(n->path, why, sizeof why), steps == 3 ? MESH_OK : MESH_IO);
        snapshot_node_open(w, 1);
        if (steps == 0) { /* rolled back */
            mesh_buf got = { 0 };
            assert_int_equal(store_kv_get(n->kv, text("before"), &got), MESH_OK);
            assert_int_equal(sim_disk_rows(n->disk), 1);
            mesh_buf_fini(&got);
        } else {
            snapshot_expect_rows(n->kv, WANTED);
        }
        snapshot_node_close(n);
        assert_int_equal(store_kv_switch(n->path, why, sizeof why), MESH_NOT_FOUND); /* nothing is left over */
        snapshot_node_open(w, 1);
        snapshot_net_destroy(w);
    }
}
