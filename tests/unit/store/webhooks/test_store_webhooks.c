/* Tests the store's webhook queue: which events are queued, how they are stored, and when jobs are sent and retried. */
#include "mesh/conf/conf_priv.h"
#include "store/apply/read/read_webhook_job.h"
#include "store/apply/webhooks/webhook_queue.h"
#include "store/core/core_state.h"
#include "store/webhooks/webhooks_state.h"
#include "tests/fixtures/store/edits.h"
#include "tests/fixtures/store/webhooks.h"

/* Formats the seqs of the job's entries: "1 2 3". */
static const char *seqs(harness *r, const Mesh__Msg *job)
{
    char *out = mesh_arena_alloc(r->arena, 4096);
    for (size_t i = 0, n = 0; i < job->hook_job->n_entries; i++) {
        n += (size_t)snprintf(out + n, 4096 - n, "%s%d", i > 0 ? " " : "", (int)job->hook_job->entries[i]->seq);
    }
    return out;
}

static const Mesh__HookState *ask_state(harness *r)
{
    Mesh__HooksRead read = MESH__HOOKS_READ__INIT;
    MESH_MSG(msg, HOOKS_READ, hooks_read, &read);
    Mesh__Msg *told = fixture_call_from(r, FIXTURE_OPERATOR, &msg);
    ASSERT_KIND(told, HOOK_LIST);
    assert_int_equal(told->hook_list->n_hooks, 1);
    return told->hook_list->hooks[0];
}

TEST(nothing_is_queued_without_webhooks)
{
    harness *r = fixture_ready();
    fixture_push_up(r, FIXTURE_P1, 21);
    fixture_send_direct(r, "ann", "bob", "hi");
    fixture_sleep(r, 5000);
    assert_int_equal(fixture_rows(r, "H") + fixture_rows(r, "G"), 0);
    assert_null(fixture_find_webhook_job(r));
    fixture_destroy(r);
}

TEST(job_has_no_text_of_a_message_whose_timer_has_ended)
{
    harness *r = fixture_with_webhook("message changed");
    Mesh__Rules rules = MESH__RULES__INIT;
    rules.disappear_s = 60;
    const char *chat = fixture_create(r, "ann", "g1", "c", "bob", MESH__HISTORY_RULE__HISTORY_ALL)->sent->chat;
    ASSERT_KIND(change_rules(r, "ann", chat, rules), SENT);
    const uint64_t seq = fixture_post_text(r, "ann", "g1", "secret")->sent->seq;
    ASSERT_KIND(change_react(r, "bob", chat, seq, "x", false), SENT);
    const uint64_t expires_ms = change_fetch(r, "bob", chat, seq)->expires_ms;
    for (uint64_t now_ms = expires_ms - 1; now_ms <= expires_ms; now_ms++) {
        Mesh__HookJob *job;
        Mesh__HookDone *done;
        const size_t size = now_ms < expires_ms ? strlen("secret") : 0;
        assert_int_equal(store_read_webhook_job(r->core->fsm, r->arena, "app", chat, 10, now_ms, &job, &done), MESH_OK);
        assert_int_equal(job->entries[job->n_entries - 2]->body.len, size);
        assert_int_equal(job->about[0]->body.len, size);
    }
    fixture_destroy(r);
}

TEST(webhook_gets_only_its_subscribed_events)
{
    harness *r = fixture_with_webhook("message left");
    fixture_create(r, "ann", "g1", "c", "bob", MESH__HISTORY_RULE__HISTORY_ALL); /* 1 */
    fixture_run(r);
    assert_int_equal(fixture_rows(r, "H"), 0);
    fixture_post_text(r, "ann", "g1", "hi"); /* 2 */
    const Mesh__Msg *job = fixture_wait_webhook_job(r, 1000);
    assert_string_equal(job->hook_job->hook, "app");
    assert_string_equal(job->hook_job->chat, "default/g1");
    assert_string_equal(seqs(r, job), "2");
    assert_memory_equal(job->hook_job->entries[0]->body.data, "hi", 2);
    fixture_edit(r, "ann", "g1", "e1", MESH__EDIT_OP__EDIT_RENAME, "other"); /* 3 */
    fixture_edit(r, "bob", "g1", "e2", MESH__EDIT_OP__EDIT_LEAVE, "");       /* 4 */
    fixture_run(r);
    assert_null(fixture_find_webhook_job(r)); /* one job per chat at a time */
    fixture_respond_webhook(r, job, true, "");
    job = fixture_wait_webhook_job(r, 1000);
    assert_string_equal(seqs(r, job), "4");
    fixture_respond_webhook(r, job, true, "");
    fixture_sleep(r, 1000);
    assert_null(fixture_find_webhook_job(r));
    assert_int_equal(fixture_rows(r, "H"), 0);
    assert_int_equal(ask_state(r)->chats, 0);
    assert_int_equal(ask_state(r)->failing_ms, 0);
    assert_true(ask_state(r)->ok_ms >= FIXTURE_WALL);
    fixture_destroy(r);
}

