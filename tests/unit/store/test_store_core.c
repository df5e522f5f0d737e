/* Tests the store core through its messages: startup, sends and rejected requests. */
#include "store/consensus/consensus.h"
#include "tests/fixtures/store/store.h"

static Mesh__History before(uint64_t seq, uint32_t limit)
{
    Mesh__History h = MESH__HISTORY__INIT;
    h.before = seq;
    h.limit = limit;
    return h;
}

/* ---- startup ---- */

TEST(new_database_gets_an_era_before_serving)
{
    harness *r = fixture_new();
    Mesh__Send send = fixture_send_body(r, "ann", fixture_direct(r, "ann", "bob"), "bob", "a", "hi");
    MESH_MSG(msg, SEND, send, &send);
    msg.key = send.chat;
    uint64_t corr = fixture_post(r, FIXTURE_R1, &msg);
    ASSERT_FAULT(fixture_find_response(r, corr), FAULT_UNAVAILABLE);
    fixture_with_router(r);
    Mesh__Msg *answer = fixture_hello(r, "ann", "phone", 0, UINT64_MAX);
    ASSERT_KIND(answer, ATTACHED);
    uint64_t era = answer->attached->era;
    assert_int_not_equal(era, 0);
    fixture_close(r);
    fixture_open(r);
    fixture_run(r);
    assert_int_equal(fixture_hello(r, "ann", "phone", 0, UINT64_MAX)->attached->era, era);
    fixture_destroy(r);
}

TEST(data_of_another_cluster_is_rejected)
{
    harness *r = fixture_ready();
    fixture_close(r);
    char why[256] = "";
    assert_int_equal(mesh_conf_set(r->conf, "cluster.name", "other"), MESH_OK);
    store_kv_options options = { 0 };
    assert_int_equal(store_kv_open("/rig", &options, &r->kv, why, sizeof why), MESH_OK);
    store_core_conf conf = { .conf = r->conf, .self = FIXTURE_STORE, .seed = 7 };
    assert_int_equal(store_core_new(&conf, r->kv, r->now, &r->core, why, sizeof why), MESH_CONFLICT);
    assert_int_not_equal(why[0], '\0');
    fixture_destroy(r);
}

/* ---- send ---- */

TEST(first_message_creates_the_direct_chat)
{
    harness *r = fixture_ready();
    char *chat = fixture_direct(r, "ann", "bob");
    Mesh__Msg *answer = fixture_send(r, "ann", chat, "bob", "a", "hi");
    ASSERT_KIND(answer, SENT);
    assert_int_equal(answer->sent->seq, 1);
    assert_string_equal(answer->sent->durable, "disk");
    assert_string_equal(answer->sent->chat, chat);
    assert_string_equal(answer->sent->client_msg_id, "a");
    assert_false(answer->sent->dup);
    assert_int_equal(answer->sent->ts_ms, FIXTURE_WALL);
    assert_int_equal(answer->sent->id >> 22, FIXTURE_WALL);
    /* another sender may use the same client_msg_id */
    Mesh__Sent *second = fixture_send(r, "bob", chat, NULL, "a", "hello")->sent;
    assert_int_equal(second->seq, 2);
    assert_true(second->id > answer->sent->id);
    fixture_destroy(r);
}

TEST(message_ids_increase_when_the_clock_goes_back)
{
    harness *r = fixture_ready();
    uint64_t first = fixture_send_direct(r, "ann", "bob", "1")->id;
    r->now.wall -= 3600 * 1000;
    uint64_t second = fixture_send_direct(r, "ann", "bob", "2")->id;
    assert_true(second > first);
    fixture_close(r);
    fixture_open(r);
    fixture_run(r);
    assert_true(fixture_send_direct(r, "ann", "bob", "3")->id > second);
    fixture_destroy(r);
}

