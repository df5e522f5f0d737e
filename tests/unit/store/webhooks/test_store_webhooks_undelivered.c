/* Tests the `undelivered` webhook event, which reports that a user has not received a message in time. The event is not
 * repeated until the user has caught up. */
#include "mesh/version.h"
#include "store/webhooks/webhooks.h"
#include "tests/fixtures/store/blocks.h"
#include "tests/fixtures/store/delivery.h"
#include "tests/fixtures/store/edits.h"
#include "tests/fixtures/store/retention.h"
#include "tests/fixtures/store/webhooks.h"

#define MISSED_S 60

static harness *add_hook(harness *r, bool threads)
{
    const mesh_hook_conf hook = { .name = "app",
                                  .url = "http://backend.test/",
                                  .secret_file = "none",
                                  .undelivered_s = MISSED_S,
                                  .undelivered_threads = threads };
    assert_int_equal(mesh_conf_add_hook(r->conf, &hook), MESH_OK);
    fixture_push_up(r, FIXTURE_P1, 21);
    return r;
}

static harness *add_undelivered(harness *r)
{
    return add_hook(r, false);
}

static harness *with_undelivered(void)
{
    return add_undelivered(fixture_ready());
}

/* A backend may respond to an `undelivered` event by emailing the user. A non-contact must not be able to trigger such
 * emails. */
TEST(message_request_causes_no_undelivered_event)
{
    harness *r = add_undelivered(fixture_with_users("bob", "bob"));
    fixture_send_direct(r, "ann", "bob", "hi");
    fixture_send_direct(r, "ann", "cat", "hi");
    const Mesh__Msg *job = fixture_wait_webhook_job(r, 2 * MISSED_S * 1000);
    assert_string_equal(job->hook_job->news[0]->user, "default/cat");
    fixture_respond_webhook(r, job, true, "");
    fixture_sleep(r, 10000);
    assert_null(fixture_find_webhook_job(r));
    fixture_destroy(r);
}

TEST(slow_stream_is_reported_after_its_end_with_its_text)
{
    harness *r = with_undelivered();
    fixture_create(r, "ann", "g1", "c", "bob", MESH__HISTORY_RULE__HISTORY_ALL);
    const Mesh__Sent *start = change_start_stream(r, "ann", "default/g1")->sent;
    for (uint32_t index = 1; index <= 4; index++) {
        ASSERT_KIND(change_stream(r, "ann", start, index, "a"), DONE);
        fixture_sleep(r, 20000);
        assert_null(fixture_find_webhook_job(r));
    }
    ASSERT_KIND(change_stream(r, "ann", start, 0, NULL), DONE);
    const Mesh__HookJob *job = fixture_wait_webhook_job(r, 2 * MISSED_S * 1000)->hook_job;
    assert_int_equal(job->news[0]->seq, start->seq);
    assert_int_equal(job->about[0]->body.len, 4);
    fixture_destroy(r);
}

/* A receipt names the message, even if the device also has the entry that ends its stream. */
TEST(receipt_of_a_streamed_message_covers_its_end)
{
    harness *r = with_undelivered();
    fixture_create(r, "ann", "g1", "c", "bob cat", MESH__HISTORY_RULE__HISTORY_ALL);
    const Mesh__Sent *start = change_start_stream(r, "ann", "default/g1")->sent;
    ASSERT_KIND(change_stream(r, "ann", start, 1, "a"), DONE);
    ASSERT_KIND(change_stream(r, "ann", start, 0, NULL), DONE);
    ASSERT_KIND(fixture_read(r, "bob", "default/g1", start->seq), DONE);
    const Mesh__HookJob *job = fixture_wait_webhook_job(r, 2 * MISSED_S * 1000)->hook_job;
    assert_int_equal(job->n_news, 1);
    assert_string_equal(job->news[0]->user, "default/cat");
    fixture_destroy(r);
}

