/* When a store core has phones rung, by which push node, and what it does when push nodes are slow or die. */
#include "tests/fixtures/store/push_store.h"

#define SENT MESH__PUSH_VERDICT__PUSH_SENT
#define NONE MESH__PUSH_VERDICT__PUSH_VERDICT_NONE
#define SOON (STORE_PUSH_ACTIVE_MS + 1000)

static void without_registrations_nobody_is_asked(void **state)
{
    (void)state;
    rig *r = rig_with_phone();
    rig_forget(r);
    rig_say(r, "bob", "ann", "ann has no registration");
    rig_sleep(r, SOON);
    assert_int_equal(rig_count(r, MESH__MSG__BODY_PUSH_AWAKE), 0);
    assert_int_equal(rig_count(r, MESH__MSG__BODY_PUSH_JOB), 0);
    rig_destroy(r);
}

static void the_router_is_asked_once_for_all(void **state)
{
    (void)state;
    rig *r = rig_with_phone();
    rig_hello(r, "cat", "phone", 0, UINT64_MAX);
    ASSERT_KIND(rig_register(r, "cat", "phone", "cat-1"), DONE);
    rig_create(r, "ann", "room", "c1", "bob cat", MESH__HISTORY_RULE__HISTORY_ALL);
    rig_forget(r);
    rig_post_text(r, "ann", "room", "hi");
    rig_post_text(r, "ann", "room", "are you there?");
    assert_int_equal(rig_count(r, MESH__MSG__BODY_PUSH_AWAKE), 1);
    for (size_t i = 0; i < r->n_seen; i++) {
        if (r->seen[i].msg->body_case == MESH__MSG__BODY_PUSH_AWAKE) {
            assert_int_equal(r->seen[i].to, RIG_R1);
            assert_int_equal(r->seen[i].msg->push_awake->n_users, 2);
        }
    }
    rig_destroy(r);
}

static void who_sleeps_is_rung_soon_and_others_later(void **state)
{
    (void)state;
    rig *r = rig_with_phone();
    mesh_ms at = r->now.mono;
    rig_say(r, "ann", "bob", "one");
    rig_asleep(r, "bob");
    rig_fate(r, RIG_P1, rig_wait_job(r, SOON, NULL), SENT, 0);
    assert_in_range(r->now.mono - at, STORE_PUSH_WAIT_MS, STORE_PUSH_WAIT_MS + 200);
    at = r->now.mono;
    rig_say(r, "ann", "bob", "two"); /* the router says nothing */
    rig_wait_job(r, SOON, NULL);
    assert_in_range(r->now.mono - at, STORE_PUSH_ACTIVE_MS, STORE_PUSH_ACTIVE_MS + 200);
    rig_destroy(r);
}

static void without_an_answer_it_goes_out_again(void **state)
{
    (void)state;
    rig *r = rig_with_phone();
    rig_say(r, "ann", "bob", "one");
    const Mesh__Msg *job = rig_wait_job(r, SOON, NULL);
    mesh_ms at = r->now.mono;
    const Mesh__Msg *again = rig_wait_job(r, STORE_PUSH_ANSWER_MS + 1000, NULL);
    assert_in_range(r->now.mono - at, STORE_PUSH_ANSWER_MS, STORE_PUSH_ANSWER_MS + 200);
    assert_true(again->corr != job->corr);
    rig_fate(r, RIG_P1, job, SENT, 0); /* late, but it has rung: the marks move */
    rig_fate(r, RIG_P1, again, NONE, 0);
    rig_forget(r);
    rig_sleep(r, SOON);
    assert_null(rig_job(r, NULL));
    rig_destroy(r);
}

static void what_is_given_back_comes_anew(void **state)
{
    (void)state;
    rig *r = rig_with_phone();
    rig_say(r, "ann", "bob", "one");
    const Mesh__Msg *job = rig_wait_job(r, SOON, NULL);
    rig_say(r, "ann", "bob", "two");
    rig_fate(r, RIG_P1, job, MESH__PUSH_VERDICT__PUSH_HELD, (uint64_t)r->now.wall + 3000);
    assert_int_equal(rig_wait_job(r, SOON, NULL)->push_job->chats[0]->messages, 2);
    assert_string_equal(rig_ledger(r, "bob"), ""); /* a few seconds are not worth a log entry */
    rig_destroy(r);
}

/* Of three push nodes that died with the job, the second had nothing else to do. */
static void a_job_that_kills_push_nodes(void **state)
{
    (void)state;
    rig *r = rig_with_phone();
    mesh_peer to;
    rig_hello(r, "cat", "phone", 0, UINT64_MAX);
    ASSERT_KIND(rig_register(r, "cat", "phone", "cat-1"), DONE);
    rig_push_up(r, RIG_P2, 31);
    rig_say(r, "ann", "bob", "poison");
    rig_wait_job(r, SOON, &to);
    rig_forget(r);
    rig_push_down(r, to);
    rig_job(r, &to); /* at once, by the other one */
    rig_push_up(r, to == RIG_P1 ? RIG_P2 : RIG_P1, 32);

    rig_say(r, "ann", "cat", "hi");
    rig_wait_job(r, SOON, &to); /* cat's, at the idle node */
    const Mesh__Msg *cats = rig_job(r, NULL);
    assert_string_equal(cats->push_job->user, rig_q(r, "cat"));
    mesh_peer killed = to == RIG_P1 ? RIG_P2 : RIG_P1;
    rig_forget(r);
    rig_push_down(r, killed);
    rig_push_up(r, killed, 33);
    mesh_peer alone;
    assert_non_null(rig_job(r, &alone));
    assert_int_equal(alone, killed);
    rig_fate(r, to, cats, SENT, 0);
    rig_say(r, "ann", "cat", "are you there?");
    rig_wait_job(r, SOON, &to);
    assert_int_not_equal(to, killed); /* which has the job that must be alone */
    rig_fate(r, to, rig_job(r, NULL), SENT, 0);

    rig_push_down(r, killed);
    rig_push_up(r, killed, 34);
    assert_string_equal(rig_ledger(r, "bob"), "held:push_nodes_died");
    rig_forget(r);
    rig_say(r, "ann", "bob", "hello?");
    rig_sleep(r, STORE_PUSH_ANSWER_MS);
    assert_null(rig_job(r, NULL));
    r->now.wall += STORE_PUSH_ASIDE_MS; /* a day later it may try again */
    r->now.mono += STORE_PUSH_ASIDE_MS;
    rig_lease(r, RIG_R1, 11, false);
    assert_string_equal(rig_wait_job(r, SOON, NULL)->push_job->user, rig_q(r, "bob"));
    rig_destroy(r);
}

