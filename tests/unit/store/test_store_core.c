/* The store core, asked through messages: its start, sends, and what it refuses. */
#include "store/consensus/consensus.h"
#include "tests/fixtures/store/store.h"

static Mesh__History before(uint64_t seq, uint32_t limit)
{
    Mesh__History h = MESH__HISTORY__INIT;
    h.before = seq;
    h.limit = limit;
    return h;
}

/* ---- start ---- */

static void new_database_gets_an_era_first(void **state)
{
    (void)state;
    rig *r = rig_new();
    Mesh__Send send = rig_send_body(r, "ann", rig_direct(r, "ann", "bob"), "bob", "a", "hi");
    MESH_MSG(msg, SEND, send, &send);
    msg.key = send.chat;
    uint64_t corr = rig_post(r, RIG_R1, &msg);
    ASSERT_FAULT(rig_answer(r, corr), FAULT_UNAVAILABLE);
    rig_run(r);
    Mesh__Msg *answer = rig_hello(r, "ann", "phone", 0, UINT64_MAX);
    ASSERT_KIND(answer, ATTACHED);
    uint64_t era = answer->attached->era;
    assert_int_not_equal(era, 0);
    rig_close(r);
    rig_open(r);
    rig_run(r);
    assert_int_equal(rig_hello(r, "ann", "phone", 0, UINT64_MAX)->attached->era, era);
    rig_destroy(r);
}

static void data_of_another_cluster_is_refused(void **state)
{
    (void)state;
    rig *r = rig_ready();
    rig_close(r);
    char why[256] = "";
    assert_int_equal(mesh_conf_set(r->conf, "cluster.name", "other"), MESH_OK);
    store_kv_options options = { 0 };
    assert_int_equal(store_kv_open("/rig", &options, &r->kv, why, sizeof why), MESH_OK);
    store_core_conf conf = { .conf = r->conf, .self = RIG_STORE, .seed = 7 };
    assert_int_equal(store_core_new(&conf, r->kv, r->now, &r->core, why, sizeof why), MESH_CONFLICT);
    assert_int_not_equal(why[0], '\0');
    rig_destroy(r);
}

/* ---- send ---- */

static void first_message_makes_the_direct_chat(void **state)
{
    (void)state;
    rig *r = rig_ready();
    char *chat = rig_direct(r, "ann", "bob");
    Mesh__Msg *answer = rig_send(r, "ann", chat, "bob", "a", "hi");
    ASSERT_KIND(answer, SENT);
    assert_int_equal(answer->sent->seq, 1);
    assert_string_equal(answer->sent->durable, "disk");
    assert_string_equal(answer->sent->chat, chat);
    assert_string_equal(answer->sent->client_msg_id, "a");
    assert_false(answer->sent->dup);
    assert_int_equal(answer->sent->ts_ms, RIG_WALL);
    assert_int_equal(answer->sent->id >> 22, RIG_WALL);
    Mesh__Sent *second = rig_send(r, "bob", chat, NULL, "a", "hello")->sent; /* the same id of another sender */
    assert_int_equal(second->seq, 2);
    assert_true(second->id > answer->sent->id);
    rig_destroy(r);
}

static void ids_grow_when_the_clock_goes_back(void **state)
{
    (void)state;
    rig *r = rig_ready();
    uint64_t first = rig_say(r, "ann", "bob", "1")->id;
    r->now.wall -= 3600 * 1000;
    uint64_t second = rig_say(r, "ann", "bob", "2")->id;
    assert_true(second > first);
    rig_close(r);
    rig_open(r);
    rig_run(r);
    assert_true(rig_say(r, "ann", "bob", "3")->id > second);
    rig_destroy(r);
}

static void a_repeated_send_is_answered_from_the_first(void **state)
{
    (void)state;
    rig *r = rig_ready();
    char *chat = rig_direct(r, "ann", "bob");
    Mesh__Sent *first = rig_send(r, "ann", chat, "bob", "a", "hi")->sent;
    rig_say(r, "bob", "ann", "in between");
    Mesh__Sent *again = rig_send(r, "ann", chat, "bob", "a", "hi")->sent;
    assert_true(again->dup);
    assert_int_equal(again->seq, first->seq);
    assert_int_equal(again->id, first->id);
    assert_int_equal(again->ts_ms, first->ts_ms);
    ASSERT_FAULT(rig_send(r, "ann", chat, "bob", "a", "ho"), FAULT_CONFLICT);

    Mesh__Send renamed = rig_send_body(r, "ann", chat, "bob", "a", "hi");
    renamed.user_name = mesh_arena_strdup(r->arena, "Ann B.");
    MESH_MSG(msg, SEND, send, &renamed);
    msg.key = chat;
    assert_true(rig_ask(r, &msg)->sent->dup);
    rig_destroy(r);
}