TEST(undelivered_message_is_reported_once)
{
    harness *r = with_undelivered();
    fixture_create(r, "ann", "g1", "c", "bob cat", MESH__HISTORY_RULE__HISTORY_ALL); /* 1 */
    fixture_post_text(r, "ann", "g1", "one");
    fixture_post_text(r, "bob", "g1", "two");
    ASSERT_KIND(fixture_read(r, "bob", "default/g1", 3), DONE);
    ASSERT_KIND(fixture_read(r, "ann", "default/g1", 2), DONE);
    fixture_sleep(r, (MISSED_S - 1) * 1000);
    assert_null(fixture_find_webhook_job(r));
    const Mesh__Msg *job = fixture_wait_webhook_job(r, MISSED_S * 1000 / STORE_WEBHOOKS_UNDELIVERED_SCANS + 1000);
    /* ann has not received bob's message, and cat has received neither message. */
    assert_int_equal(job->hook_job->n_news, 2);
    assert_string_equal(job->hook_job->news[0]->user, "default/ann");
    assert_int_equal(job->hook_job->news[0]->seq, 3);
    assert_string_equal(job->hook_job->news[1]->user, "default/cat");
    fixture_respond_webhook(r, job, true, "");
    fixture_post_text(r, "bob", "g1", "three");
    fixture_sleep(r, 3 * MISSED_S * 1000);
    /* Ann and cat get no second `undelivered` event, because they still lack the message that was already reported. */
    assert_null(fixture_find_webhook_job(r));
    ASSERT_KIND(fixture_read(r, "cat", "default/g1", 4), DONE);
    fixture_post_text(r, "ann", "g1", "four");
    job = fixture_wait_webhook_job(r, 2 * MISSED_S * 1000);
    assert_string_equal(job->hook_job->news[0]->user, "default/bob");
    assert_string_equal(job->hook_job->news[1]->user, "default/cat");
    assert_int_equal(job->hook_job->n_news, 2);
    fixture_destroy(r);
}

static Mesh__Msg *send_with_app(harness *r, const char *from, const char *to)
{
    char *app = fixture_qualify(r, "shop");
    Mesh__Begin begin = MESH__BEGIN__INIT;
    begin.n_apps = 1;
    begin.apps = &app;
    Mesh__Send send = fixture_send_body(r, from, fixture_direct(r, from, to), to, fixture_id(r), "hi");
    MESH_MSG(msg, SEND, send, &send);
    msg.key = send.chat;
    msg.begin = &begin;
    return fixture_call(r, &msg);
}

/* An app user has no device and receives its messages through the webhook, so they never count as undelivered. */
TEST(app_user_causes_no_undelivered_event)
{
    harness *r = with_undelivered();
    ASSERT_KIND(send_with_app(r, "ann", "shop"), SENT); /* a new chat */
    fixture_send_direct(r, "ann", "shop", "hello?");
    /* When bob sends, the store does not know that "shop" is an app (the user of an API key). The reply identifies
     * "shop" as an app, so only bob gets an `undelivered` event. */
    fixture_send_direct(r, "bob", "shop", "hi");
    ASSERT_KIND(send_with_app(r, "shop", "bob"), SENT);
    const Mesh__Msg *job = fixture_wait_webhook_job(r, 2 * MISSED_S * 1000);
    assert_int_equal(job->hook_job->n_news, 1);
    assert_string_equal(job->hook_job->news[0]->user, "default/bob");
    fixture_respond_webhook(r, job, true, "");
    fixture_sleep(r, 2 * MISSED_S * 1000);
    assert_null(fixture_find_webhook_job(r));
    fixture_destroy(r);
}