/* A job includes the chat's members and the message that was reacted to, so that the backend needs no follow-up
 * request. */
TEST(job_includes_the_members_and_the_reacted_message)
{
    harness *r = fixture_with_webhook("changed reported");
    fixture_create(r, "ann", "g1", "c", "bob", MESH__HISTORY_RULE__HISTORY_ALL);
    fixture_post_text(r, "ann", "g1", "at 8?");
    ASSERT_KIND(change_react(r, "bob", "default/g1", 2, "+1", false), SENT);
    const Mesh__HookJob *job = fixture_wait_webhook_job(r, 1000)->hook_job;
    assert_int_equal(job->member_count, 2);
    assert_int_equal(job->n_members, 2);
    assert_string_equal(job->members[0]->user, "default/ann");
    assert_int_equal(job->members[0]->role, MESH__ROLE__ROLE_OWNER);
    assert_int_equal(job->n_about, 1);
    assert_int_equal(job->about[0]->seq, 2);
    assert_string_equal(job->about[0]->sender, "default/ann");
    assert_memory_equal(job->about[0]->body.data, "at 8?", 5);
    assert_int_equal(job->entries[0]->n_reactions, 1);
    assert_int_equal(job->entries[0]->reactions[0]->count, 1);
    fixture_destroy(r);
}

/* For a large group, the webhook job that the store sends to a push node omits the member list. Otherwise every webhook
 * request could list 1,000 members. */
TEST(job_for_a_large_group_has_only_the_member_count)
{
    harness *r = fixture_with_webhook("message");
    fixture_create(r, "ann", "g1", "c", "bob", MESH__HISTORY_RULE__HISTORY_ALL);
    for (unsigned i = 0; i < STORE_WEBHOOK_QUEUE_MEMBERS - 1; i++) {
        char id[16], user[16];
        (void)snprintf(id, sizeof id, "a%u", i);
        (void)snprintf(user, sizeof user, "user%u", i);
        ASSERT_KIND(fixture_edit(r, "ann", "g1", id, MESH__EDIT_OP__EDIT_ADD, user), SENT);
    }
    fixture_post_text(r, "ann", "g1", "hi");
    const Mesh__HookJob *job = fixture_wait_webhook_job(r, 1000)->hook_job;
    assert_int_equal(job->member_count, STORE_WEBHOOK_QUEUE_MEMBERS + 1);
    assert_int_equal(job->n_members, 0);
    fixture_destroy(r);
}

TEST(large_backlog_is_sent_in_batches)
{
    harness *r = fixture_with_webhook("message");
    fixture_push_down(r, FIXTURE_P1);
    fixture_create(r, "ann", "g1", "c", "bob", MESH__HISTORY_RULE__HISTORY_ALL);
    for (unsigned i = 0; i < STORE_WEBHOOK_QUEUE_EVENTS + 5; i++) {
        fixture_post_text(r, "ann", "g1", "hi");
        fixture_clear_seen(r);
    }
    assert_int_equal(fixture_rows(r, "H"), 1);
    fixture_push_up(r, FIXTURE_P1, 22);
    const Mesh__Msg *job = fixture_wait_webhook_job(r, 1000);
    assert_int_equal(job->hook_job->n_entries, STORE_WEBHOOK_QUEUE_EVENTS);
    assert_int_equal(job->hook_job->entries[0]->seq, 2);
    fixture_respond_webhook(r, job, true, "");
    job = fixture_wait_webhook_job(r, 1000);
    assert_string_equal(seqs(r, job), "102 103 104 105 106");
    fixture_respond_webhook(r, job, true, "");
    assert_int_equal(fixture_rows(r, "H"), 0);
    fixture_destroy(r);
}

TEST(rejected_batch_is_halved_and_grows_again)
{
    static const char *const batches[] = { "1 2 3 4 5 6 7", "1 2 3 4", "1 2", "3 4 5 6", "7" };
    harness *r = fixture_with_webhook("message");
    fixture_push_down(r, FIXTURE_P1);
    for (unsigned i = 0; i < 7; i++) {
        fixture_send_direct(r, "ann", "bob", "hi");
    }
    fixture_push_up(r, FIXTURE_P1, 22);
    for (size_t i = 0; i < 5; i++) {
        const Mesh__Msg *job = fixture_wait_webhook_job(r, 5000);
        assert_string_equal(seqs(r, job), batches[i]);
        fixture_respond_webhook(r, job, i >= 2, "answered 500");
    }
    assert_int_equal(fixture_rows(r, "H"), 0);
    fixture_destroy(r);
}

