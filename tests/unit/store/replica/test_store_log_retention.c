/* Tests log retention for lagging replicas: how a replica requests it and how its peers handle the request. */
#include "mesh/base/alloc.h"
#include "store/apply/model/metrics.h"
#include "store/core/core.h"
#include "store/replica/log_retention.h"
#include "store/replica/transfer.h"
#include "tests/fixtures/fixture.h"
#include "tests/simulator/kv_mem.h"

enum { S1, S2, S3, ELSEWHERE, ROUTER, OPERATOR, NODES };
#define SHARD 1

typedef struct world {
    mesh_conf *conf;
    store_log_retention *hold;
    mesh_out *out;
    mesh_time now;
    uint64_t up[NODES];
    mesh_arena *arena;
} world;

static mesh_conf *conf_new(void)
{
    static const mesh_node_conf nodes[NODES] = {
        { .name = "store1", .role = MESH_STORE, .shard = SHARD, .endpoint = "inproc://store1" },
        { .name = "store2", .role = MESH_STORE, .shard = SHARD, .endpoint = "inproc://store2" },
        { .name = "store3", .role = MESH_STORE, .shard = SHARD, .endpoint = "inproc://store3" },
        { .name = "store4", .role = MESH_STORE, .shard = 0, .endpoint = "inproc://store4" },
        { .name = "router1", .role = MESH_ROUTER, .endpoint = "inproc://router1" },
        { .name = "operator", .role = MESH_OPERATOR },
    };
    mesh_conf *conf = mesh_conf_new();
    for (size_t i = 0; i < NODES; i++) {
        assert_int_equal(mesh_conf_add_node(conf, &nodes[i]), MESH_OK);
    }
    return conf;
}

static world *world_new(void)
{
    world *w = mesh_alloc(sizeof *w);
    w->conf = conf_new();
    w->hold = store_log_retention_new(w->conf, S1);
    w->out = mesh_out_new(NODES);
    w->now = (mesh_time){ 1000, 0 };
    w->arena = mesh_arena_new();
    for (size_t i = 0; i < NODES; i++) {
        w->up[i] = 1;
    }
    return w;
}

static void world_destroy(world *w)
{
    store_log_retention_destroy(&w->hold);
    mesh_out_destroy(&w->out);
    mesh_arena_destroy(&w->arena);
    mesh_conf_destroy(&w->conf);
    free(w);
}

/* ---- sending ---- */

/* Asserts that each outgoing message is a hold at `index`: a request that the recipient retain its log from that index.
 * Returns a bitmask of the recipients. */
static unsigned hold_recipients(world *w, uint64_t index)
{
    unsigned peers = 0;
    mesh_peer to;
    mesh_buf frame;
    while (mesh_out_take(w->out, &to, &frame)) {
        mesh_frame_reader r;
        Mesh__Msg *msg;
        mesh_arena_reset(w->arena);
        assert_int_equal(mesh_frame_open(&r, mesh_buf_slice(&frame)), MESH_OK);
        assert_int_equal(mesh_frame_next(&r, w->arena, &msg, NULL), MESH_OK);
        assert_int_equal(msg->body_case, MESH__MSG__BODY_STATE_HOLD);
        assert_int_equal(msg->state_hold->shard, SHARD);
        assert_int_equal(msg->state_hold->index, index);
        assert_int_equal(mesh_frame_next(&r, w->arena, &msg, NULL), MESH_AGAIN);
        peers |= 1u << to;
        mesh_buf_fini(&frame);
    }
    return peers;
}

TEST(hold_is_repeated_until_the_replica_catches_up)
{
    const unsigned all = 1u << S2 | 1u << S3;
    world *w = world_new();
    assert_int_equal(store_log_retention_send(w->hold, 0, 0, false, w->up, w->now, w->out), MESH_NEVER);
    /* Index 0 withdraws a request to retain the log. No request was made yet, so nothing is sent. */
    assert_int_equal(hold_recipients(w, 0), 0);
    assert_int_equal(store_log_retention_send(w->hold, 7, 0, false, w->up, w->now, w->out),
                     w->now.mono + STORE_LOG_RETENTION_SEND_MS);
    assert_int_equal(hold_recipients(w, 7), all);
    w->now.mono += STORE_LOG_RETENTION_SEND_MS - 1;
    assert_int_equal(store_log_retention_send(w->hold, 8, 0, false, w->up, w->now, w->out), w->now.mono + 1);
    /* The index to retain has advanced from 7 to 8. That is not urgent, so the update waits for the next send
     * interval. */
    assert_int_equal(hold_recipients(w, 8), 0);
    (void)store_log_retention_send(w->hold, 100, 0, true, w->up, w->now, w->out);
    assert_int_equal(hold_recipients(w, 100), all); /* the index of a new snapshot is announced immediately */
    w->now.mono += STORE_LOG_RETENTION_SEND_MS;
    w->up[S2] = 0;
    (void)store_log_retention_send(w->hold, 100, 0, true, w->up, w->now, w->out);
    assert_int_equal(hold_recipients(w, 100), 1u << S3);
    w->up[S2] = 2;
    assert_int_equal(store_log_retention_send(w->hold, 0, 0, false, w->up, w->now, w->out), MESH_NEVER);
    assert_int_equal(hold_recipients(w, 0), all);
    w->now.mono += 10 * STORE_LOG_RETENTION_SEND_MS;
    (void)store_log_retention_send(w->hold, 0, 0, false, w->up, w->now, w->out);
    /* The request to retain the log is withdrawn only once. If that message is lost, the request expires. */
    assert_int_equal(hold_recipients(w, 0), 0);
    world_destroy(w);
}

