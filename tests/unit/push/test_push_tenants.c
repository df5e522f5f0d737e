/* Tests that one tenant's failures and backlog on a push node do not delay another tenant. */
#include "tests/fixtures/push/push.h"

static void submit(push_fixture *f, const char *tenant, unsigned user)
{
    static char id[64];
    snprintf(id, sizeof id, "%s/user%u", tenant, user);
    f->job.user = id;
    push_fixture_job(f);
}

/* Asserts that n notifications of another tenant start together, and succeed. */
static void expect_others_sent(push_fixture *f, unsigned n)
{
    void *tickets[8];
    while (push_fixture_fates(f) != NULL) {
    }
    for (unsigned i = 0; i < n; i++) {
        submit(f, "other", i);
        tickets[i] = push_fixture_task(f).ticket;
    }
    for (unsigned i = 0; i < n; i++) {
        push_fixture_answer(f, tickets[i], 200, "");
        const Mesh__PushFates *fates = push_fixture_fates(f);
        assert_true(mesh_tenant_matches("other", fates->user));
        assert_int_equal(fates->fates[0]->verdict, MESH__PUSH_VERDICT__PUSH_SENT);
    }
}

TEST(failures_of_one_tenant_neither_pause_nor_slow_another)
{
    push_fixture *f = push_fixture_new();
    for (unsigned window = 1; window < 8; window *= 2) {
        expect_others_sent(f, window);
    }
    for (unsigned i = 0; i < 20; i++) {
        submit(f, "noisy", i);
    }
    for (unsigned i = 0; i < PUSH_FAILURES_MAX; i++) {
        push_fixture_answer(f, push_fixture_task(f).ticket, 500, "");
    }
    assert_true(push_core_is_idle(f->core));
    expect_others_sent(f, 8);
    submit(f, "noisy", 20);
    assert_true(push_fixture_idle(f));
    push_fixture_wait(f, PUSH_BACKOFF_MS);
    submit(f, "noisy", 20);
    assert_false(push_fixture_idle(f));
}

TEST(tenant_that_fills_the_window_and_all_jobs_does_not_delay_another)
{
    push_fixture *f = push_fixture_new();
    for (unsigned i = 0; i <= PUSH_JOBS_MAX; i++) {
        submit(f, "noisy", i);
    }
    assert_string_equal(push_fixture_fate(f)->reason, "busy");
    (void)push_fixture_task(f);
    assert_true(push_fixture_idle(f));
    expect_others_sent(f, 1);
}

TEST(stalled_origins_of_one_tenant_leave_room_for_other_services)
{
    static char endpoint[64];
    push_fixture *f = push_fixture_new();
    f->targets[0].platform = MESH__PUSH_PLATFORM__PUSH_WEB;
    f->targets[0].endpoint = endpoint;
    for (unsigned i = 0; i <= PUSH_SENDERS_MAX; i++) {
        snprintf(endpoint, sizeof endpoint, "https://push%u.example.net/1", i);
        submit(f, "noisy", i);
        assert_int_equal(push_fixture_idle(f), i == PUSH_SENDERS_MAX);
    }
    f->targets[0].platform = MESH__PUSH_PLATFORM__PUSH_APNS;
    expect_others_sent(f, 1);
}