TEST(failing_chats_of_one_sender_neither_pause_the_webhook_nor_use_all_its_slots)
{
    harness *r = fixture_with_webhook("message");
    unsigned concurrency = (unsigned)mesh_conf_int(r->conf, "push.webhook_concurrency");
    for (unsigned i = 0; i < concurrency; i++) {
        char name[16];
        (void)snprintf(name, sizeof name, "user%u", i);
        fixture_send_direct(r, "mal", name, "hi");
        fixture_respond_webhook(r, fixture_wait_webhook_job(r, 0), false, "answered 500");
    }
    assert_int_equal(ask_state(r)->failing_ms, 0);
    fixture_sleep(r, 2 * STORE_WEBHOOKS_BACKOFF_MS);
    assert_int_equal(fixture_count(r, MESH__MSG__BODY_HOOK_JOB), concurrency / 2);
    fixture_send_direct(r, "ann", "bob", "hi");
    assert_string_equal(fixture_wait_webhook_job(r, 0)->hook_job->chat, fixture_direct(r, "ann", "bob"));
    fixture_destroy(r);
}

TEST(read_events_are_coalesced_per_user)
{
    harness *r = fixture_with_webhook("read");
    fixture_create(r, "ann", "g1", "c", "bob", MESH__HISTORY_RULE__HISTORY_ALL);
    fixture_post_text(r, "ann", "g1", "one");
    fixture_post_text(r, "ann", "g1", "two");
    fixture_push_down(r, FIXTURE_P1);
    ASSERT_KIND(fixture_read(r, "bob", "default/g1", 2), DONE);
    ASSERT_KIND(fixture_read(r, "bob", "default/g1", 3), DONE);
    fixture_push_up(r, FIXTURE_P1, 22);
    const Mesh__Msg *job = fixture_wait_webhook_job(r, 1000);
    assert_int_equal(job->hook_job->n_entries, 0);
    assert_int_equal(job->hook_job->n_news, 1);
    assert_int_equal(job->hook_job->news[0]->seq, 3);
    assert_string_equal(job->hook_job->news[0]->user, "default/bob");
    fixture_respond_webhook(r, job, true, "");
    assert_int_equal(fixture_rows(r, "H"), 0);
    fixture_destroy(r);
}

/* Bob reads up to seq 3 while the webhook event for his read of seq 2 is in flight. The success of that delivery must
 * not discard the newer read position, so a second event follows. */
TEST(read_during_a_job_causes_another_event)
{
    harness *r = fixture_with_webhook("read");
    fixture_create(r, "ann", "g1", "c", "bob", MESH__HISTORY_RULE__HISTORY_ALL);
    fixture_post_text(r, "ann", "g1", "one");
    fixture_post_text(r, "ann", "g1", "two");
    ASSERT_KIND(fixture_read(r, "bob", "default/g1", 2), DONE);
    const Mesh__Msg *job = fixture_wait_webhook_job(r, 1000);
    ASSERT_KIND(fixture_read(r, "bob", "default/g1", 3), DONE);
    fixture_respond_webhook(r, job, true, "");
    job = fixture_wait_webhook_job(r, 1000);
    assert_int_equal(job->hook_job->news[0]->seq, 3);
    fixture_respond_webhook(r, job, true, "");
    assert_int_equal(fixture_rows(r, "H"), 0);
    fixture_destroy(r);
}

TEST(hidden_read_receipts_cause_no_event)
{
    harness *r = fixture_with_webhook("read");
    fixture_hello(r, "bob", "phone", 0, UINT64_MAX);
    ASSERT_KIND(fixture_settings(r, "bob", true), DONE);
    fixture_create(r, "ann", "g1", "c", "bob", MESH__HISTORY_RULE__HISTORY_ALL);
    fixture_post_text(r, "ann", "g1", "one");
    fixture_sleep(r, 1000);
    ASSERT_KIND(fixture_read(r, "bob", "default/g1", 2), DONE);
    fixture_sleep(r, 1000);
    assert_null(fixture_find_webhook_job(r));
    assert_int_equal(fixture_rows(r, "H"), 0);
    fixture_destroy(r);
}

TEST(long_messages_are_sent_in_separate_jobs)
{
    harness *r = fixture_with_webhook("message");
    fixture_push_down(r, FIXTURE_P1);
    fixture_create(r, "ann", "g1", "c", "bob", MESH__HISTORY_RULE__HISTORY_ALL);
    fixture_post_text(r, "ann", "g1", fixture_body(r, STORE_WEBHOOK_QUEUE_BYTES / 2 + 1));
    fixture_post_text(r, "ann", "g1", fixture_body(r, STORE_WEBHOOK_QUEUE_BYTES / 2 + 1));
    fixture_push_up(r, FIXTURE_P1, 22);
    const Mesh__Msg *job = fixture_wait_webhook_job(r, 1000);
    assert_string_equal(seqs(r, job), "2");
    fixture_respond_webhook(r, job, true, "");
    assert_string_equal(seqs(r, fixture_wait_webhook_job(r, 1000)), "3");
    fixture_destroy(r);
}