static void the_same_send_twice_in_one_entry_is_stored_once(void **state)
{
    (void)state;
    rig *r = rig_ready();
    char *chat = rig_direct(r, "ann", "bob");
    Mesh__Send send = rig_send_body(r, "ann", chat, "bob", "a", "hi");
    MESH_MSG(msg, SEND, send, &send);
    msg.key = chat;
    uint64_t one = rig_post(r, RIG_R1, &msg);
    uint64_t two = rig_post(r, RIG_R2, &msg);
    rig_run(r);
    assert_int_equal(rig_answer(r, one)->sent->seq, 1);
    assert_false(rig_answer(r, one)->sent->dup);
    assert_int_equal(rig_answer(r, two)->sent->seq, 1);
    assert_true(rig_answer(r, two)->sent->dup);
    assert_int_equal(rig_rows(r, "m"), 1);
    rig_destroy(r);
}

static void nothing_is_acked_before_it_is_synced(void **state)
{
    (void)state;
    rig *r = rig_ready();
    Mesh__Send send = rig_send_body(r, "ann", rig_direct(r, "ann", "bob"), "bob", "a", "hi");
    MESH_MSG(msg, SEND, send, &send);
    msg.key = send.chat;
    uint64_t corr = rig_post(r, RIG_R1, &msg);
    for (int i = 0; i < 5; i++) {
        rig_turn(r);
        assert_null(rig_answer(r, corr));
    }
    sim_disk_flush(r->disk);
    rig_turn(r);
    assert_non_null(rig_answer(r, corr));
    rig_destroy(r);
}

static void sends_gather_while_others_are_written(void **state)
{
    (void)state;
    rig *r = rig_ready();
    uint64_t entries = mesh_stats_get(store_core_stats(r->core), STORE_M_ENTRIES);
    for (int i = 0; i < 100; i++) {
        Mesh__Send send = rig_send_body(r, "ann", rig_direct(r, "ann", "bob"), "bob", rig_id(r), "hi");
        MESH_MSG(msg, SEND, send, &send);
        msg.key = send.chat;
        rig_post(r, RIG_R1, &msg);
        rig_turn(r);
    }
    assert_false(store_core_quiet(r->core));
    rig_run(r);
    assert_true(store_core_quiet(r->core));
    assert_int_equal(rig_rows(r, "m"), 100);
    assert_int_equal(mesh_stats_get(store_core_stats(r->core), STORE_M_ENTRIES) - entries,
                     5); /* 4 with one, 1 with 96 */
    rig_destroy(r);
}

static void who_may_not_send_finds_nothing(void **state)
{
    (void)state;
    rig *r = rig_ready();
    char *chat = rig_direct(r, "ann", "bob");
    ASSERT_FAULT(rig_send(r, "ann", chat, NULL, "a", "no such chat"), FAULT_NOT_FOUND);
    ASSERT_FAULT(rig_send(r, "ann", chat, "eve", "a", "not of these two"), FAULT_INVALID);
    rig_say(r, "ann", "bob", "hi");
    ASSERT_FAULT(rig_send(r, "eve", chat, "bob", "a", "stranger"), FAULT_NOT_FOUND);
    ASSERT_FAULT(rig_send(r, "eve", rig_q(r, "g1"), NULL, "a", "no group"), FAULT_NOT_FOUND);
    assert_int_equal(rig_rows(r, "m"), 1);
    assert_int_equal(rig_say(r, "ann", "ann", "a note")->seq, 1);
    rig_destroy(r);
}

/* ---- what is refused ---- */

