/* Tests how the push core handles jobs, responses and failures, on a virtual clock. */
#include "mesh/base/num.h"
#include "tests/fixtures/push/push.h"

#define HELD MESH__PUSH_VERDICT__PUSH_HELD
#define SENT MESH__PUSH_VERDICT__PUSH_SENT
#define DROPPED MESH__PUSH_VERDICT__PUSH_DROPPED
#define REMOVED MESH__PUSH_VERDICT__PUSH_REMOVED
#define FCM MESH__PUSH_PLATFORM__PUSH_FCM
#define WEB MESH__PUSH_PLATFORM__PUSH_WEB

static const char bad_key[] = "{\"reason\":\"InvalidProviderToken\"}";

/* Sends one notification successfully, so that the sender is known to work. */
static void warm_up(push_fixture *f)
{
    push_fixture_job(f);
    push_fixture_answer(f, push_fixture_task(f).ticket, 200, "");
    assert_int_equal(push_fixture_fate(f)->verdict, SENT);
}

TEST(job_is_answered_when_every_device_has_a_result)
{
    static char endpoint[] = "https://push.example.net/1";
    push_fixture *f = push_fixture_new();
    f->job.n_devices = 3;
    f->devices[1].rang_ms = PUSH_FIXTURE_START - 1;
    f->targets[2].platform = WEB;
    f->targets[2].endpoint = endpoint;
    uint64_t corr = push_fixture_job(f);
    assert_null(push_fixture_fates(f));
    push_task phone = push_fixture_task(f);
    assert_string_equal(phone.sender, "apns");
    assert_string_equal(phone.device->target->token, "ab12");
    push_task page = push_fixture_task(f);
    assert_string_equal(page.sender, "https://push.example.net");
    assert_true(push_fixture_idle(f));
    push_fixture_answer(f, page.ticket, 410, "");
    assert_null(push_fixture_fates(f));
    push_fixture_answer(f, phone.ticket, 200, "");
    const Mesh__PushFates *fates = push_fixture_fates(f);
    assert_int_equal(fates->n_fates, 3);
    assert_int_equal(fates->fates[0]->verdict, SENT);
    assert_int_equal(fates->fates[0]->number, 7);
    assert_int_equal(fates->fates[1]->verdict, HELD);
    assert_int_equal(fates->fates[1]->until_ms, PUSH_FIXTURE_START - 1 + PUSH_INTERVAL_MS);
    assert_int_equal(fates->fates[2]->verdict, REMOVED);
    assert_string_equal(fates->user, "default/ann");
    assert_int_equal(corr, 1);
    assert_true(push_core_is_idle(f->core));
}

TEST(a_job_without_devices_is_answered)
{
    push_fixture *f = push_fixture_new();
    f->job.n_devices = 0;
    push_fixture_job(f);
    assert_int_equal(push_fixture_fates(f)->n_fates, 0);
}

TEST(sender_concurrency_starts_at_one_and_grows)
{
    push_task tasks[3];
    push_fixture *f = push_fixture_new();
    for (int i = 0; i < 6; i++) {
        push_fixture_job(f);
    }
    tasks[0] = push_fixture_task(f);
    assert_true(push_fixture_idle(f));
    push_fixture_answer(f, tasks[0].ticket, 200, "");
    tasks[1] = push_fixture_task(f);
    tasks[2] = push_fixture_task(f);
    assert_true(push_fixture_idle(f));
    push_fixture_answer(f, tasks[1].ticket, 200, "");
    push_fixture_answer(f, tasks[2].ticket, 200, "");
    for (int i = 0; i < 3; i++) {
        tasks[i] = push_fixture_task(f);
    }
    assert_true(push_fixture_idle(f));
}