/* The push node is connected but does not respond. */
TEST(job_without_a_response_is_retried)
{
    harness *r = fixture_with_webhook("message");
    fixture_send_direct(r, "ann", "bob", "hi");
    (void)fixture_wait_webhook_job(r, 1000);
    fixture_sleep(r, STORE_WEBHOOKS_TIMEOUT_MS - 1000);
    assert_null(fixture_find_webhook_job(r));
    fixture_respond_webhook(r, fixture_wait_webhook_job(r, 5000), true, "");
    fixture_destroy(r);
}

/* Waits for the next job without a time limit. */
static const Mesh__Msg *wait_long(harness *r)
{
    while (fixture_find_webhook_job(r) == NULL) {
        r->now.mono += 1000;
        r->now.wall += 1000;
        fixture_run(r);
    }
    return fixture_wait_webhook_job(r, 0);
}

/* After many failures, the whole webhook is paused, and each chat also has its own long retry backoff. The first
 * successful request must end the backoff of every chat. */
TEST(success_ends_the_backoff_of_all_chats)
{
    harness *r = fixture_with_webhook("message");
    const char *people[] = { "bob", "cat", "dan", "eve" };
    for (unsigned i = 0; i < 4; i++) {
        fixture_send_direct(r, people[i], "ann", "hi");
    }
    for (unsigned i = 0; i < 60; i++) {
        fixture_respond_webhook(r, wait_long(r), false, "answered 500");
    }
    fixture_respond_webhook(r, wait_long(r), true, "");
    assert_int_equal(fixture_count(r, MESH__MSG__BODY_HOOK_JOB), 3);
    fixture_destroy(r);
}

TEST(failing_chat_backs_off_without_blocking_others)
{
    harness *r = fixture_with_webhook("message");
    fixture_send_direct(r, "ann", "bob", "hi");
    mesh_ms before = 0;
    for (unsigned i = 0; i < 5; i++) {
        const Mesh__Msg *job = fixture_wait_webhook_job(r, STORE_WEBHOOKS_BACKOFF_MAX_MS);
        mesh_ms at = r->now.mono;
        fixture_respond_webhook(r, job, false, "answered 500");
        assert_null(fixture_find_webhook_job(r));
        assert_string_equal(ask_state(r)->error, "answered 500");
        fixture_send_direct(r, "cat", "dan", "hi"); /* one failing chat does not delay the others */
        fixture_respond_webhook(r, fixture_wait_webhook_job(r, 500), true, "");
        assert_true(i == 0 || at - before >= (mesh_ms)STORE_WEBHOOKS_BACKOFF_MS << (i - 1));
        before = at;
    }
    fixture_destroy(r);
}

/* The backend rejects the events of one chat but accepts those of others, so the webhook counts as healthy. The
 * operator must still be able to find the failing chat. */
TEST(status_reports_the_failing_chat_and_since_when)
{
    harness *r = fixture_with_webhook("message");
    fixture_send_direct(r, "ann", "bob", "hi");
    const Mesh__Msg *job = fixture_wait_webhook_job(r, 1000);
    uint64_t since = (uint64_t)r->now.wall;
    fixture_respond_webhook(r, job, false, "answered 500");
    fixture_respond_webhook(r, fixture_wait_webhook_job(r, 5000), false, "answered 500");
    fixture_send_direct(r, "cat", "dan", "hi");
    fixture_respond_webhook(r, fixture_wait_webhook_job(r, 500), true, "");
    const Mesh__HookState *now = ask_state(r);
    assert_int_equal(now->failing_ms, 0);
    assert_int_equal(now->refused, 1);
    assert_int_equal(now->refused_ms, since);
    assert_string_equal(now->refused_chat, fixture_direct(r, "ann", "bob"));
    fixture_respond_webhook(r, fixture_wait_webhook_job(r, 10000), true, "");
    assert_int_equal(ask_state(r)->refused, 0);
    fixture_destroy(r);
}

/* `parley wait` tests the cluster by sending messages from the probe user to itself. The backend must not get events
 * for them. */
TEST(probe_messages_cause_no_event)
{
    harness *r = fixture_with_webhook("message");
    fixture_send_direct(r, MESH_PROBE_USER, MESH_PROBE_USER, "hi");
    fixture_send_direct(r, MESH_PROBE_USER ":a:edge1:7", MESH_PROBE_USER ":a:edge1:7", "hi"); /* `parley probe` */
    fixture_sleep(r, 1000);
    assert_null(fixture_find_webhook_job(r));
    assert_int_equal(fixture_rows(r, "H"), 0);
    fixture_send_direct(r, MESH_PROBE_USER, "bob", "hi"); /* a message to another user does cause an event */
    (void)fixture_wait_webhook_job(r, 1000);
    fixture_destroy(r);
}

TEST(group_of_a_probe_user_causes_events)
{
    harness *r = fixture_with_webhook("message");
    fixture_create(r, MESH_PROBE_USER, "room", "c1", "", MESH__HISTORY_RULE__HISTORY_ALL);
    fixture_post_text(r, MESH_PROBE_USER, "room", "hi");
    assert_non_null(fixture_wait_webhook_job(r, 1000));
    fixture_destroy(r);
}

