/* Retention, offloads and retries while the clock of a shard's leader jumps, and all other clocks are right. */
#include "mesh/text/ulid.h"
#include "mesh/version.h"
#include "store/core/core_state.h"
#include "tests/simulation/scenario.h"
#include "tests/simulator/cold.h"
#include "tests/simulator/impl.h"

#define HOUR_MS (3600 * 1000LL)
#define DAY_MS (24 * HOUR_MS)
#define KEEP_DAYS 5
#define SCAN_MS 15000 /* in this time, even a new leader ticks and scans */
#define SENDS_MAX 256

typedef struct world {
    sim *s;
    sim_bucket *bucket;
    sim_client *ann, *bob;
    char chat[100];
    struct {
        char id[40];
        uint64_t seq;
        mesh_ms at; /* the true time */
    } sends[SENDS_MAX];
    size_t n;
} world;

static const Client__Sent *send_with(const world *w, char *id)
{
    Client__Send send = CLIENT__SEND__INIT;
    Client__Request request = CLIENT__REQUEST__INIT;
    send.to = w->bob->user;
    send.client_msg_id = send.body = id;
    request.body_case = CLIENT__REQUEST__BODY_SEND;
    request.send = &send;
    return scenario_acked(w->s, sim_ask(w->ann, &request, true), 60000);
}

static void send_some(world *w)
{
    for (int i = 0; i < 4; i++, w->n++) {
        assert_true(w->n < SENDS_MAX);
        w->sends[w->n].at = sim_time(w->s).wall;
        mesh_ulid_format((uint64_t)w->sends[w->n].at, 0, w->n, w->sends[w->n].id);
        const Client__Sent *sent = send_with(w, w->sends[w->n].id);
        assert_false(sent->dup);
        w->sends[w->n].seq = sent->seq;
        snprintf(w->chat, sizeof w->chat, "default/%s", sent->chat);
    }
}

static void start(world *w, sim_conf conf)
{
    conf.edges = conf.routers = 1;
    conf.shards = 2;
    conf.keep_days = KEEP_DAYS;
    conf.no_readers = conf.no_search_index = true;
    *w = (world){ .bucket = sim_bucket_new(conf.seed) };
    conf.bucket = w->bucket;
    w->s = sim_new(conf);
    w->ann = scenario_connect(w->s, "ann", "phone", "edge1");
    w->bob = scenario_connect(w->s, "bob", "phone", "edge1");
    send_some(w);
    sim_run(w->s, SCAN_MS);
}

static void end(world *w)
{
    sim_settle(w->s);
    sim_check_replicas(w->s);
    assert_string_equal(sim_violations(w->s), "");
    sim_destroy(&w->s);
    sim_bucket_destroy(&w->bucket);
}

static const store_chat *state_of(const world *w)
{
    char leader[32];
    store_chat *chat;
    scenario_leader(w->s, sim_shard(w->s, w->chat), leader);
    assert_int_equal(store_chats_get(sim_store_at(w->s, leader)->fsm->chats, w->chat, &chat), MESH_OK);
    return chat;
}

static void pass_day(const world *w)
{
    sim_bye(w->ann);
    sim_bye(w->bob);
    sim_age(w->s, 1);
    sim_settle(w->s);
    sim_run(w->s, SCAN_MS);
}

static void move_chat(const world *w)
{
    const uint32_t to = 1 - sim_shard(w->s, w->chat);
    assert_true(sim_move_slot(w->s, sim_slot(w->s, w->chat), to));
    WITHIN(w->s, 60000, sim_shard(w->s, w->chat) == to && !sim_moving(w->s));
}

/* Checks that all messages of the retention period exist, and retries some of them. */
static void assert_none_early(world *w)
{
    for (size_t i = 0; i < w->n; i++) {
        if (sim_time(w->s).wall - w->sends[i].at >= KEEP_DAYS * DAY_MS) {
            continue;
        }
        assert_true(w->sends[i].seq > state_of(w)->expired_seq);
        if (sim_random(w->s, 8) == 0) {
            const Client__Sent *sent = send_with(w, w->sends[i].id);
            assert_true(sent->dup);
            assert_int_equal(sent->seq, w->sends[i].seq);
        }
    }
}