TEST(stalled_sender_does_not_block_other_senders)
{
    static char endpoint[] = "https://stalled.example.net/1";
    push_fixture *f = push_fixture_new();
    f->targets[0].platform = WEB;
    f->targets[0].endpoint = endpoint;
    push_fixture_job(f);
    push_task stalled = push_fixture_task(f);
    push_fixture_job(f); /* queued behind the stalled request */
    f->targets[0].platform = MESH__PUSH_PLATFORM__PUSH_APNS;
    warm_up(f);
    push_fixture_wait(f, PUSH_STALE_MS - 1);
    assert_null(push_fixture_fates(f));
    /* The queued job is now too old. It is returned to the store, which resubmits it with up-to-date content. */
    push_fixture_wait(f, 1);
    assert_int_equal(push_fixture_fate(f)->verdict, HELD);
    push_fixture_trouble(f, stalled.ticket, MESH_HTTP_TIMEOUT);
    const Mesh__PushFate *fate = push_fixture_fate(f);
    assert_int_equal(fate->verdict, HELD);
    assert_in_range(fate->until_ms, f->now.wall + 10000, f->now.wall + 60000);
}

/* Asserts that all available results are HELD (to be retried later), and returns their number. */
static unsigned expect_held(push_fixture *f)
{
    unsigned n = 0;
    for (const Mesh__PushFates *fates; (fates = push_fixture_fates(f)) != NULL; n++) {
        assert_int_equal(fates->fates[0]->verdict, HELD);
        assert_string_equal(fates->fates[0]->reason, "403 InvalidProviderToken");
    }
    return n;
}

TEST(invalid_key_pauses_the_sender_and_keeps_registrations)
{
    unsigned asked = 0, held = 0;
    push_fixture *f = push_fixture_new();
    for (int i = 0; i < 10000; i++) { /* one job per registration, spread over an hour */
        push_task task;
        push_fixture_job(f);
        push_fixture_wait(f, 360);
        while (push_core_next(f->core, f->now, &task)) {
            asked++;
            push_fixture_answer(f, task.ticket, 403, bad_key);
        }
        held += expect_held(f);
    }
    assert_int_equal(held, 10000);
    assert_in_range(asked, 15, 3600 / 180 + 1); /* a probe every three minutes */
    push_fixture_wait(f, PUSH_PAUSE_MS);
    warm_up(f); /* the key has been fixed */
}

TEST(retry_jitter_grows_during_a_long_outage)
{
    mesh_ms latest = 0;
    push_fixture *f = push_fixture_new();
    for (int i = 0; i < 40; i++) { /* 2 h */
        push_fixture_job(f);
        push_fixture_answer(f, push_fixture_task(f).ticket, 403, bad_key);
        mesh_ms until = (mesh_ms)push_fixture_fate(f)->until_ms - f->now.wall;
        assert_in_range(until, PUSH_PAUSE_MS, PUSH_PAUSE_MS + PUSH_JITTER_MAX_MS);
        latest = i == 0 ? 0 : mesh_later(latest, until);
        assert_true(i > 0 || until <= PUSH_PAUSE_MS + PUSH_JITTER_MS);
        push_fixture_wait(f, PUSH_PAUSE_MS);
    }
    assert_true(latest > PUSH_PAUSE_MS + PUSH_JITTER_MAX_MS / 2);
}

TEST(rejection_counts_against_the_device_only_while_others_succeed)
{
    push_fixture *f = push_fixture_new();
    warm_up(f);
    push_fixture_job(f);
    push_fixture_answer(f, push_fixture_task(f).ticket, 403, "");
    const Mesh__PushFate *fate = push_fixture_fate(f);
    assert_int_equal(fate->verdict, DROPPED);
    assert_true(fate->refused);
    push_fixture_wait(f, PUSH_ACCEPTED_MS);
    push_fixture_job(f);
    push_fixture_answer(f, push_fixture_task(f).ticket, 403, "");
    fate = push_fixture_fate(f);
    assert_int_equal(fate->verdict, HELD);
    assert_false(fate->refused);
}

static void web_job(push_fixture *f, const char *user)
{
    static char endpoint[] = "https://push.example.net/1";
    f->targets[0].platform = WEB;
    f->targets[0].endpoint = endpoint;
    f->job.user = (char *)(uintptr_t)user;
    push_fixture_job(f);
}