TEST(new_leader_finds_pending_events)
{
    harness *r = fixture_with_webhook("message");
    fixture_send_direct(r, "ann", "bob", "hi");
    fixture_wait_webhook_job(r, 1000);
    fixture_close(r);
    fixture_open(r);
    fixture_with_router(r);
    fixture_push_up(r, FIXTURE_P1, 21);
    fixture_respond_webhook(r, fixture_wait_webhook_job(r, 5000), true, "");
    assert_int_equal(fixture_rows(r, "H"), 0);
    uint64_t ok_ms = ask_state(r)->ok_ms;
    fixture_close(r);
    fixture_open(r);
    fixture_with_router(r);
    /* The time of the last success survives the restart, accurate to a minute. */
    assert_true(ask_state(r)->ok_ms + STORE_WEBHOOK_QUEUE_OK_MS > ok_ms);
    fixture_destroy(r);
}

static void expect_purge_after_delay(harness *r)
{
    fixture_sleep(r, 2000);
    r->now.mono += STORE_WEBHOOKS_KEEP_MS - 60000;
    fixture_sleep(r, 2000);
    assert_true(fixture_rows(r, "H") >= 2);
    r->now.mono += 60000;
    fixture_sleep(r, 2000);
    assert_int_equal(fixture_rows(r, "H"), 0);
}

/* The webhook is removed from the config. */
TEST(removed_webhook_has_its_queue_purged)
{
    harness *r = fixture_with_webhook("message read");
    fixture_push_down(r, FIXTURE_P1);
    fixture_send_direct(r, "ann", "bob", "hi");
    fixture_send_direct(r, "ann", "cat", "hi");
    assert_int_equal(fixture_rows(r, "H"), 2);
    fixture_close(r);
    r->conf->n_hooks = 0;
    fixture_open(r);
    fixture_with_router(r);
    expect_purge_after_delay(r);
    fixture_send_direct(r, "ann", "bob", "hi");
    assert_int_equal(fixture_rows(r, "H"), 0);
    fixture_destroy(r);
}

/* Several jobs fail together while the backend restarts. They count as one outage. */
TEST(short_outage_causes_a_short_backoff)
{
    enum { CONCURRENCY = 40 };
    harness *r = fixture_with_webhook("message");
    assert_int_equal(mesh_conf_set(r->conf, "push.webhook_concurrency", "40"), MESH_OK);
    fixture_close(r);
    fixture_open(r);
    fixture_push_up(fixture_with_router(r), FIXTURE_P1, 21);
    const Mesh__Msg *jobs[CONCURRENCY];
    size_t n = 0;
    for (size_t i = 0; i < CONCURRENCY + 3; i++) { /* more chats than the in-flight limit */
        char name[16];
        (void)snprintf(name, sizeof name, "user%zu", i);
        fixture_send_direct(r, name, "ann", "hi");
        fixture_run(r);
    }
    fixture_sleep(r, 500);
    for (size_t i = 0; i < r->n_seen && n < CONCURRENCY; i++) {
        if (r->seen[i].msg->body_case == MESH__MSG__BODY_HOOK_JOB) {
            jobs[n++] = r->seen[i].msg;
        }
    }
    assert_int_equal(n, CONCURRENCY);
    assert_int_equal(fixture_count(r, MESH__MSG__BODY_HOOK_JOB), CONCURRENCY);
    fixture_clear_seen(r);
    for (size_t i = 0; i < n; i++) {
        fixture_respond_webhook(r, jobs[i], false, "answered 503");
    }
    (void)fixture_wait_webhook_job(r, 3000);
    fixture_destroy(r);
}

static void time_out(harness *r, const Mesh__Msg *job)
{
    Mesh__HookAnswer said = MESH__HOOK_ANSWER__INIT;
    said.interrupted = true;
    MESH_MSG(msg, HOOK_ANSWER, hook_answer, &said);
    msg.corr = job->corr;
    msg.key = job->hook_job->chat;
    fixture_inject(r, FIXTURE_P1, &msg);
    fixture_run(r);
}

/* Moves the jobs that the store has sent to the end of `jobs`, and returns the new length. */
static size_t collect_jobs(harness *r, const Mesh__Msg **jobs, size_t n)
{
    fixture_sleep(r, 100);
    for (size_t i = 0; i < r->n_seen; i++) {
        if (r->seen[i].msg->body_case == MESH__MSG__BODY_HOOK_JOB) {
            jobs[n++] = r->seen[i].msg;
        }
    }
    fixture_clear_seen(r);
    return n;
}

/* If `user` is NULL, each chat has another sender. */
static void send_to_many(harness *r, const char *user, size_t chats)
{
    for (size_t i = 0; i < chats; i++) {
        char name[32];
        (void)snprintf(name, sizeof name, "user%zu", i);
        fixture_send_direct(r, user != NULL ? user : name, user != NULL ? name : "bob", "hi");
    }
}

