/* Tests that `read.all` and the login of a new device cost what has changed, and miss no chat. */
#include "mesh/base/rand.h"
#include "store/apply/model/fsm_state.h"
#include "store/apply/notice/notice.h"
#include "store/recovery/salvage.h"
#include "tests/fixtures/store/subscribers.h"
#include "tests/fixtures/store/two_shards.h"

enum { FEW = 100, MANY = STORE_SCAN_ROWS + 500 };

static char *customer(harness *r, unsigned n)
{
    char name[16];
    snprintf(name, sizeof name, "u%u", n);
    return mesh_arena_strdup(r->arena, name);
}

static char *chat_of(harness *r, unsigned n)
{
    return fixture_direct(r, customer(r, n), "bob");
}

/* The post_ functions only add a request to the next log entry. */
static void post_message(harness *r, const char *from, const char *to)
{
    Mesh__Send send = fixture_send_body(r, from, fixture_direct(r, from, to), to, fixture_id(r), "text");
    MESH_MSG(msg, SEND, send, &send);
    msg.key = send.chat;
    fixture_post(r, FIXTURE_R1, &msg);
}

static void post_state(harness *r, Mesh__StateOp op, char *chat)
{
    Mesh__StateSet set = MESH__STATE_SET__INIT;
    set.user = fixture_qualify(r, "bob");
    set.op = op;
    set.chat = chat;
    set.number = chat[0] != '\0';
    MESH_MSG(msg, STATE_SET, state_set, &set);
    msg.key = set.user;
    fixture_post(r, FIXTURE_R1, &msg);
}

/* Runs the queued steps too, which return through the router. */
static void settle(harness *r)
{
    fixture_run(r);
    for (size_t i = 0; i < r->n_seen; i++) {
        if (r->seen[i].msg->body_case == MESH__MSG__BODY_DELIVER) {
            fixture_relay(r, r->seen[i].to, r->seen[i].msg->deliver, false);
        }
    }
    fixture_clear_seen(r);
}

static void write_to_bob(harness *r, unsigned first, unsigned end)
{
    for (unsigned i = first; i < end; i++) {
        post_message(r, customer(r, i), "bob");
        if (i % 100 == 99 || i + 1 == end) {
            settle(r);
        }
    }
}

static uint64_t work(harness *r)
{
    return mesh_stats_get(store_core_stats(r->core), STORE_M_WORK);
}

/* These two functions return their work. */
static uint64_t read_all(harness *r)
{
    const uint64_t before = work(r);
    ASSERT_KIND(fixture_set(r, "bob", MESH__STATE_OP__STATE_READ_ALL, "", 0), DONE);
    settle(r);
    return work(r) - before;
}

static uint64_t log_in(harness *r, const char *device)
{
    const uint64_t before = work(r);
    Mesh__Attach attach = MESH__ATTACH__INIT;
    attach.session = ++r->corr;
    attach.fresh = attach.receipts = true;
    ASSERT_KIND(fixture_attach(r, &attach, "bob", device), ATTACHED);
    settle(r);
    return work(r) - before;
}

/* Bob has read all of his chats, on one device. */
static harness *agent_new(unsigned chats)
{
    harness *r = fixture_ready();
    write_to_bob(r, 0, chats);
    log_in(r, "first");
    read_all(r);
    return r;
}

static const Mesh__UnreadTotals *totals(harness *r)
{
    Mesh__UnreadAsk ask = MESH__UNREAD_ASK__INIT;
    MESH_MSG(msg, UNREAD_ASK, unread_ask, &ask);
    msg.key = ask.user = fixture_qualify(r, "bob");
    const Mesh__Msg *answer;
    do {
        answer = fixture_call(r, &msg);
        ASSERT_KIND(answer, UNREAD_TOTALS);
    } while (answer->unread_totals->loading);
    return answer->unread_totals;
}

/* Changes enough other chats to close those that are open. */
static void close_chats(harness *r, unsigned first)
{
    write_to_bob(r, first, first + (unsigned)store_fsm_totals_limits.open_chats);
}

/* ---- read.all ---- */

static uint64_t work_of_reading_one(unsigned chats)
{
    harness *r = agent_new(chats);
    write_to_bob(r, 1, 2);
    const uint64_t units = read_all(r);
    assert_int_equal(totals(r)->unread, 0);
    fixture_destroy(r);
    return units;
}

TEST(read_all_costs_the_same_among_many_chats)
{
    assert_in_range(work_of_reading_one(MANY), 1, 2 * work_of_reading_one(FEW));
}

