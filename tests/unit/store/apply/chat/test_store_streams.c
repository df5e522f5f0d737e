/* Tests the timers and limits of streamed messages. tests/http/streams.test.mjs tests the requests. */
#include "mesh/msg/content_check.h"
#include "store/apply/chat/messages/cold_select.h"
#include "store/apply/chat/stream.h"
#include "store/core/core_state.h"
#include "tests/fixtures/store/edits.h"
#include "tests/fixtures/store/webhooks.h"

#define GROUP "default/g:1"
#define ASSERT_STATE(r, start, state) assert_int_equal(fetch(r, start)->stream, MESH__STREAM_STATE__STREAM_##state)

static Mesh__Msg *start_in_group(harness *r)
{
    ASSERT_KIND(fixture_create(r, "ann", "g:1", "c1", "bob", MESH__HISTORY_RULE__HISTORY_ALL), SENT);
    return change_start_stream(r, "ann", GROUP);
}

static const Mesh__Entry *fetch(harness *r, const Mesh__Sent *start)
{
    return change_fetch(r, "ann", GROUP, start->seq);
}

static void skip_ms(harness *r, mesh_ms ms)
{
    r->now.wall += ms - 20;
    fixture_sleep(r, 10);
    fixture_sleep(r, 10);
}

TEST(abandoned_stream_is_interrupted_and_only_then_offloaded)
{
    harness *r = fixture_ready();
    const Mesh__Sent *start = start_in_group(r)->sent;
    skip_ms(r, STORE_STREAM_IDLE_MS - 1000);
    ASSERT_KIND(change_stream(r, "ann", start, 1, "kept"), DONE);
    skip_ms(r, STORE_STREAM_IDLE_MS - 1000);
    ASSERT_STATE(r, start, OPEN);
    assert_true(store_cold_select_idle_since(r->core->fsm, fetch(r, start)) == UINT64_MAX);
    skip_ms(r, 2000);
    ASSERT_STATE(r, start, INTERRUPTED);
    assert_true(store_cold_select_idle_since(r->core->fsm, fetch(r, start)) < UINT64_MAX);
    assert_int_equal(change_count_rows_with(r, "kept"), 1);
    assert_int_equal(fixture_rows(r, "A"), 0);
    fixture_destroy(r);
}

TEST(stream_cannot_stay_open_for_ever)
{
    harness *r = fixture_ready();
    const Mesh__Sent *start = start_in_group(r)->sent;
    for (uint32_t i = 0; i * 29000 < STORE_STREAM_MAX_MS; i++) {
        assert_int_equal(change_stream(r, "ann", start, i + 1, i == 0 ? "a" : "")->done->stream->pieces, i + 1);
        skip_ms(r, 29000);
    }
    ASSERT_STATE(r, start, INTERRUPTED);
    fixture_destroy(r);
}

TEST(whole_text_has_the_limit_of_a_message)
{
    harness *r = fixture_ready();
    const Mesh__Sent *start = start_in_group(r)->sent;
    ASSERT_KIND(change_stream(r, "ann", start, 1, fixture_body(r, MESH_TEXT_MAX)), DONE);
    ASSERT_FAULT(change_stream(r, "ann", start, 2, "x"), FAULT_TEXT_TOO_LONG);
    fixture_destroy(r);
}

TEST(timer_starts_at_the_end_of_the_stream)
{
    harness *r = fixture_ready();
    Mesh__Rules rules = MESH__RULES__INIT;
    rules.disappear_s = 5;
    (void)start_in_group(r);
    ASSERT_KIND(change_rules(r, "ann", GROUP, rules), SENT);
    const Mesh__Sent *start = change_start_stream(r, "ann", GROUP)->sent;
    skip_ms(r, 10000);
    ASSERT_KIND(change_stream(r, "ann", start, 1, "canary"), DONE);
    const Mesh__Sent *end = change_stream(r, "ann", start, 0, NULL)->done->stream->end;
    assert_int_equal(fetch(r, start)->expires_ms, end->ts_ms + 5000);
    assert_int_equal(fetch(r, end)->expires_ms, end->ts_ms + 5000);
    skip_ms(r, 6000);
    assert_int_equal(change_count_rows_with(r, "canary"), 0);
    fixture_destroy(r);
}

