/* Tests notifications of messages that are followed by more inbox rows than one push job reads. */
#include "mesh/version.h"
#include "store/apply/read/read_push.h"
#include "store/core/core_state.h"
#include "tests/fixtures/store/delivery.h"
#include "tests/fixtures/store/edits.h"
#include "tests/fixtures/store/push_store.h"
#include "tests/fixtures/test.h"

#define SOON (STORE_PUSH_ACTIVE_MS + 1000)
#define HOUR_MS 3600000
#define HELD_MS (2 * STORE_PUSH_HOLD_MS)
#define BUSY (2 * STORE_PUSH_ENTRIES + 100)

/* Bob is in the group "room", and has written its message 2. */
static harness *with_room(void)
{
    harness *r = fixture_with_phone();
    fixture_create(r, "ann", "room", "c1", "bob cat", MESH__HISTORY_RULE__HISTORY_ALL);
    fixture_post_text(r, "bob", "room", "question");
    return r;
}

static void mute(harness *r, const char *chat)
{
    ASSERT_KIND(fixture_set(r, "bob", MESH__STATE_OP__STATE_MUTE, chat, (uint64_t)r->now.wall + HOUR_MS), DONE);
}

static void react(harness *r, size_t times)
{
    for (size_t i = 0; i < times; i++) {
        fixture_clear_seen(r);
        ASSERT_KIND(change_react(r, "cat", "room", 2, "x", i % 2 == 1), SENT);
    }
}

static void post(harness *r, size_t times)
{
    for (size_t i = 0; i < times; i++) {
        fixture_clear_seen(r);
        ASSERT_KIND(fixture_post_text(r, "cat", "room", "more"), SENT);
    }
}

static void acknowledge_all(harness *r)
{
    const uint64_t head = fixture_hello(r, "bob", "phone", 0, UINT64_MAX)->attached->head;
    react(r, 128); /* an acknowledgement trims only if it passes a multiple of this */
    ASSERT_KIND(fixture_ack_delivered(r, "bob", "phone", head + 128), DONE);
}

static void restart(harness *r)
{
    fixture_close(r);
    fixture_open(r);
    fixture_with_router(r);
    fixture_push_up(r, FIXTURE_P1, 22);
}

static void assert_no_job(harness *r)
{
    fixture_clear_seen(r);
    fixture_sleep(r, SOON);
    assert_null(fixture_job(r, NULL));
}

/* Asserts that the next job has n_chats chats, of which the last is ann's direct chat. */
static const Mesh__Msg *expect_direct(harness *r, size_t n_chats, uint32_t messages)
{
    const Mesh__Msg *job = fixture_wait_job(r, SOON, NULL);
    assert_int_equal(job->push_job->n_chats, n_chats);
    assert_string_equal(job->push_job->chats[n_chats - 1]->chat, fixture_direct(r, "ann", "bob"));
    assert_int_equal(job->push_job->chats[n_chats - 1]->messages, messages);
    return job;
}

TEST(reactions_do_not_hide_a_deferred_message_and_it_is_announced_once)
{
    harness *r = with_room();
    fixture_send_direct(r, "ann", "bob", "one");
    fixture_send_direct(r, "ann", "bob", "two");
    const Mesh__Msg *job = expect_direct(r, 1, 2);
    fixture_push_result(r, FIXTURE_P1, job, MESH__PUSH_VERDICT__PUSH_HELD, (uint64_t)r->now.wall + HELD_MS + 1000);
    react(r, BUSY);
    fixture_sleep(r, HELD_MS);
    fixture_push_result(r, FIXTURE_P1, expect_direct(r, 1, 2), MESH__PUSH_VERDICT__PUSH_SENT, 0);

    ASSERT_KIND(change_edit(r, "ann", fixture_direct(r, "ann", "bob"), 2, "edited"), SENT);
    react(r, BUSY);
    restart(r);
    assert_no_job(r);
    fixture_destroy(r);
}

TEST(a_group_that_also_notifies_does_not_hide_a_message)
{
    harness *r = with_room();
    fixture_send_direct(r, "ann", "bob", "one");
    post(r, BUSY);
    expect_direct(r, 2, 1);
    fixture_destroy(r);
}

TEST(two_thousand_muted_chats_do_not_hide_a_message_from_a_new_leader)
{
    harness *r = with_room();
    fixture_send_direct(r, "ann", "bob", "one");
    for (int i = 0; i < 2000; i++) {
        char name[16];
        snprintf(name, sizeof name, "g%d", i);
        fixture_clear_seen(r);
        ASSERT_KIND(fixture_create(r, name, name, "c", "bob", MESH__HISTORY_RULE__HISTORY_ALL), SENT);
        mute(r, fixture_post_text(r, name, name, "muted")->sent->chat);
    }
    restart(r);
    expect_direct(r, 1, 1);
    fixture_destroy(r);
}