TEST(read_all_finds_more_chats_than_one_step_visits)
{
    harness *r = agent_new(400);
    write_to_bob(r, 50, 50 + 5 * STORE_SCAN_CHATS / 2);
    assert_int_equal(totals(r)->unread, 5 * STORE_SCAN_CHATS / 2);
    assert_int_equal(totals(r)->n_to_verify, 0);
    read_all(r);
    assert_int_equal(totals(r)->unread, 0);
    assert_int_equal(fixture_rows(r, "T"), 1);
    fixture_destroy(r);
}

TEST(index_is_not_written_before_the_first_read_all)
{
    harness *r = fixture_ready();
    write_to_bob(r, 0, FEW);
    assert_int_equal(fixture_rows(r, "T"), 1);
    fixture_destroy(r);
}

TEST(read_all_finds_a_chat_that_is_only_marked_as_unread)
{
    harness *r = agent_new(FEW);
    ASSERT_KIND(fixture_set(r, "bob", MESH__STATE_OP__STATE_UNREAD, chat_of(r, 1), 1), DONE);
    close_chats(r, 50);
    read_all(r);
    assert_false(fixture_chat_state(r, "bob", chat_of(r, 1))->marked_unread);
    fixture_destroy(r);
}

TEST(read_all_reaches_the_head_of_a_channel_without_a_notice)
{
    harness *r = agent_new(FEW);
    ASSERT_KIND(subscribers_create(r, "ann", "news", "bob"), SENT);
    settle(r);
    for (unsigned round = 0; round < 2; round++) {
        read_all(r);
        close_chats(r, 10 * round);
        const uint64_t seq = fixture_post_text(r, "ann", "news", "a post")->sent->seq;
        read_all(r);
        assert_int_equal(fixture_chat_state(r, "bob", fixture_qualify(r, "news"))->read_seq, seq);
    }
    fixture_destroy(r);
}

TEST(index_is_built_for_chats_from_below_its_level)
{
    fixture_at_level(STORE_GROUP_LEVEL_V2 - 1);
    harness *r = agent_new(FEW);
    write_to_bob(r, 0, 20);
    assert_int_equal(fixture_rows(r, "T"), 1);
    fixture_raise_level(r, STORE_GROUP_LEVEL_V2);
    read_all(r);
    assert_int_equal(totals(r)->unread, 0);
    write_to_bob(r, 20, 40);
    assert_true(fixture_rows(r, "T") > 1);
    fixture_destroy(r);
}

TEST(index_is_rebuilt_after_a_restore)
{
    harness *r = agent_new(FEW);
    write_to_bob(r, 0, 20);
    store_kv_batch *batch = store_kv_batch_new();
    assert_int_equal(store_salvage_era_row(r->kv, 4711, NULL, batch), MESH_OK);
    (void)store_kv_write(r->kv, batch, true);
    store_kv_batch_destroy(&batch);
    fixture_run(r);
    fixture_close(r);
    fixture_open(r);
    fixture_run(r);
    assert_int_equal(fixture_rows(r, "T"), 0);
    read_all(r);
    assert_int_equal(totals(r)->unread, 0);
    fixture_destroy(r);
}

TEST(index_moves_with_its_slot)
{
    pair *p = pair_new();
    const char *bob = fixture_qualify(p->shards[0], "bob");
    harness *from = pair_of(p, bob);
    for (unsigned i = 0; i < FEW + 20; i++) {
        fixture_send_direct(pair_of(p, chat_of(from, i % FEW)), customer(from, i % FEW), "bob", "text");
        pair_settle(p);
        if (i + 1 == FEW) {
            ASSERT_KIND(fixture_set(from, "bob", MESH__STATE_OP__STATE_READ_ALL, "", 0), DONE);
            pair_settle(p);
        }
    }
    const unsigned shard = from == p->shards[0];
    pair_move(p, bob, shard);
    assert_int_equal(totals(p->shards[shard])->unread, 20);
    ASSERT_KIND(fixture_set(p->shards[shard], "bob", MESH__STATE_OP__STATE_READ_ALL, "", 0), DONE);
    pair_settle(p);
    assert_int_equal(totals(p->shards[shard])->unread, 0);
    pair_destroy(p);
}

enum { RANDOM_CHATS = 12, RANDOM_ENTRIES = 150 };

static void post_random(harness *r, mesh_rand *rand)
{
    const unsigned n = (unsigned)mesh_rand_below(rand, RANDOM_CHATS);
    switch (mesh_rand_below(rand, 8)) {
    case 0:
        post_state(r, MESH__STATE_OP__STATE_READ_ALL, (char *)"");
        break;
    case 1:
        post_message(r, "bob", customer(r, n));
        break;
    case 2:
        post_state(r, MESH__STATE_OP__STATE_UNREAD, chat_of(r, n));
        break;
    case 3:
    case 4:
        post_state(r, MESH__STATE_OP__STATE_ARCHIVE, chat_of(r, n));
        break;
    default:
        post_message(r, customer(r, n), "bob");
    }
}

