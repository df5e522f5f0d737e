/* Tests how the push core handles jobs, responses and failures, on a virtual clock. */
#include "mesh/num.h"
#include "tests/fixtures/push/push.h"

#define HELD MESH__PUSH_VERDICT__PUSH_HELD
#define SENT MESH__PUSH_VERDICT__PUSH_SENT
#define DROPPED MESH__PUSH_VERDICT__PUSH_DROPPED
#define REMOVED MESH__PUSH_VERDICT__PUSH_REMOVED
#define FCM MESH__PUSH_PLATFORM__PUSH_FCM
#define WEB MESH__PUSH_PLATFORM__PUSH_WEB

static const char bad_key[] = "{\"reason\":\"InvalidProviderToken\"}";

/* Sends one notification successfully, so that the sender is known to work. */
static void warm_up(push_fixture *rig)
{
    push_fixture_job(rig);
    push_fixture_answer(rig, push_fixture_order(rig).ticket, 200, "");
    assert_int_equal(push_fixture_fate(rig)->verdict, SENT);
}

TEST(job_is_answered_when_every_device_has_a_result)
{
    static char endpoint[] = "https://push.example.net/1";
    push_fixture *rig = push_fixture_new();
    rig->job.n_devices = 3;
    rig->devices[1].rang_ms = PUSH_FIXTURE_START - 1;
    rig->targets[2].platform = WEB;
    rig->targets[2].endpoint = endpoint;
    uint64_t corr = push_fixture_job(rig);
    assert_null(push_fixture_fates(rig));
    push_order phone = push_fixture_order(rig);
    assert_string_equal(phone.sender, "apns");
    assert_string_equal(phone.device->target->token, "ab12");
    push_order page = push_fixture_order(rig);
    assert_string_equal(page.sender, "https://push.example.net");
    assert_true(push_fixture_idle(rig));
    push_fixture_answer(rig, page.ticket, 410, "");
    assert_null(push_fixture_fates(rig));
    push_fixture_answer(rig, phone.ticket, 200, "");
    const Mesh__PushFates *fates = push_fixture_fates(rig);
    assert_int_equal(fates->n_fates, 3);
    assert_int_equal(fates->fates[0]->verdict, SENT);
    assert_int_equal(fates->fates[0]->number, 7);
    assert_int_equal(fates->fates[1]->verdict, HELD);
    assert_int_equal(fates->fates[1]->until_ms, PUSH_FIXTURE_START - 1 + PUSH_RING_MS);
    assert_int_equal(fates->fates[2]->verdict, REMOVED);
    assert_string_equal(fates->user, "default/ann");
    assert_int_equal(corr, 1);
    assert_true(push_core_quiet(rig->core));
}

TEST(a_job_without_devices_is_answered)
{
    push_fixture *rig = push_fixture_new();
    rig->job.n_devices = 0;
    push_fixture_job(rig);
    assert_int_equal(push_fixture_fates(rig)->n_fates, 0);
}

TEST(sender_concurrency_starts_at_one_and_grows)
{
    push_order orders[3];
    push_fixture *rig = push_fixture_new();
    for (int i = 0; i < 6; i++) {
        push_fixture_job(rig);
    }
    orders[0] = push_fixture_order(rig);
    assert_true(push_fixture_idle(rig));
    push_fixture_answer(rig, orders[0].ticket, 200, "");
    orders[1] = push_fixture_order(rig);
    orders[2] = push_fixture_order(rig);
    assert_true(push_fixture_idle(rig));
    push_fixture_answer(rig, orders[1].ticket, 200, "");
    push_fixture_answer(rig, orders[2].ticket, 200, "");
    for (int i = 0; i < 3; i++) {
        orders[i] = push_fixture_order(rig);
    }
    assert_true(push_fixture_idle(rig));
}

TEST(stalled_sender_does_not_block_other_senders)
{
    static char endpoint[] = "https://stalled.example.net/1";
    push_fixture *rig = push_fixture_new();
    rig->targets[0].platform = WEB;
    rig->targets[0].endpoint = endpoint;
    push_fixture_job(rig);
    push_order stalled = push_fixture_order(rig);
    push_fixture_job(rig); /* queued behind the stalled request */
    rig->targets[0].platform = MESH__PUSH_PLATFORM__PUSH_APNS;
    warm_up(rig);
    push_fixture_wait(rig, PUSH_STALE_MS - 1);
    assert_null(push_fixture_fates(rig));
    push_fixture_wait(rig, 1); /* returned to the store, which resubmits it with fresh content */
    assert_int_equal(push_fixture_fate(rig)->verdict, HELD);
    push_fixture_trouble(rig, stalled.ticket, PUSH_TIMEOUT);
    const Mesh__PushFate *fate = push_fixture_fate(rig);
    assert_int_equal(fate->verdict, HELD);
    assert_in_range(fate->until_ms, rig->now.wall + 10000, rig->now.wall + 60000);
}