/* ---- receiving ---- */

static mesh_err receive_hold(world *w, mesh_peer from, uint32_t shard, uint64_t index, uint64_t first)
{
    Mesh__StateHold msg = MESH__STATE_HOLD__INIT;
    msg.shard = shard;
    msg.index = index;
    return store_log_retention_receive(w->hold, from, &msg, first, w->now);
}

/* Returns the lowest index of all active holds (requests to retain the log). */
static uint64_t lowest(world *w, uint64_t first)
{
    store_log_hold holds[MESH_REPLICAS_MAX];
    uint64_t least = STORE_LOG_RETENTION_NONE;
    size_t n = store_log_retention_holds(w->hold, first, w->now, holds);
    for (size_t i = 0; i < n; i++) {
        least = holds[i].index < least ? holds[i].index : least;
    }
    return least;
}

TEST(hold_falls_back_to_the_tail_once_its_index_is_compacted)
{
    world *w = world_new();
    Mesh__StateHold msg = MESH__STATE_HOLD__INIT;
    msg.shard = SHARD;
    msg.index = 10;
    msg.tail = 500;
    assert_int_equal(store_log_retention_receive(w->hold, S2, &msg, 400, w->now), MESH_OK);
    assert_int_equal(lowest(w, 10), 10);
    assert_int_equal(lowest(w, 11), 500);
    assert_int_equal(lowest(w, 501), STORE_LOG_RETENTION_NONE);
    msg.tail = STORE_LOG_RETENTION_NONE;
    assert_int_equal(store_log_retention_receive(w->hold, S2, &msg, 400, w->now), MESH_MALFORMED);
    world_destroy(w);
}

TEST(hold_expires_unless_renewed)
{
    world *w = world_new();
    assert_int_equal(lowest(w, 0), STORE_LOG_RETENTION_NONE);
    assert_int_equal(receive_hold(w, S2, SHARD, 50, 10), MESH_OK);
    assert_int_equal(receive_hold(w, S3, SHARD, 70, 10), MESH_OK);
    assert_int_equal(lowest(w, 10), 50);
    w->now.mono += STORE_TRANSFER_GRACE_MS - 1;
    assert_int_equal(receive_hold(w, S3, SHARD, 71, 10), MESH_OK); /* renewed */
    assert_int_equal(lowest(w, 10), 50);
    w->now.mono++;
    assert_int_equal(lowest(w, 10), 71);
    assert_int_equal(receive_hold(w, S3, SHARD, 0, 10), MESH_OK); /* the replica has caught up */
    assert_int_equal(lowest(w, 10), STORE_LOG_RETENTION_NONE);
    world_destroy(w);
}

TEST(trimmed_index_cannot_be_held)
{
    world *w = world_new();
    assert_int_equal(receive_hold(w, S2, SHARD, 100, 100), MESH_OK);
    assert_int_equal(lowest(w, 100), 100);
    /* S2 asks for index 5, which is already trimmed, so its hold at 100 remains. */
    assert_int_equal(receive_hold(w, S2, SHARD, 5, 100), MESH_OK);
    assert_int_equal(lowest(w, 100), 100);
    /* Once the log starts at 101, S2's request to retain it from index 100 is ignored. */
    assert_int_equal(lowest(w, 101), STORE_LOG_RETENTION_NONE);
    assert_int_equal(receive_hold(w, S3, SHARD, 99, 100), MESH_OK);
    assert_int_equal(lowest(w, 100), 100);
    world_destroy(w);
}

TEST(invalid_holds_are_rejected)
{
    world *w = world_new();
    assert_int_equal(receive_hold(w, ELSEWHERE, 0, 50, 0), MESH_MALFORMED);
    assert_int_equal(receive_hold(w, ELSEWHERE, SHARD, 50, 0), MESH_MALFORMED);
    assert_int_equal(receive_hold(w, ROUTER, SHARD, 50, 0), MESH_MALFORMED);
    assert_int_equal(receive_hold(w, OPERATOR, SHARD, 50, 0), MESH_MALFORMED);
    assert_int_equal(receive_hold(w, S1, SHARD, 50, 0), MESH_MALFORMED);
    assert_int_equal(receive_hold(w, S2, 0, 50, 0), MESH_MALFORMED);
    assert_int_equal(receive_hold(w, S2, SHARD, STORE_LOG_RETENTION_NONE, 0), MESH_MALFORMED);
    assert_int_equal(lowest(w, 0), STORE_LOG_RETENTION_NONE);
    world_destroy(w);
}