static void throttle(harness *r, const Mesh__Msg *job, uint64_t retry_after_ms)
{
    Mesh__HookAnswer said = MESH__HOOK_ANSWER__INIT;
    said.answered = true;
    said.retry_after_ms = retry_after_ms;
    MESH_MSG(msg, HOOK_ANSWER, hook_answer, &said);
    msg.corr = job->corr;
    msg.key = job->hook_job->chat;
    fixture_inject(r, FIXTURE_P1, &msg);
    fixture_run(r);
}

/* Fails the events of enough senders to open the circuit, and then accepts them. */
static void fail_and_recover(harness *r)
{
    const Mesh__Msg *jobs[STORE_WEBHOOKS_FAILURES + 2];
    send_to_many(r, NULL, STORE_WEBHOOKS_FAILURES);
    assert_int_equal(collect_jobs(r, jobs, 0), STORE_WEBHOOKS_FAILURES);
    for (size_t i = 0; i < STORE_WEBHOOKS_FAILURES; i++) {
        fixture_respond_webhook(r, jobs[i], false, "answered 500");
    }
    fixture_respond_webhook(r, wait_long(r), true, "");
    const size_t n = collect_jobs(r, jobs, 0);
    assert_int_equal(n, STORE_WEBHOOKS_FAILURES - 1);
    for (size_t i = 0; i < n; i++) {
        fixture_respond_webhook(r, jobs[i], true, "");
    }
}

TEST(retry_after_holds_its_chats_despite_the_recovery_of_others)
{
    harness *r = fixture_with_webhook("message");
    const Mesh__Msg *jobs[2];
    send_to_many(r, "ann", 2);
    assert_int_equal(collect_jobs(r, jobs, 0), 2);
    const mesh_time refused_at = r->now;
    for (size_t i = 0; i < 2; i++) {
        r->now = refused_at; /* both delays end in the same millisecond */
        throttle(r, jobs[i], 60000);
    }
    fail_and_recover(r);
    fail_and_recover(r);
    (void)wait_long(r);
    assert_in_range(r->now.mono - refused_at.mono, 60000, 62000);
    fixture_destroy(r);
}

TEST(retry_after_for_several_senders_also_holds_first_attempts_for_at_most_an_hour)
{
    harness *r = fixture_with_webhook("message");
    const Mesh__Msg *jobs[STORE_WEBHOOKS_FAILURES];
    send_to_many(r, NULL, STORE_WEBHOOKS_FAILURES);
    assert_int_equal(collect_jobs(r, jobs, 0), STORE_WEBHOOKS_FAILURES);
    for (size_t i = 0; i < STORE_WEBHOOKS_FAILURES; i++) {
        throttle(r, jobs[i], UINT64_MAX);
    }
    const mesh_ms refused_at = r->now.mono;
    fixture_send_direct(r, "ann", "bob", "hi");
    (void)wait_long(r);
    assert_in_range(r->now.mono - refused_at, STORE_WEBHOOKS_RETRY_AFTER_MAX_MS,
                    STORE_WEBHOOKS_RETRY_AFTER_MAX_MS + 2000);
    fixture_destroy(r);
}

static void expect_next_slot_for_others(bool times_out)
{
    enum { CHATS = 60 };
    harness *r = fixture_with_webhook("message");
    const size_t concurrency = (size_t)mesh_conf_int(r->conf, "push.webhook_concurrency");
    const Mesh__Msg *jobs[3 * CHATS];
    send_to_many(r, "joe", CHATS);
    size_t n = collect_jobs(r, jobs, 0), done = 0;
    assert_int_equal(n, concurrency);
    fixture_sleep(r, times_out ? 0 : 2000);
    for (; done < concurrency; done++) {
        if (times_out) {
            time_out(r, jobs[done]);
        } else {
            fixture_respond_webhook(r, jobs[done], true, "");
        }
    }
    n = collect_jobs(r, jobs, n);
    assert_int_equal(n - done, concurrency); /* no slot is idle */
    assert_int_equal(ask_state(r)->refused, times_out ? concurrency : 0);
    fixture_send_direct(r, "ann", "bob", "hi");
    fixture_respond_webhook(r, jobs[done++], true, "");
    const Mesh__Msg *job = fixture_wait_webhook_job(r, 0);
    assert_string_equal(job->hook_job->entries[0]->sender, "default/ann");
    fixture_respond_webhook(r, job, true, "");
    fixture_sleep(r, 2 * STORE_WEBHOOKS_BACKOFF_MS);
    for (; done < n; n = collect_jobs(r, jobs, n)) {
        fixture_respond_webhook(r, jobs[done++], true, "");
    }
    assert_int_equal(done, (times_out ? concurrency : 0) + CHATS);
    assert_int_equal(fixture_rows(r, "H"), 0);
    fixture_destroy(r);
}

TEST(user_whose_events_time_out_uses_all_slots_and_yields_the_next_one)
{
    expect_next_slot_for_others(true);
}