/* Each message has its own delivery deadline. The check of the first message schedules the check of the second. */
TEST(later_message_is_checked_at_its_own_deadline)
{
    harness *r = with_undelivered();
    fixture_send_direct(r, "ann", "bob", "one");
    fixture_sleep(r, MISSED_S * 1000 / 2);
    fixture_send_direct(r, "ann", "bob", "two");
    ASSERT_KIND(fixture_read(r, "bob", fixture_direct(r, "ann", "bob"), 1), DONE);
    fixture_sleep(r, MISSED_S * 1000 / 2 + 10000);
    assert_null(fixture_find_webhook_job(r));
    const Mesh__Msg *job = fixture_wait_webhook_job(r, MISSED_S * 1000 / 2);
    assert_int_equal(job->hook_job->news[0]->seq, 2);
    fixture_respond_webhook(r, job, true, "");
    fixture_sleep(r, 2000);
    /* The remaining row records that bob was already reported, which prevents a duplicate `undelivered` event. */
    assert_int_equal(fixture_rows(r, "H"), 1);
    fixture_destroy(r);
}

/* The `undelivered` event for bob cannot be sent while the push node is down. Bob reads the message in the meantime, so
 * the event must be dropped. */
TEST(event_is_dropped_if_the_message_arrives_before_it_is_sent)
{
    harness *r = with_undelivered();
    fixture_send_direct(r, "ann", "bob", "hi");
    fixture_push_down(r, FIXTURE_P1);
    fixture_sleep(r, 2 * MISSED_S * 1000);
    ASSERT_KIND(fixture_read(r, "bob", fixture_direct(r, "ann", "bob"), 1), DONE);
    fixture_push_up(r, FIXTURE_P1, 22);
    fixture_sleep(r, 2000);
    assert_null(fixture_find_webhook_job(r));
    fixture_destroy(r);
}

TEST(imported_message_causes_no_undelivered_event)
{
    harness *r = with_undelivered();
    char *chat = fixture_direct(r, "ann", "bob");
    Mesh__Send send = fixture_send_body(r, "ann", chat, "bob", "old", "long ago");
    send.past_ms = 1000;
    MESH_MSG(msg, SEND_PAST, send_past, &send);
    msg.key = chat;
    ASSERT_KIND(fixture_call(r, &msg), SENT);
    fixture_sleep(r, 2 * MISSED_S * 1000);
    assert_null(fixture_find_webhook_job(r));
    assert_int_equal(fixture_rows(r, "H"), 0);
    fixture_destroy(r);
}

/* The webhook's delay is longer than the retention period. */
TEST(undelivered_check_skips_expired_messages)
{
    enum { MESSAGES = 1500 };
    harness *r = fixture_ready();
    const mesh_hook_conf hook = {
        .name = "app", .url = "http://backend.test/", .secret_file = "none", .undelivered_s = 3 * DAY_MS / 1000
    };
    assert_int_equal(mesh_conf_add_hook(r->conf, &hook), MESH_OK);
    fixture_keep_days(r, "1");
    for (unsigned i = 0; i < MESSAGES; i++) {
        fixture_send_direct(r, "ann", "bob", "hi");
    }
    fixture_pass_days(r, 2);
    assert_int_equal(fixture_rows(r, "m"), 1);
    unsigned reads = sim_disk_reads(r->disk);
    fixture_pass_days(r, 2);
    assert_true(sim_disk_reads(r->disk) - reads < MESSAGES);
    fixture_destroy(r);
}

static void expect_undelivered(harness *r, const char *user, uint64_t seq)
{
    const Mesh__Msg *job = fixture_wait_webhook_job(r, 2 * MISSED_S * 1000);
    assert_int_equal(job->hook_job->n_news, 1);
    assert_string_equal(job->hook_job->news[0]->user, user);
    assert_int_equal(job->hook_job->news[0]->seq, seq);
    fixture_respond_webhook(r, job, true, "");
}

TEST(own_message_counts_as_receipt_of_earlier_ones)
{
    harness *r = with_undelivered();
    fixture_create(r, "ann", "g1", "c", "bob", MESH__HISTORY_RULE__HISTORY_ALL);
    fixture_post_text(r, "ann", "g1", "question");
    expect_undelivered(r, "default/bob", 2);
    fixture_post_text(r, "bob", "g1", "answer");
    fixture_sleep(r, MISSED_S * 1000 / 2);
    fixture_post_text(r, "ann", "g1", "thanks"); /* not yet overdue when the answer is */
    expect_undelivered(r, "default/bob", 4);
    fixture_destroy(r);
}