static void check_pause_needs_three_users(int status)
{
    push_fixture *f = push_fixture_new();
    push_task task;
    unsigned requests = 0;
    for (int i = 0; i < 10; i++) {
        web_job(f, "default/mal");
        for (; push_core_next(f->core, f->now, &task); requests++) {
            push_fixture_answer(f, task.ticket, status, "");
        }
    }
    assert_in_range(requests, 1, PUSH_FAILURES_MAX);
    web_job(f, "default/ann");
    push_fixture_answer(f, push_fixture_task(f).ticket, status, "");
    web_job(f, "default/bob");
    push_fixture_answer(f, push_fixture_task(f).ticket, status, "");
    web_job(f, "default/cat");
    assert_true(push_fixture_idle(f));
}

TEST(rejections_of_one_user_do_not_pause_the_service)
{
    check_pause_needs_three_users(403);
}

TEST(server_errors_of_one_user_do_not_pause_the_service)
{
    check_pause_needs_three_users(500);
}

/* Submits a job and returns its result after this response. Another device has just been notified. */
static const Mesh__PushFate *fail_with(push_fixture *f, const mesh_http_reply *reply)
{
    warm_up(f);
    push_fixture_job(f);
    push_core_answered(f->core, push_fixture_task(f).ticket, reply, 0, f->now, f->out);
    const Mesh__PushFate *fate = push_fixture_fate(f);
    assert_int_equal(fate->verdict, HELD);
    return fate;
}

TEST(wait_doubles_for_a_failing_device_while_others_succeed)
{
    static char endpoint[] = "https://push.example.net/1";
    push_fixture *f = push_fixture_new();
    f->targets[0].platform = WEB;
    f->targets[0].endpoint = endpoint;
    for (uint32_t failures = 1; failures < 40; failures++) {
        f->devices[0].failures = failures;
        const Mesh__PushFate *fate = fail_with(f, &(mesh_http_reply){ .status = 500 });
        assert_true(fate->failed);
        assert_in_range((mesh_ms)fate->until_ms - f->now.wall, mesh_earlier(10000LL << failures, PUSH_RETRY_MAX_MS),
                        mesh_earlier(15000LL << failures, PUSH_RETRY_MAX_MS));
    }
}

TEST(new_message_may_end_a_hold_unless_the_service_asked_for_it)
{
    push_fixture *f = push_fixture_new();
    assert_true(fail_with(f, &(mesh_http_reply){ .status = 500 })->until_new_message);
    assert_false(fail_with(f, &(mesh_http_reply){ .status = 429 })->until_new_message);
    assert_false(fail_with(f, &(mesh_http_reply){ .status = 503, .retry_after = "30" })->until_new_message);
}

TEST(failure_is_not_counted_for_an_outage)
{
    push_fixture *f = push_fixture_new();
    assert_false(fail_with(f, &(mesh_http_reply){ .status = 403, .body = text(bad_key) })->failed);
}

TEST(fcm_404_of_one_user_does_not_pause_the_others)
{
    push_fixture *f = push_fixture_new();
    f->targets[0].platform = FCM;
    push_fixture_job(f);
    push_fixture_answer(f, push_fixture_task(f).ticket, 200, ""); /* the access token */
    push_fixture_answer(f, push_fixture_task(f).ticket, 404, "{\"error\":{\"status\":\"NOT_FOUND\"}}");
    assert_int_equal(push_fixture_fate(f)->verdict, HELD);
    f->job.user = (char *)(uintptr_t) "default/cat";
    warm_up(f);
}

TEST(stalled_endpoint_does_not_block_other_users_of_its_origin)
{
    push_fixture *f = push_fixture_new();
    web_job(f, "default/mal");
    web_job(f, "default/mal");
    (void)push_fixture_task(f);
    assert_true(push_fixture_idle(f));
    web_job(f, "default/ann");
    push_fixture_answer(f, push_fixture_task(f).ticket, 201, "");
    assert_string_equal(push_fixture_fates(f)->user, "default/ann");
}