TEST(retried_send_gets_the_original_ack)
{
    harness *r = fixture_ready();
    char *chat = fixture_direct(r, "ann", "bob");
    Mesh__Sent *first = fixture_send(r, "ann", chat, "bob", "a", "hi")->sent;
    fixture_send_direct(r, "bob", "ann", "in between");
    Mesh__Sent *again = fixture_send(r, "ann", chat, "bob", "a", "hi")->sent;
    assert_true(again->dup);
    assert_int_equal(again->seq, first->seq);
    assert_int_equal(again->id, first->id);
    assert_int_equal(again->ts_ms, first->ts_ms);
    ASSERT_FAULT(fixture_send(r, "ann", chat, "bob", "a", "ho"), FAULT_CONFLICT);

    Mesh__Send renamed = fixture_send_body(r, "ann", chat, "bob", "a", "hi");
    renamed.user_name = mesh_arena_strdup(r->arena, "Ann B.");
    MESH_MSG(msg, SEND, send, &renamed);
    msg.key = chat;
    assert_true(fixture_call(r, &msg)->sent->dup);
    fixture_destroy(r);
}

TEST(same_send_twice_in_one_entry_is_stored_once)
{
    harness *r = fixture_ready();
    char *chat = fixture_direct(r, "ann", "bob");
    Mesh__Send send = fixture_send_body(r, "ann", chat, "bob", "a", "hi");
    MESH_MSG(msg, SEND, send, &send);
    msg.key = chat;
    uint64_t one = fixture_post(r, FIXTURE_R1, &msg);
    uint64_t two = fixture_post(r, FIXTURE_R2, &msg);
    fixture_run(r);
    assert_int_equal(fixture_find_response(r, one)->sent->seq, 1);
    assert_false(fixture_find_response(r, one)->sent->dup);
    assert_int_equal(fixture_find_response(r, two)->sent->seq, 1);
    assert_true(fixture_find_response(r, two)->sent->dup);
    assert_int_equal(fixture_rows(r, "m"), 1);
    fixture_destroy(r);
}

TEST(nothing_is_acked_before_it_is_synced)
{
    harness *r = fixture_ready();
    Mesh__Send send = fixture_send_body(r, "ann", fixture_direct(r, "ann", "bob"), "bob", "a", "hi");
    MESH_MSG(msg, SEND, send, &send);
    msg.key = send.chat;
    uint64_t corr = fixture_post(r, FIXTURE_R1, &msg);
    for (int i = 0; i < 5; i++) {
        fixture_turn(r);
        assert_null(fixture_find_response(r, corr));
    }
    sim_disk_flush(r->disk);
    fixture_turn(r);
    assert_non_null(fixture_find_response(r, corr));
    fixture_destroy(r);
}

TEST(sends_are_batched_while_a_write_is_in_flight)
{
    harness *r = fixture_ready();
    uint64_t entries = mesh_stats_get(store_core_stats(r->core), STORE_M_ENTRIES);
    for (int i = 0; i < 100; i++) {
        Mesh__Send send = fixture_send_body(r, "ann", fixture_direct(r, "ann", "bob"), "bob", fixture_id(r), "hi");
        MESH_MSG(msg, SEND, send, &send);
        msg.key = send.chat;
        fixture_post(r, FIXTURE_R1, &msg);
        fixture_turn(r);
    }
    assert_false(store_core_quiet(r->core));
    fixture_run(r);
    assert_true(store_core_quiet(r->core));
    assert_int_equal(fixture_rows(r, "m"), 100);
    assert_int_equal(mesh_stats_get(store_core_stats(r->core), STORE_M_ENTRIES) - entries,
                     5); /* four log entries with one send each, and one with 96 sends */
    fixture_destroy(r);
}

TEST(send_to_an_inaccessible_chat_is_rejected)
{
    harness *r = fixture_ready();
    char *chat = fixture_direct(r, "ann", "bob");
    ASSERT_FAULT(fixture_send(r, "ann", chat, NULL, "a", "no such chat"), FAULT_NOT_FOUND);
    ASSERT_FAULT(fixture_send(r, "ann", chat, "eve", "a", "not of these two"), FAULT_INVALID);
    fixture_send_direct(r, "ann", "bob", "hi");
    ASSERT_FAULT(fixture_send(r, "eve", chat, "bob", "a", "stranger"), FAULT_NOT_FOUND);
    ASSERT_FAULT(fixture_send(r, "eve", fixture_qualify(r, "g1"), NULL, "a", "no group"), FAULT_NOT_FOUND);
    assert_int_equal(fixture_rows(r, "m"), 1);
    assert_int_equal(fixture_send_direct(r, "ann", "ann", "a note")->seq, 1);
    fixture_destroy(r);
}