TEST(silent_message_is_no_receipt)
{
    harness *r = with_undelivered();
    fixture_create(r, "ann", "g1", "c", "bob", MESH__HISTORY_RULE__HISTORY_ALL);
    fixture_post_text(r, "ann", "g1", "question");
    Mesh__Send send = fixture_send_body(r, "bob", fixture_qualify(r, "g1"), NULL, "m", "payment received");
    MESH_MSG(msg, SEND_MORE, send_more, &send);
    msg.key = send.chat;
    send.silent = true;
    ASSERT_KIND(fixture_call(r, &msg), SENT);
    expect_undelivered(r, "default/bob", 2);
    fixture_destroy(r);
}

/* ---- threads ---- */

static Mesh__Send thread_reply(harness *r, const char *user, uint64_t root)
{
    Mesh__Send send = fixture_send_body(r, user, fixture_qualify(r, "g1"), NULL, fixture_id(r), "answer");
    send.reply_to = root;
    send.thread_only = true;
    return send;
}

static uint64_t answer(harness *r, const char *user, uint64_t root)
{
    Mesh__Send send = thread_reply(r, user, root);
    const Mesh__Msg *response = change_send_more(r, &send);
    ASSERT_KIND(response, SENT);
    return response->sent->seq;
}

/* The question has the seq 2. Ann asks it, bob can answer it, and cat has read it and does not follow. */
static harness *with_question(bool threads)
{
    harness *r = add_hook(fixture_ready(), threads);
    fixture_create(r, "ann", "g1", "c", "bob cat", MESH__HISTORY_RULE__HISTORY_ALL);
    fixture_post_text(r, "ann", "g1", "question");
    ASSERT_KIND(fixture_read(r, "cat", "default/g1", 2), DONE);
    return r;
}

static void expect_none(harness *r)
{
    fixture_clear_seen(r);
    fixture_sleep(r, 2 * MISSED_S * 1000);
    assert_null(fixture_find_webhook_job(r));
}

static void read_thread(harness *r, const char *user, uint64_t seq)
{
    Mesh__ThreadRequest request = MESH__THREAD_REQUEST__INIT;
    request.user = fixture_qualify(r, user);
    request.chat = fixture_qualify(r, "g1");
    request.op = MESH__THREAD_OP__THREAD_READ;
    request.thread = 2;
    request.seq = seq;
    MESH_MSG(msg, THREAD_REQUEST, thread_request, &request);
    msg.key = request.chat;
    ASSERT_KIND(fixture_call(r, &msg), DONE);
}

TEST(answer_in_a_thread_is_a_receipt_and_by_default_causes_no_event)
{
    harness *r = with_question(false);
    answer(r, "bob", 2);
    expect_none(r);
    fixture_destroy(r);
}

TEST(answer_in_a_thread_allows_the_next_event)
{
    harness *r = with_question(false);
    expect_undelivered(r, "default/bob", 2);
    answer(r, "bob", 2);
    fixture_post_text(r, "ann", "g1", "another question");
    ASSERT_KIND(fixture_read(r, "cat", "default/g1", 4), DONE);
    expect_undelivered(r, "default/bob", 4);
    fixture_destroy(r);
}

TEST(with_undelivered_threads_a_follower_is_reported_once_until_the_thread_is_read)
{
    harness *r = with_question(true);
    answer(r, "bob", 2);
    const Mesh__Msg *job = fixture_wait_webhook_job(r, 2 * MISSED_S * 1000);
    assert_int_equal(job->hook_job->n_news, 1);
    assert_string_equal(job->hook_job->news[0]->user, "default/ann");
    assert_int_equal(job->hook_job->news[0]->seq, 3);
    assert_int_equal(job->hook_job->news[0]->thread, 2);
    fixture_respond_webhook(r, job, true, "");
    uint64_t second = answer(r, "bob", 2);
    expect_none(r);
    read_thread(r, "ann", second);
    expect_undelivered(r, "default/ann", answer(r, "bob", 2));
    fixture_destroy(r);
}

