/* Tests push scheduling: when jobs are sent, to which push node, and what happens if push nodes are slow or crash. */
#include "mesh/version.h"
#include "store/core/core_state.h"
#include "store/push/state.h"
#include "tests/fixtures/store/push_store.h"

#define SENT MESH__PUSH_VERDICT__PUSH_SENT
#define NONE MESH__PUSH_VERDICT__PUSH_VERDICT_NONE
#define SOON (STORE_PUSH_ACTIVE_MS + 1000)

TEST(user_without_a_registration_causes_no_requests)
{
    harness *r = fixture_with_phone();
    fixture_clear_seen(r);
    fixture_send_direct(r, "bob", "ann", "ann has no registration");
    fixture_sleep(r, SOON);
    assert_int_equal(fixture_count(r, MESH__MSG__BODY_PUSH_AWAKE), 0);
    assert_int_equal(fixture_count(r, MESH__MSG__BODY_PUSH_JOB), 0);
    fixture_destroy(r);
}

TEST(activity_check_is_batched_per_router)
{
    harness *r = fixture_with_phone();
    fixture_hello(r, "cat", "phone", 0, UINT64_MAX);
    ASSERT_KIND(fixture_register(r, "cat", "phone", "cat-1"), DONE);
    fixture_create(r, "ann", "room", "c1", "bob cat", MESH__HISTORY_RULE__HISTORY_ALL);
    fixture_clear_seen(r);
    fixture_post_text(r, "ann", "room", "hi");
    fixture_post_text(r, "ann", "room", "are you there?");
    assert_int_equal(fixture_count(r, MESH__MSG__BODY_PUSH_AWAKE), 1);
    for (size_t i = 0; i < r->n_seen; i++) {
        if (r->seen[i].msg->body_case == MESH__MSG__BODY_PUSH_AWAKE) {
            assert_int_equal(r->seen[i].to, FIXTURE_R1);
            assert_int_equal(r->seen[i].msg->push_awake->n_users, 2);
        }
    }
    fixture_destroy(r);
}

TEST(inactive_user_is_pushed_sooner_than_an_active_one)
{
    harness *r = fixture_with_phone();
    mesh_ms at = r->now.mono;
    fixture_send_direct(r, "ann", "bob", "one");
    fixture_report_inactive(r, "bob");
    fixture_push_result(r, FIXTURE_P1, fixture_wait_job(r, SOON, NULL), SENT, 0);
    assert_in_range(r->now.mono - at, STORE_PUSH_WAIT_MS, STORE_PUSH_WAIT_MS + 200);
    at = r->now.mono;
    fixture_send_direct(r, "ann", "bob", "two"); /* the router does not report bob as inactive */
    fixture_wait_job(r, SOON, NULL);
    assert_in_range(r->now.mono - at, STORE_PUSH_ACTIVE_MS, STORE_PUSH_ACTIVE_MS + 200);
    fixture_destroy(r);
}

#define LONG_HOLD (5 * 60 * 1000)

/* Reports a failed request, which holds the job's devices for `wait`. */
static void fail_job(harness *r, const Mesh__Msg *job, mesh_ms wait, bool until_new_message)
{
    Mesh__PushFate result = MESH__PUSH_FATE__INIT;
    result.verdict = MESH__PUSH_VERDICT__PUSH_HELD;
    result.until_ms = (uint64_t)(r->now.wall + wait);
    result.failed = true;
    result.until_new_message = until_new_message;
    fixture_push_respond(r, FIXTURE_P1, job, &result);
}

static void assert_no_job(harness *r)
{
    fixture_clear_seen(r);
    fixture_sleep(r, SOON);
    assert_null(fixture_job(r, NULL));
}