TEST(a_mention_in_a_busy_muted_group_is_announced)
{
    harness *r = with_room();
    char *chat = fixture_post_text(r, "cat", "room", "muted")->sent->chat;
    mute(r, chat);
    Mesh__Send send = fixture_send_body(r, "ann", chat, NULL, fixture_id(r), "@bob");
    send.mentions = fixture_list(r, "bob", &send.n_mentions);
    ASSERT_KIND(change_send_more(r, &send), SENT);
    post(r, BUSY);
    assert_int_equal(fixture_wait_job(r, SOON, NULL)->push_job->chats[0]->mentions, 1);
    fixture_destroy(r);
}

TEST(a_reply_in_a_followed_thread_of_a_busy_muted_group_is_announced)
{
    harness *r = with_room();
    mute(r, fixture_qualify(r, "room"));
    Mesh__Send send = fixture_send_body(r, "ann", fixture_qualify(r, "room"), NULL, fixture_id(r), "answer");
    send.reply_to = 2;
    send.thread_only = true;
    const uint64_t seq = change_send_more(r, &send)->sent->seq;
    delivery_relay_all(r, &(relay){ 0 });
    post(r, BUSY);
    const Mesh__PushChat *chat = fixture_wait_job(r, SOON, NULL)->push_job->chats[0];
    assert_int_equal(chat->replies, 1);
    assert_int_equal(chat->last->seq, seq); /* the reply's own row, and not just its notice */
    fixture_destroy(r);
}

TEST(more_pending_chats_than_the_search_keeps_fill_the_job_with_the_newest)
{
    harness *r = with_room();
    char name[16];
    for (int i = 0; i < 2000; i++) {
        snprintf(name, sizeof name, "u%d", i);
        fixture_clear_seen(r);
        fixture_send_direct(r, name, "bob", "hello");
    }
    react(r, BUSY);
    const Mesh__PushJob *job = fixture_wait_job(r, SOON, NULL)->push_job;
    assert_int_equal(job->n_chats, STORE_PUSH_CHATS);
    assert_string_equal(job->chats[0]->chat, fixture_direct(r, name, "bob"));
    fixture_destroy(r);
}

TEST(an_older_message_is_checked_again_for_each_job)
{
    harness *r = with_room();
    char *chat = fixture_send_direct(r, "ann", "bob", "one")->chat;
    const uint64_t seq = fixture_send_direct(r, "ann", "bob", "two")->seq;
    react(r, BUSY);
    const Mesh__Msg *job = expect_direct(r, 1, 2);
    ASSERT_KIND(change_do(r, "ann", chat, MESH__CHANGE_OP__CHANGE_DELETE, seq), SENT);
    fixture_push_result(r, FIXTURE_P1, job, MESH__PUSH_VERDICT__PUSH_HELD, (uint64_t)r->now.wall + 3000);
    job = expect_direct(r, 1, 1);
    ASSERT_KIND(fixture_read(r, "bob", chat, seq), DONE);
    fixture_push_result(r, FIXTURE_P1, job, MESH__PUSH_VERDICT__PUSH_HELD, (uint64_t)r->now.wall + 3000);
    assert_no_job(r);
    fixture_destroy(r);
}

TEST(a_step_of_the_search_reads_a_limited_number_of_rows)
{
    harness *r = with_room();
    react(r, 3 * STORE_PUSH_ENTRIES + 1);
    store_push_backlog backlog = { 0 };
    size_t steps = 0;
    for (bool done = false; !done; steps++) {
        assert_int_equal(store_read_push_search(r->core->fsm, r->arena, fixture_qualify(r, "bob"), &backlog, &done),
                         MESH_OK);
    }
    assert_int_equal(steps, 3);
    assert_int_equal(backlog.n_rows, 0);
    store_read_push_backlog_fini(&backlog);
    fixture_destroy(r);
}

TEST(an_acknowledgement_in_the_background_does_not_trim_a_pending_message)
{
    harness *r = with_room();
    fixture_send_direct(r, "ann", "bob", "one");
    react(r, BUSY);
    acknowledge_all(r);
    const size_t rows = fixture_rows(r, "i");
    fixture_push_result(r, FIXTURE_P1, expect_direct(r, 1, 1), MESH__PUSH_VERDICT__PUSH_SENT, 0);
    acknowledge_all(r);
    assert_true(fixture_rows(r, "i") < rows);
    fixture_destroy(r);
}

TEST(the_previous_level_trims_as_before_and_raising_it_announces_nothing)
{
    fixture_at_level(STORE_GROUP_LEVEL_V1_4);
    harness *r = with_room();
    fixture_send_direct(r, "ann", "bob", "trimmed");
    react(r, BUSY);
    acknowledge_all(r);
    assert_no_job(r);
    fixture_raise_level(r, STORE_GROUP_LEVEL_V1_5);
    react(r, BUSY);
    restart(r);
    assert_no_job(r);
    fixture_destroy(r);
}