static void nonsense_is_counted_and_dropped(void **state)
{
    (void)state;
    rig *r = rig_ready();
    uint64_t bad = mesh_stats_get(store_core_stats(r->core), STORE_M_BAD_MESSAGES);
    Mesh__Send good = rig_send_body(r, "ann", rig_direct(r, "ann", "bob"), "bob", "a", "hi");
    Mesh__Send sends[6];
    for (int i = 0; i < 6; i++) {
        sends[i] = good;
    }
    char *key = good.chat;
    static char empty[] = "", bare[] = "ann", other[] = "other/bob", bad_id[] = "a b";
    sends[0].user = bare;
    sends[1].user = empty;
    sends[2].peer = other; /* another tenant's */
    sends[3].client_msg_id = empty;
    sends[4].client_msg_id = bad_id;
    sends[5].chat = other;
    for (int i = 0; i < 6; i++) {
        MESH_MSG(msg, SEND, send, &sends[i]);
        msg.key = key;
        ASSERT_FAULT(rig_ask(r, &msg), FAULT_MALFORMED);
    }
    MESH_MSG(unkeyed, SEND, send, &good);
    ASSERT_FAULT(rig_ask(r, &unkeyed), FAULT_MALFORMED);
    Mesh__Genesis genesis = MESH__GENESIS__INIT; /* only the store says this, and only to itself */
    MESH_MSG(own, GENESIS, genesis, &genesis);
    ASSERT_FAULT(rig_ask(r, &own), FAULT_MALFORMED);
    MESH_MSG(edge, SEND, send, &good);
    edge.key = key;
    ASSERT_FAULT(rig_ask_from(r, RIG_EDGE, &edge), FAULT_MALFORMED);
    Mesh__Append append_bad = MESH__APPEND__INIT; /* no entry */
    MESH_MSG(hollow, APPEND, append, &append_bad);
    ASSERT_FAULT(rig_ask(r, &hollow), FAULT_MALFORMED);
    rig_forget(r);
    hollow.corr = 0;
    rig_give(r, RIG_R1, &hollow);
    rig_run(r);
    assert_int_equal(r->n_seen, 0);
    assert_int_equal(mesh_stats_get(store_core_stats(r->core), STORE_M_BAD_MESSAGES) - bad, 11);
    assert_int_equal(rig_rows(r, "m"), 0);
    rig_destroy(r);
}

static void without_space_writes_are_refused_and_reads_go_on(void **state)
{
    (void)state;
    rig *r = rig_ready();
    rig_say(r, "ann", "bob", "hi");
    store_core_set_space(r->core, false);
    char *chat = rig_direct(r, "ann", "bob");
    ASSERT_FAULT(rig_send(r, "ann", chat, "bob", "x", "hi"), FAULT_DISK_FULL);
    ASSERT_KIND(rig_history(r, "ann", chat, before(0, 5)), PAGE);
    ASSERT_KIND(rig_hello(r, "ann", "phone", 0, UINT64_MAX), ATTACHED);
    store_core_set_space(r->core, true);
    ASSERT_KIND(rig_send(r, "ann", chat, "bob", "x", "hi"), SENT);
    rig_destroy(r);
}

static uint64_t post_for(rig *r, const char *id, uint32_t ttl_ms)
{
    Mesh__Send send = rig_send_body(r, "ann", rig_direct(r, "ann", "bob"), "bob", id, "hi");
    MESH_MSG(msg, SEND, send, &send);
    msg.key = send.chat;
    msg.ttl_ms = ttl_ms;
    return rig_post(r, RIG_R1, &msg);
}

static void what_was_given_up_before_the_log_is_not_stored(void **state)
{
    (void)state;
    rig *r = rig_ready();
    for (unsigned i = 0; i < STORE_PIPELINE; i++) { /* nothing else gets into the log before these are on disk */
        (void)post_for(r, rig_id(r), 0);
        rig_turn(r);
    }
    uint64_t first = post_for(r, "a", 5000), given_up = post_for(r, "b", 1000), last = post_for(r, "c", 5000);
    rig_turn(r);
    r->now.mono += 1000;
    rig_run(r);
    ASSERT_KIND(rig_answer(r, first), SENT);
    assert_null(rig_answer(r, given_up));
    ASSERT_KIND(rig_answer(r, last), SENT);
    assert_int_equal(rig_rows(r, "m"), STORE_PIPELINE + 2);
    Mesh__Msg *again = rig_send(r, "ann", rig_direct(r, "ann", "bob"), "bob", "b", "hi");
    ASSERT_KIND(again, SENT);
    assert_false(again->sent->dup);
    /* an entry of which nothing is left is no entry */
    for (unsigned i = 0; i < STORE_PIPELINE; i++) {
        (void)post_for(r, rig_id(r), 0);
        rig_turn(r);
    }
    given_up = post_for(r, "d", 1000);
    r->now.mono += 1000;
    rig_run(r);
    assert_null(rig_answer(r, given_up));
    assert_int_equal(rig_rows(r, "m"), 2 * STORE_PIPELINE + 3);
    ASSERT_KIND(rig_send(r, "ann", rig_direct(r, "ann", "bob"), "bob", "e", "hi"), SENT);
    rig_destroy(r);
}