TEST(reply_that_is_read_deleted_or_followed_by_an_own_message_causes_no_event)
{
    harness *r = with_question(true);
    read_thread(r, "ann", answer(r, "bob", 2));
    expect_none(r);
    ASSERT_KIND(change_do(r, "bob", "g1", MESH__CHANGE_OP__CHANGE_DELETE, answer(r, "bob", 2)), SENT);
    expect_none(r);
    ASSERT_KIND(fixture_read(r, "ann", "default/g1", answer(r, "bob", 2)), DONE);
    expect_none(r);
    answer(r, "bob", 2);
    fixture_sleep(r, MISSED_S * 1000 / 2);
    fixture_post_text(r, "ann", "g1", "thanks");
    fixture_sleep(r, MISSED_S * 1000 * 3 / 4);
    assert_null(fixture_find_webhook_job(r));
    fixture_destroy(r);
}

TEST(streamed_reply_is_reported_after_its_end)
{
    harness *r = with_question(true);
    Mesh__Send send = thread_reply(r, "bob", 2);
    send.stream = true;
    const Mesh__Sent *start = change_send_more(r, &send)->sent;
    for (uint32_t index = 1; index <= 4; index++) {
        ASSERT_KIND(change_stream(r, "bob", start, index, "a"), DONE);
        fixture_sleep(r, 20000);
        assert_null(fixture_find_webhook_job(r));
    }
    ASSERT_KIND(change_stream(r, "bob", start, 0, NULL), DONE);
    expect_undelivered(r, "default/ann", start->seq);
    fixture_destroy(r);
}

TEST(check_continues_after_its_limit_of_threads)
{
    enum { THREADS = 101 };
    harness *r = with_question(true);
    for (uint64_t root = 3; root < 2 + THREADS; root++) {
        fixture_post_text(r, "bob", "g1", "root");
        ASSERT_KIND(fixture_read(r, "ann", "default/g1", root), DONE);
        ASSERT_KIND(fixture_read(r, "cat", "default/g1", root), DONE);
        fixture_clear_seen(r);
    }
    for (uint64_t root = 3; root < 2 + THREADS; root++) {
        answer(r, "bob", root);
        fixture_clear_seen(r);
    }
    expect_undelivered(r, "default/ann", answer(r, "bob", 2));
    fixture_destroy(r);
}

/* ---- users who are banned from the tenant, or have deleted their account ---- */

static void ban_for(harness *r, const char *user, mesh_ms duration)
{
    Mesh__Revoke revoke = MESH__REVOKE__INIT;
    Mesh__UserBan ban = MESH__USER_BAN__INIT;
    MESH_MSG(msg, REVOKE, revoke, &revoke);
    msg.key = revoke.user = fixture_qualify(r, user);
    ban.until_ms = (uint64_t)(r->now.wall + duration);
    revoke.ban = &ban;
    ASSERT_KIND(fixture_call(r, &msg), DONE);
}

/* Delivers a notice from another shard. */
static void receive_notice(harness *r, Mesh__Marks *marks)
{
    Mesh__Entry entry = MESH__ENTRY__INIT;
    entry.chat = marks->to;
    entry.marks = &marks;
    entry.n_marks = 1;
    ASSERT_KIND(fixture_append(r, &entry, 0, mesh_qid_bare(marks->to)), APPENDED);
}

static void accept_event_for(harness *r, const char *user)
{
    const Mesh__Msg *job = fixture_wait_webhook_job(r, 2 * MISSED_S * 1000);
    assert_int_equal(job->hook_job->n_news, 1);
    assert_string_equal(job->hook_job->news[0]->user, fixture_qualify(r, user));
    fixture_respond_webhook(r, job, true, "");
}