TEST(failures_are_counted_until_a_success_and_survive_a_restart)
{
    harness *r = fixture_with_phone();
    fixture_send_direct(r, "ann", "bob", "one");
    for (uint32_t failures = 0; failures < 3; failures++) {
        const Mesh__Msg *job = fixture_wait_job(r, SOON, NULL);
        assert_true(job->push_job->tracks_failures);
        assert_int_equal(job->push_job->devices[0]->failures, failures);
        fail_job(r, job, 5000, true);
    }
    fixture_close(r);
    fixture_open(r);
    fixture_with_router(r);
    fixture_push_up(r, FIXTURE_P1, 22);
    const Mesh__Msg *job = fixture_wait_job(r, 2 * SOON, NULL);
    assert_int_equal(job->push_job->devices[0]->failures, 3);
    fixture_push_result(r, FIXTURE_P1, job, SENT, 0);
    fixture_send_direct(r, "ann", "bob", "two");
    assert_int_equal(fixture_wait_job(r, SOON, NULL)->push_job->devices[0]->failures, 0);
    fixture_destroy(r);
}

TEST(new_message_ends_the_hold_of_a_failed_payload_but_not_of_a_rate_limit)
{
    harness *r = fixture_with_phone();
    fixture_send_direct(r, "ann", "bob", "one");
    fail_job(r, fixture_wait_job(r, SOON, NULL), LONG_HOLD, true);
    assert_no_job(r);
    fixture_send_direct(r, "ann", "bob", "two");
    fail_job(r, fixture_wait_job(r, SOON, NULL), 3 * SOON, false);
    fixture_send_direct(r, "ann", "bob", "three");
    assert_no_job(r);
    fixture_wait_job(r, 3 * SOON, NULL);
    fixture_destroy(r);
}

TEST(new_token_ends_the_backoff)
{
    harness *r = fixture_with_phone();
    fixture_send_direct(r, "ann", "bob", "one");
    fail_job(r, fixture_wait_job(r, SOON, NULL), LONG_HOLD, false);
    ASSERT_KIND(fixture_register(r, "bob", "phone", "bob-1"), DONE);
    assert_no_job(r);
    ASSERT_KIND(fixture_register(r, "bob", "phone", "bob-2"), DONE);
    assert_int_equal(fixture_wait_job(r, SOON, NULL)->push_job->devices[0]->failures, 0);
    fixture_destroy(r);
}

TEST(held_device_is_retried_after_a_job_for_another_device)
{
    harness *r = fixture_with_phone();
    fixture_send_direct(r, "ann", "bob", "one");
    fail_job(r, fixture_wait_job(r, SOON, NULL), LONG_HOLD, false);
    fixture_hello(r, "bob", "tablet", 0, UINT64_MAX);
    ASSERT_KIND(fixture_register(r, "bob", "tablet", "bob-2"), DONE);
    fixture_send_direct(r, "ann", "bob", "two");
    const Mesh__Msg *job = fixture_wait_job(r, SOON, NULL);
    assert_int_equal(job->push_job->n_devices, 1);
    fixture_push_result(r, FIXTURE_P1, job, SENT, 0);
    assert_string_equal(fixture_wait_job(r, LONG_HOLD, NULL)->push_job->devices[0]->device, "phone");
    fixture_destroy(r);
}

TEST(job_without_a_response_is_retried)
{
    harness *r = fixture_with_phone();
    fixture_send_direct(r, "ann", "bob", "one");
    const Mesh__Msg *job = fixture_wait_job(r, SOON, NULL);
    mesh_ms at = r->now.mono;
    const Mesh__Msg *again = fixture_wait_job(r, STORE_PUSH_TIMEOUT_MS + 1000, NULL);
    assert_in_range(r->now.mono - at, STORE_PUSH_TIMEOUT_MS, STORE_PUSH_TIMEOUT_MS + 200);
    assert_true(again->corr != job->corr);
    fixture_push_result(r, FIXTURE_P1, job, SENT, 0); /* a late success still marks the messages as pushed */
    fixture_push_result(r, FIXTURE_P1, again, NONE, 0);
    fixture_clear_seen(r);
    fixture_sleep(r, SOON);
    assert_null(fixture_job(r, NULL));
    fixture_destroy(r);
}

TEST(briefly_deferred_job_is_rebuilt)
{
    harness *r = fixture_with_phone();
    fixture_send_direct(r, "ann", "bob", "one");
    const Mesh__Msg *job = fixture_wait_job(r, SOON, NULL);
    fixture_send_direct(r, "ann", "bob", "two");
    fixture_push_result(r, FIXTURE_P1, job, MESH__PUSH_VERDICT__PUSH_HELD, (uint64_t)r->now.wall + 3000);
    assert_int_equal(fixture_wait_job(r, SOON, NULL)->push_job->chats[0]->messages, 2);
    assert_string_equal(fixture_push_log(r, "bob"), ""); /* a deferral of a few seconds is not logged */
    fixture_destroy(r);
}