TEST(fcm_jobs_share_one_access_token)
{
    push_fixture *f = push_fixture_new();
    f->targets[0].platform = FCM;
    push_fixture_job(f);
    push_fixture_job(f);
    push_task access = push_fixture_task(f);
    assert_null(access.device);
    assert_true(push_fixture_idle(f));
    push_fixture_answer(f, access.ticket, 200, "");
    for (int i = 0; i < 2; i++) {
        push_task ring = push_fixture_task(f);
        assert_non_null(ring.device);
        push_fixture_answer(f, ring.ticket, 200, "");
        assert_int_equal(push_fixture_fate(f)->verdict, SENT);
    }
    push_fixture_wait(f, 3600 * 1000 - PUSH_ACCESS_EARLY_MS); /* the next token is fetched early */
    push_fixture_job(f);
    access = push_fixture_task(f);
    assert_null(access.device);
    push_task ring = push_fixture_task(f); /* the old access token is used until the new one arrives */
    assert_non_null(ring.device);
    push_fixture_answer(f, access.ticket, 503, "");
    push_fixture_answer(f, ring.ticket, 200, "");
    assert_int_equal(push_fixture_fate(f)->verdict, SENT);
    push_fixture_job(f);
    assert_non_null(push_fixture_task(f).device);
}

TEST(jobs_are_held_without_an_access_token)
{
    push_fixture *f = push_fixture_new();
    f->targets[0].platform = FCM;
    push_fixture_job(f);
    push_fixture_answer(f, push_fixture_task(f).ticket, 400, "{\"error\":\"invalid_grant\"}");
    push_fixture_wait(f, 0);
    const Mesh__PushFate *fate = push_fixture_fate(f);
    assert_int_equal(fate->verdict, HELD);
    assert_string_equal(fate->reason, "400 invalid_grant");
    assert_true(fate->until_ms >= (uint64_t)f->now.wall + PUSH_PAUSE_MS);
}

TEST(late_rejection_of_an_old_token_keeps_the_new_token)
{
    push_fixture *f = push_fixture_new();
    f->targets[0].platform = FCM;
    push_fixture_job(f);
    push_fixture_answer(f, push_fixture_task(f).ticket, 200, "");
    mesh_ms old = f->now.mono;
    push_fixture_answer(f, push_fixture_task(f).ticket, 200, "");
    push_fixture_wait(f, 1000 * 1000);
    push_fixture_job(f);
    push_fixture_job(f);
    push_task first = push_fixture_task(f), second = push_fixture_task(f);
    const mesh_http_reply refused = { .status = 401, .token_at = old };
    push_core_answered(f->core, first.ticket, &refused, 0, f->now, f->out);
    push_fixture_job(f);
    push_fixture_answer(f, push_fixture_task(f).ticket, 200, ""); /* answer the request for a new access token */
    push_core_answered(f->core, second.ticket, &refused, 0, f->now, f->out);
    /* The second 401 was also for the old token, so the sender neither pauses nor requests a third token. */
    assert_non_null(push_fixture_task(f).device);
}

TEST(jobs_of_a_disconnected_store_are_dropped)
{
    push_fixture *f = push_fixture_new();
    push_fixture_job(f);
    push_task task = push_fixture_task(f);
    push_fixture_job(f);
    push_core_down(f->core, 1); /* another store will resubmit these jobs */
    push_fixture_wait(f, 0);
    assert_true(push_fixture_idle(f));
    push_fixture_answer(f, task.ticket, 200, "");
    assert_null(push_fixture_fates(f));
    assert_true(push_core_is_idle(f->core));
}

TEST(stopping_node_returns_its_queued_jobs)
{
    push_fixture *f = push_fixture_new();
    push_fixture_job(f);
    push_task task = push_fixture_task(f);
    push_fixture_job(f);
    push_core_stop(f->core);
    push_fixture_wait(f, 0);
    assert_int_equal(push_fixture_fate(f)->verdict, HELD);
    push_fixture_job(f);
    assert_int_equal(push_fixture_fate(f)->verdict, HELD);
    assert_false(push_core_is_idle(f->core));
    push_fixture_answer(f, task.ticket, 200, "");
    assert_int_equal(push_fixture_fate(f)->verdict, SENT);
    assert_true(push_core_is_idle(f->core));
}

TEST(jobs_over_the_limit_are_returned_as_busy)
{
    push_fixture *f = push_fixture_new();
    for (int i = 0; i < PUSH_JOBS_MAX; i++) {
        push_fixture_job(f);
    }
    assert_null(push_fixture_fates(f));
    push_fixture_job(f);
    assert_string_equal(push_fixture_fate(f)->reason, "busy");
}