/* Asserts that all available results are HELD, and returns their number. */
static unsigned expect_held(push_fixture *rig)
{
    unsigned n = 0;
    for (const Mesh__PushFates *fates; (fates = push_fixture_fates(rig)) != NULL; n++) {
        assert_int_equal(fates->fates[0]->verdict, HELD);
        assert_string_equal(fates->fates[0]->reason, "403 InvalidProviderToken");
    }
    return n;
}

TEST(invalid_key_pauses_the_sender_and_keeps_registrations)
{
    unsigned asked = 0, held = 0;
    push_fixture *rig = push_fixture_new();
    for (int i = 0; i < 10000; i++) { /* one job per registration, spread over an hour */
        push_order order;
        push_fixture_job(rig);
        push_fixture_wait(rig, 360);
        while (push_core_next(rig->core, rig->now, &order)) {
            asked++;
            push_fixture_answer(rig, order.ticket, 403, bad_key);
        }
        held += expect_held(rig);
    }
    assert_int_equal(held, 10000);
    assert_in_range(asked, 15, 3600 / 180 + 1); /* a probe every three minutes */
    push_fixture_wait(rig, PUSH_PAUSE_MS);
    warm_up(rig); /* the key has been fixed */
}

TEST(retry_jitter_grows_during_a_long_outage)
{
    mesh_ms latest = 0;
    push_fixture *rig = push_fixture_new();
    for (int i = 0; i < 40; i++) { /* 2 h */
        push_fixture_job(rig);
        push_fixture_answer(rig, push_fixture_order(rig).ticket, 403, bad_key);
        mesh_ms until = (mesh_ms)push_fixture_fate(rig)->until_ms - rig->now.wall;
        assert_in_range(until, PUSH_PAUSE_MS, PUSH_PAUSE_MS + PUSH_JITTER_MAX_MS);
        latest = i == 0 ? 0 : mesh_later(latest, until);
        assert_true(i > 0 || until <= PUSH_PAUSE_MS + PUSH_JITTER_MS);
        push_fixture_wait(rig, PUSH_PAUSE_MS);
    }
    assert_true(latest > PUSH_PAUSE_MS + PUSH_JITTER_MAX_MS / 2);
}

TEST(rejection_counts_against_the_device_only_while_others_succeed)
{
    push_fixture *rig = push_fixture_new();
    warm_up(rig);
    push_fixture_job(rig);
    push_fixture_answer(rig, push_fixture_order(rig).ticket, 403, "");
    const Mesh__PushFate *fate = push_fixture_fate(rig);
    assert_int_equal(fate->verdict, DROPPED);
    assert_true(fate->refused);
    push_fixture_wait(rig, PUSH_ACCEPTED_MS);
    push_fixture_job(rig);
    push_fixture_answer(rig, push_fixture_order(rig).ticket, 403, "");
    fate = push_fixture_fate(rig);
    assert_int_equal(fate->verdict, HELD);
    assert_false(fate->refused);
}

TEST(fcm_jobs_share_one_access_token)
{
    push_fixture *rig = push_fixture_new();
    rig->targets[0].platform = FCM;
    push_fixture_job(rig);
    push_fixture_job(rig);
    push_order access = push_fixture_order(rig);
    assert_null(access.device);
    assert_true(push_fixture_idle(rig));
    push_fixture_answer(rig, access.ticket, 200, "");
    for (int i = 0; i < 2; i++) {
        push_order ring = push_fixture_order(rig);
        assert_non_null(ring.device);
        push_fixture_answer(rig, ring.ticket, 200, "");
        assert_int_equal(push_fixture_fate(rig)->verdict, SENT);
    }
    push_fixture_wait(rig, 3600 * 1000 - PUSH_ACCESS_EARLY_MS); /* the next token is fetched early */
    push_fixture_job(rig);
    access = push_fixture_order(rig);
    assert_null(access.device);
    push_order ring = push_fixture_order(rig); /* the old token is used until the new one arrives */
    assert_non_null(ring.device);
    push_fixture_answer(rig, access.ticket, 503, "");
    push_fixture_answer(rig, ring.ticket, 200, "");
    assert_int_equal(push_fixture_fate(rig)->verdict, SENT);
    push_fixture_job(rig);
    assert_non_null(push_fixture_order(rig).device);
}