TEST(user_whose_events_are_slow_uses_all_slots_and_yields_the_next_one)
{
    expect_next_slot_for_others(false);
}

static size_t answer_slowly(harness *r, const Mesh__Msg **jobs, size_t n)
{
    fixture_sleep(r, 2 * STORE_WEBHOOKS_SLOW_MS);
    for (size_t i = 0; i < n; i++) {
        fixture_respond_webhook(r, jobs[i], true, "");
    }
    return collect_jobs(r, jobs, 0);
}

TEST(slow_user_leaves_slots_free_while_another_user_is_active)
{
    harness *r = fixture_with_webhook("message");
    const size_t concurrency = (size_t)mesh_conf_int(r->conf, "push.webhook_concurrency");
    const Mesh__Msg *jobs[100];
    fixture_send_direct(r, "ann", "bob", "hi");
    fixture_respond_webhook(r, fixture_wait_webhook_job(r, 1000), true, "");
    send_to_many(r, "joe", 2 * concurrency);
    size_t n = collect_jobs(r, jobs, 0);
    assert_int_equal(n, concurrency); /* joe is not known to be slow yet */
    n = answer_slowly(r, jobs, n);
    assert_int_equal(n, concurrency - concurrency / 4);
    fixture_send_direct(r, "ann", "bob", "at once");
    const Mesh__Msg *job = fixture_wait_webhook_job(r, 0);
    assert_string_equal(job->hook_job->entries[0]->sender, "default/ann");
    fixture_respond_webhook(r, job, true, "");
    while (n > 0) {
        n = answer_slowly(r, jobs, n);
    }
    fixture_sleep(r, MESH_FAIR_SHARED_MS);
    send_to_many(r, "joe", concurrency);
    assert_int_equal(collect_jobs(r, jobs, 0), concurrency);
    fixture_destroy(r);
}

TEST(tenant_gets_half_of_the_slots_despite_a_backlog_of_many_users)
{
    harness *r = fixture_with_webhook("message");
    const size_t concurrency = (size_t)mesh_conf_int(r->conf, "push.webhook_concurrency");
    const Mesh__Msg *jobs[100];
    send_to_many(r, NULL, 3 * concurrency);
    assert_int_equal(collect_jobs(r, jobs, 0), concurrency);
    r->tenant = "acme";
    send_to_many(r, "ann", concurrency);
    const size_t share = concurrency * 3 / 8; /* a quarter stays free for further tenants */
    size_t n = concurrency;
    for (size_t i = 0; i <= concurrency - share; i++) {
        fixture_respond_webhook(r, jobs[i], true, "");
        n = collect_jobs(r, jobs, n);
        assert_true(n > concurrency);
    }
    assert_int_equal(n, concurrency + share + 1);
    for (size_t i = 0; i <= share; i++) {
        assert_true(mesh_tenant_matches(i < share ? "acme" : "default", jobs[concurrency + i]->hook_job->chat));
    }
    fixture_destroy(r);
}

TEST(retry_does_not_wait_behind_those_of_another_tenant)
{
    enum { CHATS = 30 };
    harness *r = fixture_with_webhook("message");
    const Mesh__Msg *jobs[2 * CHATS];
    send_to_many(r, "joe", CHATS);
    for (size_t done = 0, n = 0; done < CHATS; done++) {
        if (done == n) {
            n = collect_jobs(r, jobs, n);
        }
        fixture_respond_webhook(r, jobs[done], false, "answered 500");
    }
    fixture_sleep(r, 2 * STORE_WEBHOOKS_BACKOFF_MS);
    assert_true(collect_jobs(r, jobs, 0) > 0);
    r->tenant = "acme";
    fixture_send_direct(r, "ann", "bob", "hi");
    fixture_respond_webhook(r, fixture_wait_webhook_job(r, 0), false, "answered 500");
    fixture_sleep(r, 2 * STORE_WEBHOOKS_BACKOFF_MS);
    assert_null(fixture_find_webhook_job(r));
    time_out(r, jobs[0]);
    assert_string_equal(fixture_wait_webhook_job(r, 0)->hook_job->chat, fixture_direct(r, "ann", "bob"));
    fixture_destroy(r);
}

static bool is_in_memory(harness *r, const char *chat)
{
    return mesh_table_get(r->core->hooks->queues[0].chats, mesh_table_str(chat)) != NULL;
}