TEST(idle_sender_is_evicted_at_the_sender_limit)
{
    char endpoint[60];
    push_task first = { .ticket = NULL };
    push_fixture *f = push_fixture_new();
    f->targets[0].platform = WEB;
    f->targets[0].endpoint = endpoint;
    for (int i = 0; i < PUSH_SENDERS_MAX; i++) {
        snprintf(endpoint, sizeof endpoint, "https://push%d.example.net/1", i);
        push_fixture_job(f);
        push_task task = push_fixture_task(f);
        first = i == 0 ? task : first;
    }
    snprintf(endpoint, sizeof endpoint, "https://one-more.example.net/1");
    push_fixture_job(f);
    assert_string_equal(push_fixture_fate(f)->reason, "busy");
    push_fixture_answer(f, first.ticket, 201, "");
    assert_int_equal(push_fixture_fate(f)->verdict, SENT);
    push_fixture_job(f);
    assert_string_equal(push_fixture_task(f).sender, "https://one-more.example.net");
}

/* Submits a job with 8 chats, and saves the budget as a store does. Returns the number of collapsible messages. */
static unsigned send_round(push_fixture *f, unsigned requests, Mesh__PushVerdict verdict)
{
    static Mesh__PushChat chats[8], *list[8];
    unsigned sent = 0, collapsible = 0;
    for (unsigned i = 0; i < 8; i++) {
        chats[i] = f->chat;
        chats[i].inbox_seq = i + 1;
        list[i] = &chats[i];
    }
    f->job.per_chat = true;
    f->job.chats = list;
    f->job.n_chats = 8;
    push_fixture_job(f);
    for (push_task task; push_core_next(f->core, f->now, &task);) {
        sent += task.device != NULL;
        collapsible += task.device != NULL && !task.payload.over_budget;
        push_fixture_answer(f, task.ticket, 200, "");
    }
    const Mesh__PushFate *fate = push_fixture_fate(f);
    assert_int_equal(sent, requests);
    assert_int_equal(fate->verdict, verdict);
    f->devices[0].refilled_ms = mesh_max(f->devices[0].refilled_ms, fate->refilled_ms);
    return collapsible;
}

TEST(web_push_beyond_the_budget_is_not_collapsible)
{
    static char endpoint[] = "https://push.example.net/1";
    const unsigned expected[] = { 8, 8, 4, 0 };
    push_fixture *f = push_fixture_new();
    f->targets[0].platform = WEB;
    f->targets[0].endpoint = endpoint;
    for (size_t i = 0; i < 4; i++) {
        assert_int_equal(send_round(f, 8, SENT), expected[i]);
    }
    push_fixture_wait(f, 2 * PUSH_REFILL_MS);
    assert_int_equal(send_round(f, 8, SENT), 2);
}

TEST(fcm_rounds_are_combined_and_then_deferred_to_fit_the_budget)
{
    push_fixture *f = push_fixture_new();
    f->targets[0].platform = FCM;
    for (unsigned sent = send_round(f, 8, SENT); sent < PUSH_BURST; sent++) {
        send_round(f, 1, SENT);
    }
    send_round(f, 0, HELD);
    push_fixture_wait(f, PUSH_REFILL_MS);
    send_round(f, 1, SENT);
    send_round(f, 0, HELD);
    f->targets[0].platform = MESH__PUSH_PLATFORM__PUSH_APNS;
    send_round(f, 8, SENT);
}

TEST(fcm_data_messages_beyond_the_budget_are_neither_combined_nor_deferred)
{
    const push_core_conf conf = { .has[FCM] = true, .fcm_data_only = true, .ttl = 3600000, .zone_dir = "", .seed = 1 };
    const unsigned collapsible[] = { 8, 8, 4, 0 };
    push_fixture *f = push_fixture_new();
    push_core_destroy(&f->core);
    f->core = push_core_new(&conf);
    f->targets[0].platform = FCM;
    for (size_t i = 0; i < 4; i++) {
        assert_int_equal(send_round(f, 8, SENT), collapsible[i]);
    }
}