TEST(banned_user_is_reported_only_after_the_ban_has_ended)
{
    harness *r = with_undelivered();
    ban_for(r, "bob", 2 * MISSED_S * 1000);
    fixture_create(r, "ann", "g1", "c", "bob cat", MESH__HISTORY_RULE__HISTORY_ALL);
    fixture_post_text(r, "ann", "g1", "during the ban");
    accept_event_for(r, "cat");
    fixture_sleep(r, MISSED_S * 1000);
    fixture_post_text(r, "ann", "g1", "after the ban");
    accept_event_for(r, "bob");
    fixture_destroy(r);
}

TEST(ban_withdraws_a_queued_event)
{
    harness *r = with_undelivered();
    fixture_send_direct(r, "ann", "bob", "hi");
    const Mesh__Msg *job = fixture_wait_webhook_job(r, 2 * MISSED_S * 1000);
    ban_for(r, "bob", MISSED_S * 1000);
    relay routers = { 0 };
    delivery_relay_for(r, &routers, 1000);
    assert_int_equal(delivery_pending(r), 0);
    fixture_respond_webhook(r, job, false, "down");
    fixture_sleep(r, MISSED_S * 1000);
    assert_null(fixture_find_webhook_job(r));
    fixture_send_direct(r, "ann", "bob", "after the ban");
    accept_event_for(r, "bob");
    fixture_destroy(r);
}

static void set_account(harness *r, const char *user, const char *password)
{
    Mesh__UserAdd add = MESH__USER_ADD__INIT;
    MESH_MSG(msg, USER_PUT, user_put, &add);
    msg.key = add.user = fixture_qualify(r, user);
    add.password = (char *)password;
    ASSERT_KIND(fixture_call(r, &msg), DONE);
}

static void delete_account(harness *r, const char *user)
{
    set_account(r, user, "hash");
    Mesh__Revoke revoke = MESH__REVOKE__INIT;
    MESH_MSG(msg, REVOKE, revoke, &revoke);
    msg.key = revoke.user = fixture_qualify(r, user);
    revoke.was = (char *)"hash";
    revoke.gone = true;
    ASSERT_KIND(fixture_call(r, &msg), DONE);
}

TEST(deleted_account_is_reported_only_after_its_reactivation)
{
    harness *r = with_undelivered();
    fixture_create(r, "ann", "g1", "c", "bob cat", MESH__HISTORY_RULE__HISTORY_ALL);
    delete_account(r, "bob");
    fixture_post_text(r, "ann", "g1", "after the deletion");
    accept_event_for(r, "cat");
    set_account(r, "bob", "");
    fixture_post_text(r, "ann", "g1", "after the reactivation");
    accept_event_for(r, "bob");
    fixture_destroy(r);
}

TEST(deletion_of_an_account_withdraws_a_queued_event)
{
    harness *r = with_undelivered();
    fixture_send_direct(r, "ann", "bob", "hi");
    const Mesh__Msg *job = fixture_wait_webhook_job(r, 2 * MISSED_S * 1000);
    delete_account(r, "bob");
    fixture_respond_webhook(r, job, false, "down");
    fixture_sleep(r, MISSED_S * 1000);
    assert_null(fixture_find_webhook_job(r));
    fixture_destroy(r);
}

TEST(repeated_response_from_the_shard_of_the_user_causes_one_event)
{
    harness *r = with_undelivered();
    Mesh__Marks response = MESH__MARKS__INIT;
    response.undelivered_seq = fixture_send_direct(r, "ann", "bob", "hi")->seq;
    response.to = fixture_direct(r, "ann", "bob");
    response.user = fixture_qualify(r, "bob");
    receive_notice(r, &response);
    fixture_respond_webhook(r, fixture_wait_webhook_job(r, 1000), true, "");
    receive_notice(r, &response);
    fixture_sleep(r, 2 * MISSED_S * 1000);
    assert_null(fixture_find_webhook_job(r));
    fixture_destroy(r);
}

/* ---- the newest overdue message does not count ---- */

/* Runs the checks and their notices while no push node can take the events. */
static void check_while_push_is_down(harness *r)
{
    relay routers = { 0 };
    fixture_push_down(r, FIXTURE_P1);
    fixture_sleep(r, 2 * MISSED_S * 1000);
    delivery_relay_for(r, &routers, 2000);
}

