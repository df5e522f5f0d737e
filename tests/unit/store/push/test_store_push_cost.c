/* Tests that a push job does not read again what the user's totals and earlier notifications cover. */
#include "store/apply/read/read_push.h"
#include "store/core/core_state.h"
#include "tests/fixtures/store/edits.h"
#include "tests/fixtures/store/push_store.h"
#include "tests/fixtures/test.h"

#define SOON (STORE_PUSH_ACTIVE_MS + 1000)
#define CHATS 300
#define MESSAGES 300

typedef struct built {
    const Mesh__PushJob *job;
    uint64_t work;
} built;

static built build_job(harness *r)
{
    store_fsm *fsm = r->core->fsm;
    const uint64_t before = store_fsm_work(fsm);
    Mesh__PushJob *job;
    uint64_t later_ms;
    bool saw_earlier;
    assert_int_equal(store_read_push_job(fsm, r->arena, fixture_qualify(r, "bob"), &(store_push_backlog){ 0 },
                                         (uint64_t)r->now.wall, STORE_READ_PUSH_PENDING, &job, &later_ms, &saw_earlier),
                     MESH_OK);
    assert_non_null(job);
    return (built){ job, store_fsm_work(fsm) - before };
}

static void notify(harness *r)
{
    fixture_push_result(r, FIXTURE_P1, fixture_wait_job(r, SOON, NULL), MESH__PUSH_VERDICT__PUSH_SENT, 0);
}

static void see_all(harness *r)
{
    const uint64_t head = fixture_hello(r, "bob", "phone", 0, UINT64_MAX)->attached->head;
    ASSERT_KIND(fixture_ack_active(r, "bob", "phone", head), DONE);
}

/* Bob has seen one message from each of the users, and has read none. */
static harness *with_unread_chats(int count)
{
    harness *r = fixture_with_phone();
    for (int i = 0; i < count; i++) {
        char name[16];
        snprintf(name, sizeof name, "user%d", i);
        fixture_clear_seen(r);
        fixture_send_direct(r, name, "bob", "hello");
    }
    see_all(r);
    return r;
}

static void require_acceptance(harness *r)
{
    Mesh__Settings settings = MESH__SETTINGS__INIT;
    settings.requests = true;
    Mesh__StateSet set = MESH__STATE_SET__INIT;
    set.user = fixture_qualify(r, "bob");
    set.op = MESH__STATE_OP__STATE_SETTINGS;
    set.settings = &settings;
    MESH_MSG(msg, STATE_SET, state_set, &set);
    msg.key = set.user;
    ASSERT_KIND(fixture_call(r, &msg), DONE);
}

TEST(only_the_first_badge_reads_all_chats)
{
    harness *r = with_unread_chats(CHATS);
    fixture_send_direct(r, "ann", "bob", "one");
    assert_int_equal(build_job(r).job->badge, CHATS + 1);
    ASSERT_KIND(fixture_read(r, "bob", fixture_direct(r, "user0", "bob"), 1), DONE);
    fixture_send_direct(r, "cat", "bob", "two");
    fixture_send_direct(r, "cat", "bob", "three");
    const built next = build_job(r);
    assert_int_equal(next.job->badge, CHATS + 2);
    assert_in_range(next.work, 1, CHATS / 3);
    fixture_destroy(r);
}

TEST(a_badge_omits_a_message_request_that_follows_an_earlier_badge)
{
    harness *r = with_unread_chats(CHATS);
    fixture_send_direct(r, "ann", "bob", "one");
    assert_int_equal(build_job(r).job->badge, CHATS + 1);
    require_acceptance(r);
    fixture_send_direct(r, "stranger", "bob", "do you know me?");
    for (int i = 0; i < 20; i++) { /* moves the request from the open chats into the totals */
        char name[16];
        snprintf(name, sizeof name, "user%d", i);
        fixture_send_direct(r, name, "bob", "again");
    }
    assert_int_equal(build_job(r).job->badge, CHATS + 21);
    assert_int_equal(build_job(r).job->badge, CHATS + 21);
    fixture_destroy(r);
}

TEST(an_unread_chat_in_the_totals_keeps_the_notification)
{
    harness *r = with_unread_chats(CHATS);
    fixture_send_direct(r, "ann", "bob", "one");
    notify(r);
    ASSERT_KIND(fixture_read(r, "bob", fixture_direct(r, "ann", "bob"), 1), DONE);
    for (int i = 1; i < CHATS; i++) {
        char name[16];
        snprintf(name, sizeof name, "user%d", i);
        ASSERT_KIND(fixture_read(r, "bob", fixture_direct(r, name, "bob"), 1), DONE);
        fixture_clear_seen(r);
    }
    fixture_sleep(r, SOON);
    assert_null(fixture_job(r, NULL));
    ASSERT_KIND(fixture_read(r, "bob", fixture_direct(r, "user0", "bob"), 1), DONE);
    assert_true(fixture_wait_job(r, SOON, NULL)->push_job->clear);
    fixture_destroy(r);
}

TEST(an_unread_chat_beyond_the_scan_keeps_the_notification)
{
    harness *r = fixture_with_phone();
    char name[16];
    for (int i = 0; i <= STORE_PUSH_BADGE_CHATS; i++) {
        snprintf(name, sizeof name, "group%04d", i);
        fixture_create(r, "bob", name, name, "ann", MESH__HISTORY_RULE__HISTORY_ALL);
        fixture_clear_seen(r);
    }
    fixture_post_text(r, "ann", name, "in the last chat by ID");
    for (int i = 0; i < 20; i++) { /* moves that chat from the open chats into the totals */
        snprintf(name, sizeof name, "group%04d", i);
        fixture_post_text(r, "bob", name, "own");
    }
    see_all(r);
    fixture_post_text(r, "ann", name, "announced");
    assert_int_equal(build_job(r).job->badge, 2);
    notify(r);
    fixture_clear_seen(r);
    ASSERT_KIND(fixture_read(r, "bob", fixture_qualify(r, name), 3), DONE);
    fixture_sleep(r, SOON);
    assert_null(fixture_job(r, NULL));
    fixture_destroy(r);
}

static harness *with_announced_messages(void)
{
    harness *r = fixture_with_phone();
    for (int i = 0; i < MESSAGES; i++) {
        fixture_clear_seen(r);
        fixture_send_direct(r, "ann", "bob", "more");
    }
    notify(r);
    return r;
}

TEST(announced_messages_are_counted_without_reading_them)
{
    harness *r = with_announced_messages();
    fixture_send_direct(r, "ann", "bob", "new");
    const built next = build_job(r);
    assert_int_equal(next.job->chats[0]->messages, MESSAGES + 1);
    assert_in_range(next.work, MESSAGES, 3 * MESSAGES / 2);
    fixture_destroy(r);
}

TEST(announced_messages_are_not_counted_after_their_deletion)
{
    harness *r = with_announced_messages();
    for (uint64_t seq = 1; seq <= MESSAGES / 2; seq++) { /* more than the user's row can list */
        fixture_clear_seen(r);
        ASSERT_KIND(change_do(r, "ann", fixture_direct(r, "ann", "bob"), MESH__CHANGE_OP__CHANGE_DELETE, seq), SENT);
        if (seq == 1 || seq == MESSAGES / 2) {
            fixture_send_direct(r, "ann", "bob", "new");
            assert_int_equal(build_job(r).job->chats[0]->messages, MESSAGES - seq + (seq == 1 ? 1 : 2));
        }
    }
    fixture_destroy(r);
}