/* ---- rejected requests ---- */

TEST(malformed_messages_are_counted_and_dropped)
{
    harness *r = fixture_ready();
    uint64_t bad = mesh_stats_get(store_core_stats(r->core), STORE_M_BAD_MESSAGES);
    Mesh__Send good = fixture_send_body(r, "ann", fixture_direct(r, "ann", "bob"), "bob", "a", "hi");
    Mesh__Send sends[6];
    for (int i = 0; i < 6; i++) {
        sends[i] = good;
    }
    char *key = good.chat;
    static char empty[] = "", bare[] = "ann", other[] = "other/bob", bad_id[] = "a b";
    sends[0].user = bare;
    sends[1].user = empty;
    sends[2].peer = other; /* a user of another tenant */
    sends[3].client_msg_id = empty;
    sends[4].client_msg_id = bad_id;
    sends[5].chat = other;
    for (int i = 0; i < 6; i++) {
        MESH_MSG(msg, SEND, send, &sends[i]);
        msg.key = key;
        ASSERT_FAULT(fixture_call(r, &msg), FAULT_MALFORMED);
    }
    MESH_MSG(unkeyed, SEND, send, &good);
    ASSERT_FAULT(fixture_call(r, &unkeyed), FAULT_MALFORMED);
    Mesh__Genesis genesis = MESH__GENESIS__INIT; /* only the store itself may create this message */
    MESH_MSG(own, GENESIS, genesis, &genesis);
    ASSERT_FAULT(fixture_call(r, &own), FAULT_MALFORMED);
    MESH_MSG(edge, SEND, send, &good);
    edge.key = key;
    ASSERT_FAULT(fixture_call_from(r, FIXTURE_EDGE, &edge), FAULT_MALFORMED);
    Mesh__Append append_bad = MESH__APPEND__INIT; /* no entry */
    MESH_MSG(hollow, APPEND, append, &append_bad);
    ASSERT_FAULT(fixture_call(r, &hollow), FAULT_MALFORMED);
    fixture_clear_seen(r);
    hollow.corr = 0;
    fixture_inject(r, FIXTURE_R1, &hollow);
    fixture_run(r);
    assert_int_equal(r->n_seen, 0);
    assert_int_equal(mesh_stats_get(store_core_stats(r->core), STORE_M_BAD_MESSAGES) - bad, 11);
    assert_int_equal(fixture_rows(r, "m"), 0);
    fixture_destroy(r);
}

TEST(full_disk_rejects_writes_but_serves_reads)
{
    harness *r = fixture_ready();
    fixture_send_direct(r, "ann", "bob", "hi");
    store_core_set_space(r->core, false);
    char *chat = fixture_direct(r, "ann", "bob");
    ASSERT_FAULT(fixture_send(r, "ann", chat, "bob", "x", "hi"), FAULT_DISK_FULL);
    ASSERT_KIND(fixture_history(r, "ann", chat, before(0, 5)), PAGE);
    ASSERT_KIND(fixture_hello(r, "ann", "phone", 0, UINT64_MAX), ATTACHED);
    store_core_set_space(r->core, true);
    ASSERT_KIND(fixture_send(r, "ann", chat, "bob", "x", "hi"), SENT);
    fixture_destroy(r);
}

static uint64_t post_for(harness *r, const char *id, uint32_t ttl_ms)
{
    Mesh__Send send = fixture_send_body(r, "ann", fixture_direct(r, "ann", "bob"), "bob", id, "hi");
    MESH_MSG(msg, SEND, send, &send);
    msg.key = send.chat;
    msg.ttl_ms = ttl_ms;
    return fixture_post(r, FIXTURE_R1, &msg);
}