TEST(holds_are_limited_by_bytes_and_entries)
{
    assert_true(store_log_retention_fits(1000, STORE_LOG_RETENTION_ENTRIES, 1000));
    assert_false(store_log_retention_fits(1001, STORE_LOG_RETENTION_ENTRIES, 1000));
    assert_false(store_log_retention_fits(1000, STORE_LOG_RETENTION_ENTRIES + 1, 1000));
    assert_false(store_log_retention_fits(1, 1, 0)); /* store.log_hold_mib=0 */
}

/* Sends invalid log retention requests (holds) to a store core, which counts them and takes no other action. */
TEST(core_counts_invalid_holds)
{
    char why[256];
    world *w = world_new();
    sim_disk *disk = sim_disk_new("hold", 1);
    store_kv *kv = NULL;
    store_core *core = NULL;
    store_core_conf conf = { .conf = w->conf, .self = S1, .seed = 1 };
    assert_int_equal(store_kv_open("hold", &(store_kv_options){ 0 }, &kv, why, sizeof why), MESH_OK);
    assert_int_equal(store_core_new(&conf, kv, w->now, &core, why, sizeof why), MESH_OK);
    static const struct {
        mesh_peer from;
        uint32_t shard;
        unsigned bad;
    } words[] = {
        { S2, SHARD, 0 }, { S2, 0, 1 }, { ELSEWHERE, SHARD, 1 }, { ROUTER, SHARD, 1 }, { OPERATOR, SHARD, 1 }
    };
    for (size_t i = 0; i < sizeof words / sizeof *words; i++) {
        Mesh__StateHold word = MESH__STATE_HOLD__INIT;
        word.shard = words[i].shard;
        word.index = 9;
        MESH_MSG(msg, STATE_HOLD, state_hold, &word);
        mesh_buf packed = { 0 };
        mesh_wire_pack(&msg, &packed);
        uint64_t before = mesh_stats_get(store_core_stats(core), STORE_M_BAD_MESSAGES);
        store_core_message(core, words[i].from, &msg, mesh_buf_slice(&packed), w->now, w->out);
        assert_int_equal(mesh_stats_get(store_core_stats(core), STORE_M_BAD_MESSAGES) - before, words[i].bad);
        mesh_buf_fini(&packed);
    }
    store_core_destroy(&core);
    store_kv_close(&kv);
    sim_disk_destroy(&disk);
    world_destroy(w);
}

/* A store creates a new store_core whenever it reopens its database. The counter metrics must keep their values, but
 * the gauges are reset. */
TEST(counters_outlive_a_core)
{
    char why[256];
    world *w = world_new();
    mesh_stats *stats = store_metrics_new();
    sim_disk *disk = sim_disk_new("hold", 1);
    for (uint64_t i = 0; i < 2; i++) {
        store_kv *kv = NULL;
        store_core *core = NULL;
        store_core_conf conf = { .conf = w->conf, .self = S1, .seed = 1, .stats = stats };
        assert_int_equal(store_kv_open("hold", &(store_kv_options){ 0 }, &kv, why, sizeof why), MESH_OK);
        assert_int_equal(store_core_new(&conf, kv, w->now, &core, why, sizeof why), MESH_OK);
        assert_int_equal(mesh_stats_get(store_core_stats(core), STORE_M_COPIES), i);
        assert_int_equal(mesh_stats_get(store_core_stats(core), STORE_M_VOTES), 0);
        Mesh__StateAsk ask = MESH__STATE_ASK__INIT; /* rejected, because this store is empty */
        ask.cluster = "parley";
        ask.shard = SHARD;
        ask.wanted = 5;
        ask.chunk = 1;
        MESH_MSG(msg, STATE_ASK, state_ask, &ask);
        msg.corr = i + 1;
        store_core_message(core, S2, &msg, (mesh_slice){ (const uint8_t *)"", 0 }, w->now, w->out);
        (void)store_core_turn(core, w->now, w->out);
        mesh_stats_add(stats, STORE_M_COPIES, 1);
        mesh_stats_set(stats, STORE_M_VOTES, 1);
        store_core_destroy(&core);
        store_kv_close(&kv);
        assert_int_equal(mesh_stats_get(stats, STORE_M_COPY_REFUSED), i + 1);
    }
    mesh_stats_destroy(&stats);
    sim_disk_destroy(&disk);
    world_destroy(w);
}