/* Returns the seq in the only event for bob, or 0 if there is none. */
static uint64_t seq_reported_to_bob(harness *r)
{
    relay routers = { 0 };
    uint64_t seq = 0;
    fixture_clear_seen(r);
    fixture_push_up(r, FIXTURE_P1, 22);
    for (size_t round = 0, at = 0; round < 5; round++) {
        delivery_relay_for(r, &routers, 1000);
        for (; at < r->n_seen; at++) {
            const Mesh__Msg *job = r->seen[at].msg;
            if (job->body_case != MESH__MSG__BODY_HOOK_JOB) {
                continue;
            }
            for (size_t i = 0; i < job->hook_job->n_news; i++) {
                if (strcmp(job->hook_job->news[i]->user, "default/bob") == 0) {
                    assert_int_equal(seq, 0);
                    seq = job->hook_job->news[i]->seq;
                }
            }
            fixture_respond_webhook(r, job, true, "");
        }
    }
    return seq;
}

static harness *with_blocked_authors(void)
{
    harness *r = add_undelivered(fixture_with_users("bob", NULL));
    fixture_create(r, "ann", "g1", "c", "bob lou max", MESH__HISTORY_RULE__HISTORY_ALL);
    ASSERT_KIND(fixture_block(r, "bob", "lou", true), DONE);
    ASSERT_KIND(fixture_block(r, "bob", "max", true), DONE);
    return r;
}

TEST(blocked_authors_who_write_last_do_not_hide_an_earlier_message)
{
    harness *r = with_blocked_authors();
    fixture_post_text(r, "ann", "g1", "older");
    const uint64_t seq = fixture_post_text(r, "ann", "g1", "wanted")->sent->seq;
    for (int i = 0; i < 4; i++) {
        fixture_post_text(r, i % 2 == 0 ? "lou" : "max", "g1", "unwanted");
    }
    check_while_push_is_down(r);
    assert_int_equal(seq_reported_to_bob(r), seq);
    fixture_destroy(r);
}

TEST(search_past_a_blocked_author_stops_at_an_own_message)
{
    harness *r = with_blocked_authors();
    fixture_post_text(r, "ann", "g1", "question");
    fixture_post_text(r, "bob", "g1", "answer");
    fixture_post_text(r, "lou", "g1", "unwanted");
    check_while_push_is_down(r);
    assert_int_equal(seq_reported_to_bob(r), 0);
    fixture_destroy(r);
}

TEST(pending_event_moves_to_an_earlier_message_if_its_own_is_deleted_or_hidden)
{
    harness *r = with_blocked_authors();
    const uint64_t seq = fixture_post_text(r, "ann", "g1", "stays")->sent->seq;
    fixture_post_text(r, "lou", "g1", "unwanted");
    fixture_post_text(r, "ann", "g1", "hidden");
    fixture_post_text(r, "ann", "g1", "deleted");
    check_while_push_is_down(r);
    ASSERT_KIND(change_do(r, "bob", "g1", MESH__CHANGE_OP__CHANGE_HIDE, seq + 2), SENT);
    ASSERT_KIND(change_do(r, "ann", "g1", MESH__CHANGE_OP__CHANGE_DELETE, seq + 3), SENT);
    assert_int_equal(seq_reported_to_bob(r), seq);
    fixture_destroy(r);
}

TEST(pending_event_moves_to_a_later_message_only_if_that_is_overdue)
{
    harness *r = with_blocked_authors();
    const uint64_t seq = fixture_post_text(r, "ann", "g1", "deleted")->sent->seq;
    check_while_push_is_down(r);
    fixture_post_text(r, "ann", "g1", "overdue");
    fixture_sleep(r, 2 * MISSED_S * 1000);
    fixture_post_text(r, "ann", "g1", "new");
    ASSERT_KIND(change_do(r, "ann", "g1", MESH__CHANGE_OP__CHANGE_DELETE, seq), SENT);
    assert_int_equal(seq_reported_to_bob(r), seq + 1);
    fixture_destroy(r);
}