TEST(backlog_of_one_tenant_does_not_keep_other_chats_out_of_memory)
{
    harness *r = fixture_with_webhook("message");
    fixture_send_direct(r, "ann", "bob", "before the restart");
    store_kv_batch *batch = store_kv_batch_new();
    for (unsigned i = 0; i < STORE_WEBHOOKS_CHATS + 500; i++) { /* the scan finds these first */
        char chat[32];
        store_key key;
        (void)snprintf(chat, sizeof chat, "acme/g%u", i);
        store_key_webhook(&key, 0, chat, "app");
        store_kv_batch_put(batch, store_key_slice(&key), (mesh_slice){ NULL, 0 });
    }
    assert_int_equal(store_kv_wait(r->kv, store_kv_write(r->kv, batch, true)), MESH_OK);
    store_kv_batch_destroy(&batch);
    fixture_close(r);
    fixture_open(r);
    fixture_with_router(r); /* without a push node, the backlog stays */
    fixture_sleep(r, 15000);
    assert_true(is_in_memory(r, fixture_direct(r, "ann", "bob")));
    fixture_send_direct(r, "cat", "dan", "hi");
    assert_true(is_in_memory(r, fixture_direct(r, "cat", "dan")));
    assert_int_equal(ask_state(r)->chats, STORE_WEBHOOKS_CHATS);
    assert_true(ask_state(r)->more);
    fixture_destroy(r);
}

/* After days of failures, only one request per hour probes the webhook, however many chats are waiting. */
TEST(long_failing_webhook_is_suspended)
{
    harness *r = fixture_with_webhook("message");
    const char *people[] = { "bob", "cat", "dan", "eve", "fay" };
    for (size_t i = 0; i < 5; i++) {
        fixture_send_direct(r, people[i], "ann", "hi");
        fixture_respond_webhook(r, fixture_wait_webhook_job(r, 10000), false, "answered 500");
    }
    r->now.mono += STORE_WEBHOOKS_DEAD_MS;
    r->now.wall += STORE_WEBHOOKS_DEAD_MS;
    unsigned calls = 0;
    for (mesh_ms end = r->now.mono + 6 * STORE_WEBHOOKS_DEAD_BACKOFF_MS; r->now.mono < end;) {
        r->now.mono += 10000;
        r->now.wall += 10000;
        fixture_run(r);
        const Mesh__Msg *job = fixture_find_webhook_job(r);
        fixture_clear_seen(r);
        if (job != NULL) {
            calls++;
            fixture_respond_webhook(r, job, false, "answered 500");
        }
    }
    assert_in_range(calls, 4, 7);
    fixture_destroy(r);
}

static mesh_slot slot_of(harness *r, const char *qid)
{
    return mesh_id_slot(mesh_conf_hash_key(r->conf), qid);
}

/* Recovering a damaged database can lose chat entries that were already sent to the webhook. The webhook's position in
 * the chat is then beyond the last entry. New entries reuse the lost seqs and must still be sent. */
TEST(position_beyond_the_chats_head_does_not_block_events)
{
    harness *r = fixture_with_webhook("message");
    fixture_send_direct(r, "ann", "bob", "hi");
    fixture_respond_webhook(r, fixture_wait_webhook_job(r, 1000), true, "");
    char *chat = fixture_direct(r, "ann", "bob");
    Mesh__HookNews row = MESH__HOOK_NEWS__INIT;
    mesh_buf value = { 0 };
    store_key key;
    row.seq = 50;
    mesh_wire_pack(&row, &value);
    store_key_webhook(&key, slot_of(r, chat), chat, "app");
    store_kv_batch *batch = store_kv_batch_new();
    store_kv_batch_put(batch, store_key_slice(&key), mesh_buf_slice(&value));
    assert_int_equal(store_kv_wait(r->kv, store_kv_write(r->kv, batch, true)), MESH_OK);
    store_kv_batch_destroy(&batch);
    mesh_buf_fini(&value);
    fixture_send_direct(r, "ann", "bob", "again");
    const Mesh__Msg *job = fixture_wait_webhook_job(r, 1000);
    assert_string_equal(seqs(r, job), "2");
    fixture_respond_webhook(r, job, true, "");
    assert_int_equal(fixture_rows(r, "H"), 0);
    fixture_destroy(r);
}

/* The queue has more rows than a single log entry can delete. */
TEST(large_queue_of_a_removed_webhook_is_purged_completely)
{
    harness *r = fixture_with_webhook("read");
    fixture_create(r, "ann", "g1", "c", "bob", MESH__HISTORY_RULE__HISTORY_ALL);
    store_kv_batch *batch = store_kv_batch_new();
    fixture_push_down(r, FIXTURE_P1);
    for (unsigned i = 0; i < STORE_WEBHOOK_QUEUE_DELETE_ROWS + 500; i++) {
        char user[32];
        store_key key;
        (void)snprintf(user, sizeof user, "default/u%u", i);
        store_key_webhook_update(&key, slot_of(r, "default/g1"), "default/g1", "app", MESH__HOOK_KIND__HOOK_READ, user,
                                 0);
        store_kv_batch_put(batch, store_key_slice(&key), (mesh_slice){ NULL, 0 });
    }
    assert_int_equal(store_kv_wait(r->kv, store_kv_write(r->kv, batch, true)), MESH_OK);
    store_kv_batch_destroy(&batch);
    fixture_close(r);
    r->conf->n_hooks = 0;
    fixture_open(r);
    fixture_with_router(r);
    expect_purge_after_delay(r);
    fixture_destroy(r);
}