static void too_much_at_once_is_busy(void **state)
{
    (void)state;
    rig *r = rig_ready();
    char *text = rig_body(r, 400000);
    uint64_t corr = 0;
    unsigned n = 0;
    for (; n < 60 && (corr == 0 || rig_answer(r, corr) == NULL); n++) {
        Mesh__Send send = rig_send_body(r, "ann", rig_direct(r, "ann", "bob"), "bob", rig_id(r), text);
        MESH_MSG(msg, SEND, send, &send);
        msg.key = send.chat;
        corr = rig_post(r, RIG_R1, &msg);
    }
    ASSERT_FAULT(rig_answer(r, corr), FAULT_BUSY);
    assert_int_equal(n, STORE_BATCH_MAX / 400000 + 2);
    rig_run(r);
    assert_int_equal(rig_rows(r, "m"), n - 1);
    ASSERT_KIND(rig_send(r, "ann", rig_direct(r, "ann", "bob"), "bob", "x", "hi"), SENT);
    rig_destroy(r);
}

static void a_failed_disk_ends_it(void **state)
{
    (void)state;
    rig *r = rig_ready();
    sim_disk_fail(r->disk, MESH_NO_SPACE);
    Mesh__Send send = rig_send_body(r, "ann", rig_direct(r, "ann", "bob"), "bob", "a", "hi");
    MESH_MSG(msg, SEND, send, &send);
    msg.key = send.chat;
    uint64_t corr = rig_post(r, RIG_R1, &msg);
    rig_run(r);
    rig_run(r);
    assert_null(rig_answer(r, corr));
    assert_int_equal(store_core_error(r->core), MESH_NO_SPACE);
    sim_disk_fail(r->disk, MESH_OK);
    rig_close(r);
    rig_open(r);
    rig_run(r);
    ASSERT_KIND(rig_send(r, "ann", rig_direct(r, "ann", "bob"), "bob", "a", "hi"), SENT);
    rig_destroy(r);
}

static void a_router_that_is_gone_gets_no_answer(void **state)
{
    (void)state;
    rig *r = rig_ready();
    Mesh__Send send = rig_send_body(r, "ann", rig_direct(r, "ann", "bob"), "bob", "a", "hi");
    MESH_MSG(msg, SEND, send, &send);
    msg.key = send.chat;
    uint64_t corr = rig_post(r, RIG_R1, &msg);
    rig_turn(r);
    store_core_down(r->core, RIG_R1, r->now, r->out);
    store_core_up(r->core, RIG_R1, 12, r->now, r->out);
    rig_run(r);
    assert_null(rig_answer(r, corr));
    assert_true(rig_send(r, "ann", send.chat, "bob", "a", "hi")->sent->dup);
    rig_destroy(r);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        RIG_TEST(new_database_gets_an_era_first),
        RIG_TEST(data_of_another_cluster_is_refused),
        RIG_TEST(first_message_makes_the_direct_chat),
        RIG_TEST(ids_grow_when_the_clock_goes_back),
        RIG_TEST(a_repeated_send_is_answered_from_the_first),
        RIG_TEST(the_same_send_twice_in_one_entry_is_stored_once),
        RIG_TEST(nothing_is_acked_before_it_is_synced),
        RIG_TEST(sends_gather_while_others_are_written),
        RIG_TEST(who_may_not_send_finds_nothing),
        RIG_TEST(nonsense_is_counted_and_dropped),
        RIG_TEST(without_space_writes_are_refused_and_reads_go_on),
        RIG_TEST(too_much_at_once_is_busy),
        RIG_TEST(what_was_given_up_before_the_log_is_not_stored),
        RIG_TEST(a_failed_disk_ends_it),
        RIG_TEST(a_router_that_is_gone_gets_no_answer),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
