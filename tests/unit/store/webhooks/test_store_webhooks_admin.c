/* What an operator decides about a hook: whose chats it is told of, and that it shall be tried again now. */
#include <string.h>

#include "mesh/conf/conf_priv.h"
#include "store/core_state.h"
#include "store/webhooks/webhooks.h"
#include "tests/fixtures/store/webhooks.h"

static char *of_tenant(rig *r, const char *tenant, const char *name)
{
    mesh_qid qid;
    assert_int_equal(mesh_qid_make(tenant, name, &qid), MESH_OK);
    return mesh_arena_strdup(r->arena, qid.s);
}

static void say_in(rig *r, const char *tenant)
{
    mesh_qid chat;
    Mesh__Send send = rig_send_body(r, "ann", "none", "bob", rig_id(r), "hi");
    send.user = of_tenant(r, tenant, "ann");
    send.peer = of_tenant(r, tenant, "bob");
    mesh_id_direct(send.user, send.peer, &chat);
    send.chat = chat.s;
    MESH_MSG(msg, SEND, send, &send);
    msg.key = send.chat;
    ASSERT_KIND(rig_ask(r, &msg), SENT);
}

static void a_hook_with_a_tenant_hears_of_no_other_one(void **state)
{
    (void)state;
    rig *r = rig_ready();
    mesh_hook_conf hook = {
        .name = "app", .url = "http://backend.test/", .secret_file = "none", .undelivered_s = 10, .tenant = "acme"
    };
    assert_int_equal(mesh_hook_parse("message read", &hook.events), MESH_OK);
    assert_int_equal(mesh_conf_add_hook(r->conf, &hook), MESH_OK);
    rig_push_up(r, RIG_P1, 21);
    rig_run(r);
    say_in(r, "default");
    say_in(r, "acme2");
    ASSERT_KIND(rig_read(r, "bob", rig_direct(r, "ann", "bob"), 1), DONE);
    rig_sleep(r, 30000);
    assert_null(rig_find_hook_job(r));
    assert_int_equal(rig_rows(r, "H"), 0);
    say_in(r, "acme");
    const Mesh__Msg *job = rig_wait_hook_job(r, 1000);
    assert_memory_equal(job->hook_job->chat, "acme/", 5);
    rig_answer_hook(r, job, true, "");
    job = rig_wait_hook_job(r, 30000);
    assert_string_equal(job->hook_job->news[0]->user, "acme/bob");
    rig_destroy(r);
}

/* What is owed is of the time before. */
static void a_hook_that_gets_a_tenant_hears_no_more_of_others(void **state)
{
    (void)state;
    rig *r = rig_with_hook("message");
    rig_push_down(r, RIG_P1);
    say_in(r, "default");
    say_in(r, "acme");
    assert_int_equal(rig_rows(r, "H"), 2);
    rig_close(r);
    (void)strcpy(r->conf->hooks[0].tenant, "acme");
    rig_open(r);
    rig_with_router(r);
    rig_push_up(r, RIG_P1, 22);
    const Mesh__Msg *job = rig_wait_hook_job(r, 1000);
    assert_memory_equal(job->hook_job->chat, "acme/", 5);
    rig_answer_hook(r, job, true, "");
    rig_sleep(r, 60000);
    assert_null(rig_find_hook_job(r));
    assert_int_equal(rig_rows(r, "H"), 0);
    rig_destroy(r);
}

static void retry(rig *r, const char *name)
{
    Mesh__HooksRead read = MESH__HOOKS_READ__INIT;
    read.retry = (char *)(uintptr_t)name;
    MESH_MSG(msg, HOOKS_READ, hooks_read, &read);
    ASSERT_KIND(rig_ask_from(r, RIG_OPERATOR, &msg), HOOK_LIST);
}

/* The backend is mended: what waits goes out now, first one chat, and then all. */
static void nobody_waits_for_a_pause_to_end(void **state)
{
    (void)state;
    enum { CHATS = 5 };
    rig *r = rig_with_hook("message");
    const char *people[CHATS] = { "bob", "cat", "dan", "eve", "fay" };
    for (size_t i = 0; i < CHATS; i++) {
        rig_say(r, "ann", people[i], "hi");
        rig_answer_hook(r, rig_wait_hook_job(r, 10000), false, "answered 500");
    }
    r->now.mono += STORE_WEBHOOKS_DEAD_MS;
    r->now.wall += STORE_WEBHOOKS_DEAD_MS;
    rig_answer_hook(r, rig_wait_hook_job(r, 1000), false, "answered 500");
    rig_sleep(r, 60000);
    assert_null(rig_find_hook_job(r)); /* an hour to go */
    retry(r, "other");
    rig_sleep(r, 1000);
    assert_null(rig_find_hook_job(r));
    retry(r, "app");
    const Mesh__Msg *job = rig_wait_hook_job(r, 1000);
    rig_sleep(r, 500);
    assert_null(rig_find_hook_job(r)); /* one alone, until it is known that the backend is back */
    rig_answer_hook(r, job, true, "");
    rig_sleep(r, 500);
    assert_int_equal(rig_count(r, MESH__MSG__BODY_HOOK_JOB), CHATS - 1);
    rig_destroy(r);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        RIG_TEST(a_hook_with_a_tenant_hears_of_no_other_one),
        RIG_TEST(a_hook_that_gets_a_tenant_hears_no_more_of_others),
        RIG_TEST(nobody_waits_for_a_pause_to_end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
