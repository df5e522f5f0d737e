/* `undelivered` of a hook: who has not got a message for some time is told of, once. */
#include "store/webhooks/webhooks.h"
#include "tests/fixtures/store/blocks.h"
#include "tests/fixtures/store/retention.h"
#include "tests/fixtures/store/webhooks.h"

#define MISSED_S 60

static rig *add_undelivered(rig *r)
{
    const mesh_hook_conf hook = {
        .name = "app", .url = "http://backend.test/", .secret_file = "none", .undelivered_s = MISSED_S
    };
    assert_int_equal(mesh_conf_add_hook(r->conf, &hook), MESH_OK);
    rig_push_up(r, RIG_P1, 21);
    return r;
}

static rig *with_undelivered(void)
{
    return add_undelivered(rig_ready());
}

/* Strangers must not have e-mails sent to bob. */
static void a_request_is_no_reason_to_write_to_somebody(void **state)
{
    (void)state;
    rig *r = add_undelivered(rig_with_people("bob", "bob"));
    rig_say(r, "ann", "bob", "hi");
    rig_say(r, "ann", "cat", "hi");
    const Mesh__Msg *job = rig_wait_hook_job(r, 2 * MISSED_S * 1000);
    assert_string_equal(job->hook_job->news[0]->user, "default/cat");
    rig_answer_hook(r, job, true, "");
    rig_sleep(r, 10000);
    assert_null(rig_find_hook_job(r));
    rig_destroy(r);
}

static void who_lacks_a_message_is_told_of(void **state)
{
    (void)state;
    rig *r = with_undelivered();
    rig_create(r, "ann", "g1", "c", "bob cat", MESH__HISTORY_RULE__HISTORY_ALL); /* 1 */
    rig_post_text(r, "ann", "g1", "one");
    rig_post_text(r, "bob", "g1", "two");
    ASSERT_KIND(rig_read(r, "bob", "default/g1", 3), DONE);
    ASSERT_KIND(rig_read(r, "ann", "default/g1", 2), DONE);
    rig_sleep(r, (MISSED_S - 1) * 1000);
    assert_null(rig_find_hook_job(r));
    const Mesh__Msg *job = rig_wait_hook_job(r, MISSED_S * 1000 / STORE_HOOKS_MISSED_PART + 1000);
    assert_int_equal(job->hook_job->n_news, 2); /* ann has got her own alone, and cat nothing */
    assert_string_equal(job->hook_job->news[0]->user, "default/ann");
    assert_int_equal(job->hook_job->news[0]->seq, 3);
    assert_string_equal(job->hook_job->news[1]->user, "default/cat");
    rig_answer_hook(r, job, true, "");
    rig_post_text(r, "bob", "g1", "three");
    rig_sleep(r, 3 * MISSED_S * 1000);
    assert_null(rig_find_hook_job(r)); /* once, until they come back */
    ASSERT_KIND(rig_read(r, "cat", "default/g1", 4), DONE);
    rig_post_text(r, "ann", "g1", "four");
    job = rig_wait_hook_job(r, 2 * MISSED_S * 1000);
    assert_string_equal(job->hook_job->news[0]->user, "default/bob");
    assert_string_equal(job->hook_job->news[1]->user, "default/cat");
    assert_int_equal(job->hook_job->n_news, 2);
    rig_destroy(r);
}

static Mesh__Msg *say_with_app(rig *r, const char *from, const char *to)
{
    char *app = rig_q(r, "shop");
    Mesh__Begin begin = MESH__BEGIN__INIT;
    begin.n_apps = 1;
    begin.apps = &app;
    Mesh__Send send = rig_send_body(r, from, rig_direct(r, from, to), to, rig_id(r), "hi");
    MESH_MSG(msg, SEND, send, &send);
    msg.key = send.chat;
    msg.begin = &begin;
    return rig_ask(r, &msg);
}