TEST(jobs_are_held_without_an_access_token)
{
    push_fixture *rig = push_fixture_new();
    rig->targets[0].platform = FCM;
    push_fixture_job(rig);
    push_fixture_answer(rig, push_fixture_order(rig).ticket, 400, "{\"error\":\"invalid_grant\"}");
    push_fixture_wait(rig, 0);
    const Mesh__PushFate *fate = push_fixture_fate(rig);
    assert_int_equal(fate->verdict, HELD);
    assert_string_equal(fate->reason, "400 invalid_grant");
    assert_true(fate->until_ms >= (uint64_t)rig->now.wall + PUSH_PAUSE_MS);
}

TEST(late_rejection_of_an_old_token_keeps_the_new_token)
{
    push_fixture *rig = push_fixture_new();
    rig->targets[0].platform = FCM;
    push_fixture_job(rig);
    push_fixture_answer(rig, push_fixture_order(rig).ticket, 200, "");
    mesh_ms old = rig->now.mono;
    push_fixture_answer(rig, push_fixture_order(rig).ticket, 200, "");
    push_fixture_wait(rig, 1000 * 1000);
    push_fixture_job(rig);
    push_fixture_job(rig);
    push_order first = push_fixture_order(rig), second = push_fixture_order(rig);
    const push_reply refused = { .status = 401, .token_at = old };
    push_core_answered(rig->core, first.ticket, &refused, 0, rig->now, rig->out);
    push_fixture_job(rig);
    push_fixture_answer(rig, push_fixture_order(rig).ticket, 200, ""); /* the new token */
    push_core_answered(rig->core, second.ticket, &refused, 0, rig->now, rig->out);
    assert_non_null(push_fixture_order(rig).device); /* no pause, and no third token */
}

TEST(jobs_of_a_disconnected_store_are_dropped)
{
    push_fixture *rig = push_fixture_new();
    push_fixture_job(rig);
    push_order order = push_fixture_order(rig);
    push_fixture_job(rig);
    push_core_down(rig->core, 1); /* another store will resubmit these jobs */
    push_fixture_wait(rig, 0);
    assert_true(push_fixture_idle(rig));
    push_fixture_answer(rig, order.ticket, 200, "");
    assert_null(push_fixture_fates(rig));
    assert_true(push_core_quiet(rig->core));
}

TEST(stopping_node_returns_its_queued_jobs)
{
    push_fixture *rig = push_fixture_new();
    push_fixture_job(rig);
    push_order order = push_fixture_order(rig);
    push_fixture_job(rig);
    push_core_stop(rig->core);
    push_fixture_wait(rig, 0);
    assert_int_equal(push_fixture_fate(rig)->verdict, HELD);
    push_fixture_job(rig);
    assert_int_equal(push_fixture_fate(rig)->verdict, HELD);
    assert_false(push_core_quiet(rig->core));
    push_fixture_answer(rig, order.ticket, 200, "");
    assert_int_equal(push_fixture_fate(rig)->verdict, SENT);
    assert_true(push_core_quiet(rig->core));
}

TEST(jobs_over_the_limit_are_returned_as_busy)
{
    push_fixture *rig = push_fixture_new();
    for (int i = 0; i < PUSH_JOBS_MAX; i++) {
        push_fixture_job(rig);
    }
    assert_null(push_fixture_fates(rig));
    push_fixture_job(rig);
    assert_string_equal(push_fixture_fate(rig)->reason, "busy");
}

TEST(idle_sender_is_evicted_at_the_sender_limit)
{
    char endpoint[60];
    push_order first = { .ticket = NULL };
    push_fixture *rig = push_fixture_new();
    rig->targets[0].platform = WEB;
    rig->targets[0].endpoint = endpoint;
    for (int i = 0; i < PUSH_SENDERS_MAX; i++) {
        snprintf(endpoint, sizeof endpoint, "https://push%d.example.net/1", i);
        push_fixture_job(rig);
        push_order order = push_fixture_order(rig);
        first = i == 0 ? order : first;
    }
    snprintf(endpoint, sizeof endpoint, "https://one-more.example.net/1");
    push_fixture_job(rig);
    assert_string_equal(push_fixture_fate(rig)->reason, "busy");
    push_fixture_answer(rig, first.ticket, 201, "");
    assert_int_equal(push_fixture_fate(rig)->verdict, SENT);
    push_fixture_job(rig);
    assert_string_equal(push_fixture_order(rig).sender, "https://one-more.example.net");
}