/* The same job crashes a push node three times in a row. After the first crash the store marks the job as suspect.
 * After the second it runs the job alone on a node, and after the third it suspends the job. */
TEST(job_that_crashes_push_nodes_is_suspended)
{
    harness *r = fixture_with_phone();
    mesh_peer to;
    fixture_hello(r, "cat", "phone", 0, UINT64_MAX);
    ASSERT_KIND(fixture_register(r, "cat", "phone", "cat-1"), DONE);
    fixture_push_up(r, FIXTURE_P2, 31);
    fixture_send_direct(r, "ann", "bob", "poison");
    fixture_wait_job(r, SOON, &to);
    fixture_clear_seen(r);
    fixture_push_down(r, to);
    fixture_job(r, &to); /* reassigned to the other node at once */
    fixture_push_up(r, to == FIXTURE_P1 ? FIXTURE_P2 : FIXTURE_P1, 32);

    fixture_send_direct(r, "ann", "cat", "hi");
    fixture_wait_job(r, SOON, &to); /* cat's job goes to the idle node */
    const Mesh__Msg *cats = fixture_job(r, NULL);
    assert_string_equal(cats->push_job->user, fixture_qualify(r, "cat"));
    mesh_peer killed = to == FIXTURE_P1 ? FIXTURE_P2 : FIXTURE_P1;
    fixture_clear_seen(r);
    fixture_push_down(r, killed);
    fixture_push_up(r, killed, 33);
    mesh_peer alone;
    assert_non_null(fixture_job(r, &alone));
    assert_int_equal(alone, killed);
    fixture_push_result(r, to, cats, SENT, 0);
    fixture_send_direct(r, "ann", "cat", "are you there?");
    fixture_wait_job(r, SOON, &to);
    /* bob's job is suspected of crashing push nodes, so it runs alone on the restarted node. cat's job must go to the
     * other node. */
    assert_int_not_equal(to, killed);
    fixture_push_result(r, to, fixture_job(r, NULL), SENT, 0);

    fixture_push_down(r, killed);
    fixture_push_up(r, killed, 34);
    assert_string_equal(fixture_push_log(r, "bob"), "held:push_nodes_died");
    fixture_clear_seen(r);
    fixture_send_direct(r, "ann", "bob", "hello?");
    fixture_sleep(r, STORE_PUSH_TIMEOUT_MS);
    assert_null(fixture_job(r, NULL));
    r->now.wall += STORE_PUSH_SUSPEND_MS; /* the suspension ends after a day */
    r->now.mono += STORE_PUSH_SUSPEND_MS;
    fixture_lease(r, FIXTURE_R1, 11, false);
    assert_string_equal(fixture_wait_job(r, SOON, NULL)->push_job->user, fixture_qualify(r, "bob"));
    fixture_destroy(r);
}

/* The link drops repeatedly, but the push node never restarts. The store must therefore not suspect the job of crashing
 * the node. */
TEST(flapping_link_does_not_suspend_a_job)
{
    harness *r = fixture_with_phone();
    fixture_send_direct(r, "ann", "bob", "one");
    fixture_wait_job(r, SOON, NULL);
    for (int i = 0; i < 5; i++) {
        fixture_push_down(r, FIXTURE_P1);
        fixture_clear_seen(r);
        fixture_push_up(r, FIXTURE_P1, 21);
        assert_non_null(fixture_job(r, NULL));
    }
    assert_string_equal(fixture_push_log(r, "bob"), "");
    fixture_destroy(r);
}

TEST(new_leader_finds_all_pending_notifications)
{
    harness *r = fixture_with_phone();
    static const char *const names[] = { "dan", "eve", "fay" };
    fixture_push_down(r, FIXTURE_P1);
    for (size_t i = 0; i < 3; i++) {
        char token[16];
        snprintf(token, sizeof token, "%s-1", names[i]);
        fixture_hello(r, names[i], "phone", 0, UINT64_MAX);
        ASSERT_KIND(fixture_register(r, names[i], "phone", token), DONE);
        fixture_send_direct(r, "ann", names[i], "hi");
    }
    fixture_sleep(r, SOON);
    fixture_close(r);
    fixture_open(r);
    fixture_with_router(r);
    fixture_push_up(r, FIXTURE_P1, 22);
    fixture_sleep(r, SOON);
    assert_int_equal(fixture_count(r, MESH__MSG__BODY_PUSH_JOB), 3);
    fixture_destroy(r);
}