/* It has no phone, and the backend that is told is the app itself. */
static void an_app_need_not_be_reached(void **state)
{
    (void)state;
    rig *r = with_undelivered();
    ASSERT_KIND(say_with_app(r, "ann", "shop"), SENT); /* a new chat */
    rig_say(r, "ann", "shop", "hello?");
    rig_say(r, "bob", "shop", "hi"); /* one from before the store knew: the app's next message says it */
    ASSERT_KIND(say_with_app(r, "shop", "bob"), SENT);
    const Mesh__Msg *job = rig_wait_hook_job(r, 2 * MISSED_S * 1000);
    assert_int_equal(job->hook_job->n_news, 1);
    assert_string_equal(job->hook_job->news[0]->user, "default/bob");
    rig_answer_hook(r, job, true, "");
    rig_sleep(r, 2 * MISSED_S * 1000);
    assert_null(rig_find_hook_job(r));
    rig_destroy(r);
}

/* Each message has its own time: the check for the first one leaves a note for the second. */
static void a_later_message_is_looked_at_later(void **state)
{
    (void)state;
    rig *r = with_undelivered();
    rig_say(r, "ann", "bob", "one");
    rig_sleep(r, MISSED_S * 1000 / 2);
    rig_say(r, "ann", "bob", "two");
    ASSERT_KIND(rig_read(r, "bob", rig_direct(r, "ann", "bob"), 1), DONE);
    rig_sleep(r, MISSED_S * 1000 / 2 + 10000);
    assert_null(rig_find_hook_job(r));
    const Mesh__Msg *job = rig_wait_hook_job(r, MISSED_S * 1000 / 2);
    assert_int_equal(job->hook_job->news[0]->seq, 2);
    rig_answer_hook(r, job, true, "");
    rig_sleep(r, 2000);
    assert_int_equal(rig_rows(r, "H"), 1); /* that he was told of */
    rig_destroy(r);
}

/* The backend was away, and so was bob. */
static void who_came_meanwhile_is_not_told_of(void **state)
{
    (void)state;
    rig *r = with_undelivered();
    rig_say(r, "ann", "bob", "hi");
    rig_push_down(r, RIG_P1);
    rig_sleep(r, 2 * MISSED_S * 1000);
    ASSERT_KIND(rig_read(r, "bob", rig_direct(r, "ann", "bob"), 1), DONE);
    rig_push_up(r, RIG_P1, 22);
    rig_sleep(r, 2000);
    assert_null(rig_find_hook_job(r));
    rig_destroy(r);
}

/* What an older system had is no news. */
static void of_imported_messages_nobody_is_told(void **state)
{
    (void)state;
    rig *r = with_undelivered();
    char *chat = rig_direct(r, "ann", "bob");
    Mesh__Send send = rig_send_body(r, "ann", chat, "bob", "old", "long ago");
    send.past_ms = 1000;
    MESH_MSG(msg, SEND_PAST, send_past, &send);
    msg.key = chat;
    ASSERT_KIND(rig_ask(r, &msg), SENT);
    rig_sleep(r, 2 * MISSED_S * 1000);
    assert_null(rig_find_hook_job(r));
    assert_int_equal(rig_rows(r, "H"), 0);
    rig_destroy(r);
}

/* The hook waits for longer than messages are kept. */
static void expired_messages_are_not_looked_for(void **state)
{
    enum { MESSAGES = 1500 };
    (void)state;
    rig *r = rig_ready();
    const mesh_hook_conf hook = {
        .name = "app", .url = "http://backend.test/", .secret_file = "none", .undelivered_s = 3 * DAY_MS / 1000
    };
    assert_int_equal(mesh_conf_add_hook(r->conf, &hook), MESH_OK);
    rig_keep_days(r, "1");
    for (unsigned i = 0; i < MESSAGES; i++) {
        rig_say(r, "ann", "bob", "hi");
    }
    rig_pass_days(r, 2);
    assert_int_equal(rig_rows(r, "m"), 1);
    unsigned reads = sim_disk_reads(r->disk);
    rig_pass_days(r, 2);
    assert_true(sim_disk_reads(r->disk) - reads < MESSAGES);
    rig_destroy(r);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        RIG_TEST(who_lacks_a_message_is_told_of),      RIG_TEST(an_app_need_not_be_reached),
        RIG_TEST(a_later_message_is_looked_at_later),  RIG_TEST(a_request_is_no_reason_to_write_to_somebody),
        RIG_TEST(who_came_meanwhile_is_not_told_of),   RIG_TEST(of_imported_messages_nobody_is_told),
        RIG_TEST(expired_messages_are_not_looked_for),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