TEST(timer_at_the_start_applies_from_level_11)
{
    for (uint32_t level = 10; level <= 11; level++) {
        fixture_at_level(level);
        harness *r = fixture_ready();
        Mesh__Rules rules = MESH__RULES__INIT;
        const Mesh__Sent *permanent = start_in_group(r)->sent;
        rules.disappear_s = 5;
        ASSERT_KIND(change_rules(r, "ann", GROUP, rules), SENT);
        const Mesh__Sent *brief = change_start_stream(r, "ann", GROUP)->sent;
        rules.disappear_s = 900;
        ASSERT_KIND(change_rules(r, "ann", GROUP, rules), SENT);
        const Mesh__Sent *end = change_stream(r, "ann", brief, 0, NULL)->done->stream->end;
        assert_int_equal(fetch(r, brief)->expires_ms, end->ts_ms + (level == 11 ? 5000 : 900000));
        ASSERT_KIND(change_stream(r, "ann", permanent, 0, NULL), DONE);
        assert_int_equal(fetch(r, permanent)->expires_ms == 0, level == 11);
        fixture_destroy(r);
    }
}

TEST(abandoned_empty_stream_is_deleted_from_level_11)
{
    for (uint32_t level = 10; level <= 11; level++) {
        fixture_at_level(level);
        harness *r = fixture_ready();
        const Mesh__Sent *start = start_in_group(r)->sent;
        skip_ms(r, STORE_STREAM_IDLE_MS + 1000);
        assert_int_equal(fetch(r, start)->deleted, level == 11);
        assert_int_equal(change_stream(r, "ann", start, 1, "late")->done->stream->state,
                         MESH__STREAM_STATE__STREAM_INTERRUPTED);
        fixture_destroy(r);
    }
}

TEST(earlier_index_succeeds_only_with_stored_text)
{
    harness *r = fixture_ready();
    const Mesh__Sent *start = start_in_group(r)->sent;
    ASSERT_KIND(change_stream(r, "ann", start, 1, "one"), DONE);
    ASSERT_KIND(change_stream(r, "ann", start, 2, "two"), DONE);
    ASSERT_KIND(change_stream(r, "ann", start, 1, "one"), DONE);
    ASSERT_FAULT(change_stream(r, "ann", start, 1, "other"), FAULT_CONFLICT);
    fixture_destroy(r);
}

TEST(unchecked_finish_ends_only_an_empty_stream)
{
    harness *r = fixture_ready();
    const Mesh__Sent *empty = start_in_group(r)->sent, *grown = change_start_stream(r, "ann", GROUP)->sent;
    ASSERT_KIND(change_stream(r, "ann", grown, 1, "late"), DONE);
    Mesh__StreamWrite finish = MESH__STREAM_WRITE__INIT;
    MESH_MSG(msg, STREAM_WRITE, stream_write, &finish);
    msg.key = finish.chat = grown->chat;
    finish.user = fixture_qualify(r, "ann");
    finish.state = MESH__STREAM_STATE__STREAM_FINISHED;
    finish.verdict = MESH__PIECE_VERDICT__PIECE_UNCHECKED;
    finish.seq = grown->seq;
    ASSERT_FAULT(fixture_call(r, &msg), FAULT_CONFLICT);
    ASSERT_STATE(r, grown, OPEN);
    finish.seq = empty->seq;
    ASSERT_KIND(fixture_call(r, &msg), DONE);
    ASSERT_STATE(r, empty, FINISHED);
    fixture_destroy(r);
}

TEST(webhook_gets_the_text_that_arrived_during_its_last_request)
{
    harness *r = fixture_with_webhook("stream");
    const Mesh__Sent *start = start_in_group(r)->sent;
    ASSERT_KIND(change_stream(r, "ann", start, 1, "one"), DONE);
    const Mesh__Msg *job = fixture_wait_webhook_job(r, 1000);
    assert_string_equal(job->hook_job->news[0]->text, "one");
    ASSERT_KIND(change_stream(r, "ann", start, 2, " two"), DONE);
    ASSERT_KIND(change_stream(r, "ann", start, 3, " three"), DONE);
    fixture_respond_webhook(r, job, true, "");
    job = fixture_wait_webhook_job(r, 1000);
    assert_string_equal(job->hook_job->news[0]->text, " two three");
    assert_int_equal(job->hook_job->news[0]->known_bytes, 3);
    fixture_respond_webhook(r, job, true, "");
    ASSERT_KIND(change_stream(r, "ann", start, 4, ""), DONE);
    fixture_sleep(r, 1000);
    assert_null(fixture_find_webhook_job(r));
    assert_int_equal(fixture_rows(r, "H"), 0);
    fixture_destroy(r);
}

TEST(stream_waits_for_the_feature_level)
{
    fixture_at_level(9);
    harness *r = fixture_ready();
    ASSERT_KIND(start_in_group(r), FAULT);
    fixture_raise_level(r, 10);
    ASSERT_KIND(change_start_stream(r, "ann", GROUP), SENT);
    fixture_destroy(r);
}