/* Returns the seq of the last message that is at least this old, or 0. */
static uint64_t last_older_than(const world *w, mesh_ms age)
{
    uint64_t seq = 0;
    for (size_t i = 0; i < w->n && sim_time(w->s).wall - w->sends[i].at >= age; i++) {
        seq = w->sends[i].seq;
    }
    return seq;
}

/* Sends and retries messages under a wrong clock. The error ends with a correction, a failover or a slot move. */
static void run_with_error(world *w, mesh_ms error)
{
    char leader[32];
    scenario_leader(w->s, sim_shard(w->s, w->chat), leader);
    sim_clock_set_error(w->s, leader, error);
    send_some(w);
    sim_run(w->s, 2000);
    assert_none_early(w);
    const uint64_t choice = sim_random(w->s, 3);
    if (choice == 0) {
        sim_kill(w->s, leader);
        sim_start(w->s, leader);
    } else if (choice == 1) {
        move_chat(w);
    }
    sim_clock_set_error(w->s, leader, 0);
    send_some(w);
    sim_run(w->s, SCAN_MS);
}

TEST(messages_are_offloaded_and_expire_on_time_while_the_clock_of_the_leader_jumps)
{
    const mesh_ms errors[] = { 365 * DAY_MS, -30 * DAY_MS, 3 * DAY_MS, -20 * HOUR_MS };
    for (uint64_t seed = 1; seed <= 4; seed++) {
        world w;
        start(&w, (sim_conf){ .seed = seed, .replicas = 3 });
        for (unsigned day = 0; day < 12; day++) {
            pass_day(&w);
            run_with_error(&w, errors[(seed + day) % 4]);
            sim_cold_offload_all(w.s);
            assert_true(state_of(&w)->cold_seq >= last_older_than(&w, 2 * DAY_MS));
            assert_true(state_of(&w)->expired_seq >= last_older_than(&w, (KEEP_DAYS + 2) * DAY_MS));
            assert_none_early(&w);
        }
        end(&w);
    }
}

/* To the first shard, the right clock looks like a forward jump, as after a month without power. */
TEST(messages_do_not_age_by_moving_to_a_shard_that_trusts_a_later_time)
{
    world w;
    char leader[32];
    start(&w, (sim_conf){ .seed = 5, .replicas = 1 });
    scenario_leader(w.s, sim_shard(w.s, w.chat), leader);
    const store_fsm *other = sim_store_at(w.s, sim_leader(w.s, 1 - sim_shard(w.s, w.chat)))->fsm;
    sim_age(w.s, 0);
    sim_bye(w.ann);
    sim_bye(w.bob);
    for (int day = 1; day <= 30; day++) {
        sim_clock_jump(w.s, DAY_MS);
        sim_clock_set_error(w.s, leader, -day * DAY_MS);
        WITHIN(w.s, 120000, other->retention_clock.ms + HOUR_MS > (uint64_t)sim_time(w.s).wall);
    }
    sim_clock_set_error(w.s, leader, 0);
    sim_settle(w.s);
    send_some(&w);
    move_chat(&w);
    sim_clock_jump(w.s, DAY_MS);
    WITHIN(w.s, 120000, state_of(&w)->expired_seq > 0);
    assert_none_early(&w);
    end(&w);
}

TEST(blocks_of_level_13_still_recognize_retries)
{
    world w;
    const sim_conf conf = { .seed = 6, .replicas = 3, .has_operator = true, .data_level = STORE_GROUP_LEVEL_V1_3 };
    start(&w, conf);
    sim_cold_offload_all(w.s);
    assert_true(sim_cold_blocks(w.s) > 0);
    sim_upgrade_data(w.s);
    sim_run(w.s, SCAN_MS);
    sim_settle(w.s);
    assert_int_equal(sim_store_at(w.s, sim_leader(w.s, 1))->fsm->level, STORE_GROUP_LEVEL_MIN);
    run_with_error(&w, 365 * DAY_MS);
    for (size_t i = 0; i < w.n; i++) {
        assert_int_equal(send_with(&w, w.sends[i].id)->seq, w.sends[i].seq);
    }
    assert_int_equal(state_of(&w)->cold_ids, 0);
    end(&w);
}