/* The link was cut, three times: the job has killed nobody. */
static void a_link_that_flaps(void **state)
{
    (void)state;
    rig *r = rig_with_phone();
    rig_say(r, "ann", "bob", "one");
    rig_wait_job(r, SOON, NULL);
    for (int i = 0; i < 5; i++) {
        rig_push_down(r, RIG_P1);
        rig_forget(r);
        rig_push_up(r, RIG_P1, 21);
        assert_non_null(rig_job(r, NULL));
    }
    assert_string_equal(rig_ledger(r, "bob"), "");
    rig_destroy(r);
}

static void a_new_leader_finds_all_that_is_owed(void **state)
{
    (void)state;
    rig *r = rig_with_phone();
    static const char *const names[] = { "dan", "eve", "fay" };
    rig_push_down(r, RIG_P1);
    for (size_t i = 0; i < 3; i++) {
        char token[16];
        snprintf(token, sizeof token, "%s-1", names[i]);
        rig_hello(r, names[i], "phone", 0, UINT64_MAX);
        ASSERT_KIND(rig_register(r, names[i], "phone", token), DONE);
        rig_say(r, "ann", names[i], "hi");
    }
    rig_sleep(r, SOON);
    rig_close(r);
    rig_open(r);
    rig_with_router(r);
    rig_push_up(r, RIG_P1, 22);
    rig_sleep(r, SOON);
    assert_int_equal(rig_count(r, MESH__MSG__BODY_PUSH_JOB), 3);
    rig_destroy(r);
}

/* Who reads everything is never rung, and the marks would stay where they are: they are moved now and then. */
static void marks_of_who_reads_all(void **state)
{
    (void)state;
    rig *r = rig_with_phone();
    char *chat = rig_direct(r, "ann", "bob");
    for (uint64_t i = 1; i <= STORE_PUSH_BEHIND + 1; i++) {
        rig_say(r, "ann", "bob", "again");
        ASSERT_KIND(rig_read(r, "bob", chat, i), DONE);
    }
    rig_forget(r);
    rig_sleep(r, SOON);
    assert_null(rig_job(r, NULL));
    assert_string_equal(rig_ledger(r, "bob"), "");
    rig_close(r);
    rig_open(r);
    rig_with_router(r);
    rig_sleep(r, 1000);
    assert_int_equal(rig_count(r, MESH__MSG__BODY_PUSH_AWAKE), 0); /* a new leader sees that nothing is owed */
    rig_say(r, "ann", "bob", "and now?");
    rig_push_up(r, RIG_P1, 22);
    assert_int_equal(rig_wait_job(r, SOON, NULL)->push_job->chats[0]->messages, 1);
    rig_destroy(r);
}

static void an_operator_sends_a_test(void **state)
{
    (void)state;
    rig *r = rig_with_phone();
    Mesh__PushAsk ask = MESH__PUSH_ASK__INIT;
    ask.user = rig_q(r, "bob");
    ask.test = true;
    MESH_MSG(msg, PUSH_ASK, push_ask, &ask);
    msg.key = ask.user;
    rig_forget(r);
    assert_string_equal(rig_ask_from(r, RIG_OPERATOR, &msg)->push_told->why, "test");
    rig_run(r);
    const Mesh__Msg *job = rig_job(r, NULL);
    assert_non_null(job);
    assert_true(job->push_job->test);
    assert_int_equal(job->push_job->n_chats, 0);
    assert_string_equal(rig_ask_from(r, RIG_OPERATOR, &msg)->push_told->why, "under_way");
    rig_fate(r, RIG_P1, job, SENT, 0);
    rig_push_down(r, RIG_P1);
    assert_string_equal(rig_ask_from(r, RIG_OPERATOR, &msg)->push_told->why, "no_push_node");
    ask.user = rig_q(r, "ann");
    msg.key = ask.user;
    assert_string_equal(rig_ask_from(r, RIG_OPERATOR, &msg)->push_told->why, "not_registered");
    ASSERT_FAULT(rig_ask(r, &msg), FAULT_MALFORMED); /* `test` is not a router's business */
    rig_destroy(r);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        RIG_TEST(without_registrations_nobody_is_asked),
        RIG_TEST(the_router_is_asked_once_for_all),
        RIG_TEST(who_sleeps_is_rung_soon_and_others_later),
        RIG_TEST(without_an_answer_it_goes_out_again),
        RIG_TEST(what_is_given_back_comes_anew),
        RIG_TEST(a_job_that_kills_push_nodes),
        RIG_TEST(a_link_that_flaps),
        RIG_TEST(a_new_leader_finds_all_that_is_owed),
        RIG_TEST(marks_of_who_reads_all),
        RIG_TEST(an_operator_sends_a_test),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