/* Applies log entries with several requests each, and records the state of each chat after each entry. */
static void play(uint64_t seed, uint64_t min_chats, uint64_t states[RANDOM_ENTRIES][RANDOM_CHATS])
{
    const store_totals_limits limits = store_fsm_totals_limits;
    store_fsm_totals_limits = (store_totals_limits){ .min_chats = min_chats, .open_chats = 1, .load_chats = 2 };
    mesh_rand rand = { seed };
    harness *r = fixture_ready();
    log_in(r, "first");
    for (unsigned entry = 0; entry < RANDOM_ENTRIES; entry++) {
        for (uint64_t n = 1 + mesh_rand_below(&rand, 6); n > 0; n--) {
            post_random(r, &rand);
        }
        settle(r);
        for (unsigned i = 0; i < RANDOM_CHATS; i++) {
            const Mesh__ChatState *state = fixture_chat_state(r, "bob", chat_of(r, i));
            states[entry][i] = 2 * state->read_seq + (state->marked_unread ? 1 : 0);
        }
    }
    fixture_destroy(r);
    store_fsm_totals_limits = limits;
}

TEST(read_all_has_the_same_results_with_and_without_the_index)
{
    static uint64_t scanned[RANDOM_ENTRIES][RANDOM_CHATS], indexed[RANDOM_ENTRIES][RANDOM_CHATS];
    for (uint64_t seed = 1; seed <= 4; seed++) {
        play(seed, RANDOM_CHATS + 1, scanned);
        play(seed, seed, indexed);
        assert_memory_equal(scanned, indexed, sizeof scanned);
    }
}

TEST(read_all_finds_the_changes_of_its_own_log_entry)
{
    harness *r = agent_new(FEW);
    write_to_bob(r, 0, 1);
    post_state(r, MESH__STATE_OP__STATE_UNREAD, chat_of(r, 1));
    for (unsigned i = 0; i < store_fsm_totals_limits.open_chats; i++) { /* closes chat 0 */
        post_state(r, MESH__STATE_OP__STATE_ARCHIVE, chat_of(r, 50 + i));
    }
    post_state(r, MESH__STATE_OP__STATE_READ_ALL, (char *)"");
    settle(r);
    assert_int_equal(fixture_chat_state(r, "bob", chat_of(r, 0))->read_seq, 2);
    assert_false(fixture_chat_state(r, "bob", chat_of(r, 1))->marked_unread);
    fixture_destroy(r);
}

/* ---- a new device ---- */

static void assert_delivered(harness *r, unsigned n, uint64_t seq)
{
    assert_string_equal(fixture_receipts(r, customer(r, n), chat_of(r, n), seq), "bob:got");
}

static uint64_t work_of_a_new_device(unsigned chats)
{
    harness *r = agent_new(chats);
    write_to_bob(r, 1, 2);
    const uint64_t units = log_in(r, "second");
    assert_delivered(r, 1, 2);
    fixture_destroy(r);
    return units;
}

TEST(new_device_costs_the_same_among_many_chats)
{
    assert_in_range(work_of_a_new_device(MANY), 1, 2 * work_of_a_new_device(FEW));
}

TEST(new_device_scans_all_chats_below_level_16)
{
    fixture_at_level(STORE_GROUP_LEVEL_V2 - 1);
    assert_true(work_of_a_new_device(FEW) > FEW);
}

TEST(new_device_confirms_the_last_entry_of_each_changed_chat)
{
    harness *r = agent_new(300);
    write_to_bob(r, 0, 150);
    write_to_bob(r, 140, 160);
    assert_string_equal(fixture_receipts(r, "u0", chat_of(r, 0), 2), "bob:-");
    log_in(r, "second");
    for (unsigned i = 0; i < 160; i++) {
        assert_delivered(r, i, i >= 140 && i < 150 ? 3 : 2);
    }
    fixture_destroy(r);
}

TEST(new_device_confirms_entries_that_the_inbox_has_lost)
{
    harness *r = agent_new(FEW);
    write_to_bob(r, 0, 3);
    store_key key;
    const char *bob = fixture_qualify(r, "bob");
    store_key_inbox(&key, mesh_id_slot(mesh_conf_hash_key(r->conf), bob), bob, FEW + 2);
    store_kv_batch *batch = store_kv_batch_new();
    store_kv_batch_delete(batch, store_key_slice(&key));
    (void)store_kv_write(r->kv, batch, true);
    store_kv_batch_destroy(&batch);
    fixture_run(r);
    log_in(r, "second");
    for (unsigned i = 0; i < 3; i++) {
        assert_delivered(r, i, 2);
    }
    fixture_destroy(r);
}