TEST(write_that_times_out_before_logging_is_not_stored)
{
    harness *r = fixture_ready();
    for (unsigned i = 0; i < STORE_PIPELINE; i++) { /* fill the pipeline, so that later writes must wait */
        (void)post_for(r, fixture_id(r), 0);
        fixture_turn(r);
    }
    uint64_t first = post_for(r, "a", 5000), given_up = post_for(r, "b", 1000), last = post_for(r, "c", 5000);
    fixture_turn(r);
    r->now.mono += 1000;
    fixture_run(r);
    ASSERT_KIND(fixture_find_response(r, first), SENT);
    assert_null(fixture_find_response(r, given_up));
    ASSERT_KIND(fixture_find_response(r, last), SENT);
    assert_int_equal(fixture_rows(r, "m"), STORE_PIPELINE + 2);
    Mesh__Msg *again = fixture_send(r, "ann", fixture_direct(r, "ann", "bob"), "bob", "b", "hi");
    ASSERT_KIND(again, SENT);
    assert_false(again->sent->dup);
    /* no log entry is written if all its requests have timed out */
    for (unsigned i = 0; i < STORE_PIPELINE; i++) {
        (void)post_for(r, fixture_id(r), 0);
        fixture_turn(r);
    }
    given_up = post_for(r, "d", 1000);
    r->now.mono += 1000;
    fixture_run(r);
    assert_null(fixture_find_response(r, given_up));
    assert_int_equal(fixture_rows(r, "m"), 2 * STORE_PIPELINE + 3);
    ASSERT_KIND(fixture_send(r, "ann", fixture_direct(r, "ann", "bob"), "bob", "e", "hi"), SENT);
    fixture_destroy(r);
}

TEST(too_many_queued_bytes_are_rejected_as_busy)
{
    harness *r = fixture_ready();
    char *text = fixture_body(r, 400000);
    uint64_t corr = 0;
    unsigned n = 0;
    for (; n < 60 && (corr == 0 || fixture_find_response(r, corr) == NULL); n++) {
        Mesh__Send send = fixture_send_body(r, "ann", fixture_direct(r, "ann", "bob"), "bob", fixture_id(r), text);
        MESH_MSG(msg, SEND, send, &send);
        msg.key = send.chat;
        corr = fixture_post(r, FIXTURE_R1, &msg);
    }
    ASSERT_FAULT(fixture_find_response(r, corr), FAULT_BUSY);
    assert_int_equal(n, STORE_BATCH_MAX / 400000 + 2);
    fixture_run(r);
    assert_int_equal(fixture_rows(r, "m"), n - 1);
    ASSERT_KIND(fixture_send(r, "ann", fixture_direct(r, "ann", "bob"), "bob", "x", "hi"), SENT);
    fixture_destroy(r);
}

TEST(disk_failure_stops_the_core)
{
    harness *r = fixture_ready();
    sim_disk_fail(r->disk, MESH_NO_SPACE);
    Mesh__Send send = fixture_send_body(r, "ann", fixture_direct(r, "ann", "bob"), "bob", "a", "hi");
    MESH_MSG(msg, SEND, send, &send);
    msg.key = send.chat;
    uint64_t corr = fixture_post(r, FIXTURE_R1, &msg);
    fixture_run(r);
    fixture_run(r);
    assert_null(fixture_find_response(r, corr));
    assert_int_equal(store_core_error(r->core), MESH_NO_SPACE);
    sim_disk_fail(r->disk, MESH_OK);
    fixture_close(r);
    fixture_open(r);
    fixture_run(r);
    ASSERT_KIND(fixture_send(r, "ann", fixture_direct(r, "ann", "bob"), "bob", "a", "hi"), SENT);
    fixture_destroy(r);
}

TEST(response_is_not_sent_to_a_restarted_router)
{
    harness *r = fixture_ready();
    Mesh__Send send = fixture_send_body(r, "ann", fixture_direct(r, "ann", "bob"), "bob", "a", "hi");
    MESH_MSG(msg, SEND, send, &send);
    msg.key = send.chat;
    uint64_t corr = fixture_post(r, FIXTURE_R1, &msg);
    fixture_turn(r);
    store_core_down(r->core, FIXTURE_R1, r->now, r->out);
    store_core_up(r->core, FIXTURE_R1, 12, r->now, r->out);
    fixture_run(r);
    assert_null(fixture_find_response(r, corr));
    assert_true(fixture_send(r, "ann", send.chat, "bob", "a", "hi")->sent->dup);
    fixture_destroy(r);
}
