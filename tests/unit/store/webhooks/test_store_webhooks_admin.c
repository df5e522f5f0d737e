/* Tests the operator's controls for a webhook: the tenant filter and immediate retry. */
#include <stdio.h>
#include <string.h>

#include "mesh/conf/conf_priv.h"
#include "mesh/version.h"
#include "store/core/core_state.h"
#include "store/webhooks/webhooks.h"
#include "tests/fixtures/store/webhooks.h"

static char *of_tenant(harness *r, const char *tenant, const char *name)
{
    mesh_qid qid;
    assert_int_equal(mesh_qid_make(tenant, name, &qid), MESH_OK);
    return mesh_arena_strdup(r->arena, qid.s);
}

static void send_in_tenant(harness *r, const char *tenant)
{
    mesh_qid chat;
    Mesh__Send send = fixture_send_body(r, "ann", "none", "bob", fixture_id(r), "hi");
    send.user = of_tenant(r, tenant, "ann");
    send.peer = of_tenant(r, tenant, "bob");
    mesh_id_direct(send.user, send.peer, &chat);
    send.chat = chat.s;
    MESH_MSG(msg, SEND, send, &send);
    msg.key = send.chat;
    ASSERT_KIND(fixture_call(r, &msg), SENT);
}

TEST(tenant_webhook_gets_no_events_of_other_tenants)
{
    harness *r = fixture_ready();
    mesh_hook_conf hook = {
        .name = "app", .url = "http://backend.test/", .secret_file = "none", .undelivered_s = 10, .tenant = "acme"
    };
    assert_int_equal(mesh_conf_webhooks_parse_events("message read", &hook.events), MESH_OK);
    assert_int_equal(mesh_conf_add_hook(r->conf, &hook), MESH_OK);
    fixture_push_up(r, FIXTURE_P1, 21);
    fixture_run(r);
    send_in_tenant(r, "default");
    send_in_tenant(r, "acme2");
    ASSERT_KIND(fixture_read(r, "bob", fixture_direct(r, "ann", "bob"), 1), DONE);
    fixture_sleep(r, 30000);
    assert_null(fixture_find_webhook_job(r));
    assert_int_equal(fixture_rows(r, "H"), 0);
    send_in_tenant(r, "acme");
    const Mesh__Msg *job = fixture_wait_webhook_job(r, 1000);
    assert_memory_equal(job->hook_job->chat, "acme/", 5);
    fixture_respond_webhook(r, job, true, "");
    job = fixture_wait_webhook_job(r, 30000);
    assert_string_equal(job->hook_job->news[0]->user, "acme/bob");
    fixture_destroy(r);
}

static void add_hook(harness *r, const char *name, const char *tenant, const char *events)
{
    mesh_hook_conf hook = { .url = "http://backend.test/", .secret_file = "none" };
    (void)snprintf(hook.name, sizeof hook.name, "%s", name);
    (void)snprintf(hook.tenant, sizeof hook.tenant, "%s", tenant);
    assert_int_equal(mesh_conf_webhooks_parse_events(events, &hook.events), MESH_OK);
    assert_int_equal(mesh_conf_add_hook(r->conf, &hook), MESH_OK);
}

/* Sends a message, and checks that only the webhook `name` receives it, or none if `name` is NULL. */
static void assert_receiver(harness *r, const char *tenant, const char *name)
{
    send_in_tenant(r, tenant);
    if (name != NULL) {
        const Mesh__Msg *job = fixture_wait_webhook_job(r, 1000);
        assert_string_equal(job->hook_job->hook, name);
        fixture_respond_webhook(r, job, true, "");
    }
    fixture_sleep(r, 5000);
    assert_null(fixture_find_webhook_job(r));
}

TEST(webhook_of_a_tenant_overrides_that_of_its_family_for_its_own_events)
{
    harness *r = fixture_ready();
    add_hook(r, "family", "org-*", "message");
    add_hook(r, "big", "org-big", "message");
    add_hook(r, "reads", "org-reads", "read");
    fixture_push_up(r, FIXTURE_P1, 21);
    fixture_run(r);
    assert_receiver(r, "org-1", "family");
    assert_receiver(r, "org-big", "big");
    assert_receiver(r, "org-reads", "family");
    assert_receiver(r, "org-", NULL);
    assert_receiver(r, "default", NULL);
    fixture_destroy(r);
}

/* The events are queued first, and the webhook is restricted to one tenant afterwards. */
TEST(setting_a_tenant_drops_pending_events_of_other_tenants)
{
    harness *r = fixture_with_webhook("message");
    fixture_push_down(r, FIXTURE_P1);
    send_in_tenant(r, "default");
    send_in_tenant(r, "acme");
    assert_int_equal(fixture_rows(r, "H"), 2);
    fixture_close(r);
    (void)strcpy(r->conf->hooks[0].tenant, "acme");
    fixture_open(r);
    fixture_with_router(r);
    fixture_push_up(r, FIXTURE_P1, 22);
    const Mesh__Msg *job = fixture_wait_webhook_job(r, 1000);
    assert_memory_equal(job->hook_job->chat, "acme/", 5);
    fixture_respond_webhook(r, job, true, "");
    fixture_sleep(r, 60000);
    assert_null(fixture_find_webhook_job(r));
    assert_int_equal(fixture_rows(r, "H"), 0);
    fixture_destroy(r);
}

static void retry(harness *r, const char *name)
{
    Mesh__HooksRead read = MESH__HOOKS_READ__INIT;
    read.retry = (char *)(uintptr_t)name;
    MESH_MSG(msg, HOOKS_READ, hooks_read, &read);
    ASSERT_KIND(fixture_call_from(r, FIXTURE_OPERATOR, &msg), HOOK_LIST);
}

/* The operator requests a retry after fixing the backend. The store sends the events of one chat immediately, and those
 * of the other chats once that job succeeds. */
TEST(operator_retry_ends_the_backoff)
{
    enum { CHATS = 5 };
    harness *r = fixture_with_webhook("message");
    const char *people[CHATS] = { "bob", "cat", "dan", "eve", "fay" };
    for (size_t i = 0; i < CHATS; i++) {
        fixture_send_direct(r, people[i], "ann", "hi");
        fixture_respond_webhook(r, fixture_wait_webhook_job(r, 10000), false, "answered 500");
    }
    r->now.mono += STORE_WEBHOOKS_DEAD_MS;
    r->now.wall += STORE_WEBHOOKS_DEAD_MS;
    fixture_respond_webhook(r, fixture_wait_webhook_job(r, 1000), false, "answered 500");
    fixture_sleep(r, 60000);
    assert_null(fixture_find_webhook_job(r)); /* the next attempt is an hour away */
    retry(r, "other");
    fixture_sleep(r, 1000);
    assert_null(fixture_find_webhook_job(r));
    retry(r, "app");
    const Mesh__Msg *job = fixture_wait_webhook_job(r, 1000);
    fixture_sleep(r, 500);
    assert_null(fixture_find_webhook_job(r)); /* the other chats wait until this first job succeeds */
    fixture_respond_webhook(r, job, true, "");
    fixture_sleep(r, 500);
    assert_int_equal(fixture_count(r, MESH__MSG__BODY_HOOK_JOB), CHATS - 1);
    fixture_destroy(r);
}