/* The push position records how far a user's inbox has been handled for notifications. It normally advances when a
 * notification is sent. A user who reads everything gets no notifications, so that user's position is advanced
 * periodically. */
TEST(push_position_advances_for_a_user_who_reads_everything)
{
    harness *r = fixture_with_phone();
    char *chat = fixture_direct(r, "ann", "bob");
    for (uint64_t i = 1; i <= STORE_PUSH_BEHIND + 1; i++) {
        fixture_send_direct(r, "ann", "bob", "again");
        ASSERT_KIND(fixture_read(r, "bob", chat, i), DONE);
    }
    fixture_clear_seen(r);
    fixture_sleep(r, SOON);
    assert_null(fixture_job(r, NULL));
    assert_string_equal(fixture_push_log(r, "bob"), "");
    fixture_close(r);
    fixture_open(r);
    fixture_with_router(r);
    fixture_sleep(r, 1000);
    assert_int_equal(fixture_count(r, MESH__MSG__BODY_PUSH_AWAKE), 0); /* the new leader finds nothing pending */
    fixture_send_direct(r, "ann", "bob", "and now?");
    fixture_push_up(r, FIXTURE_P1, 22);
    assert_int_equal(fixture_wait_job(r, SOON, NULL)->push_job->chats[0]->messages, 1);
    fixture_destroy(r);
}

TEST(operator_can_send_a_test_notification)
{
    harness *r = fixture_with_phone();
    Mesh__PushAsk ask = MESH__PUSH_ASK__INIT;
    ask.user = fixture_qualify(r, "bob");
    ask.test = true;
    MESH_MSG(msg, PUSH_ASK, push_ask, &ask);
    msg.key = ask.user;
    fixture_clear_seen(r);
    assert_string_equal(fixture_call_from(r, FIXTURE_OPERATOR, &msg)->push_told->why, "test");
    fixture_run(r);
    const Mesh__Msg *job = fixture_job(r, NULL);
    assert_non_null(job);
    assert_true(job->push_job->test);
    assert_int_equal(job->push_job->n_chats, 0);
    assert_string_equal(fixture_call_from(r, FIXTURE_OPERATOR, &msg)->push_told->why, "under_way");
    fixture_push_result(r, FIXTURE_P1, job, SENT, 0);
    fixture_push_down(r, FIXTURE_P1);
    assert_string_equal(fixture_call_from(r, FIXTURE_OPERATOR, &msg)->push_told->why, "no_push_node");
    ask.user = fixture_qualify(r, "ann");
    msg.key = ask.user;
    assert_string_equal(fixture_call_from(r, FIXTURE_OPERATOR, &msg)->push_told->why, "not_registered");
    ASSERT_FAULT(fixture_call(r, &msg), FAULT_MALFORMED); /* routers may not set `test` */
    fixture_destroy(r);
}

TEST(backlog_of_one_tenant_does_not_keep_other_users_out_of_memory)
{
    harness *r = fixture_with_phone();
    store_pusher *p = store_pusher_new(r->core->fsm, 1);
    for (unsigned i = 0; i <= STORE_PUSH_USERS; i++) {
        char user[32];
        (void)snprintf(user, sizeof user, "acme/u%u", i);
        store_pusher_add(p, user, r->now);
    }
    store_pusher_add(p, "default/cat", r->now);
    assert_non_null(mesh_table_get(p->users, mesh_table_str("default/cat")));
    fixture_send_direct(r, "ann", "bob", "only the scan finds this");
    (void)store_pusher_scan_turn(p, r->now);
    assert_non_null(mesh_table_get(p->users, mesh_table_str("default/bob")));
    assert_int_equal(mesh_table_size(p->users), STORE_PUSH_USERS);
    store_pusher_destroy(&p);
    fixture_destroy(r);
}
