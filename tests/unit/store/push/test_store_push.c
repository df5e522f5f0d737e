/* Which phones a store core has rung, for what, and what the answers of push nodes do to its rows. */
#include "tests/fixtures/store/edits.h"
#include "tests/fixtures/store/push_store.h"

#define SENT MESH__PUSH_VERDICT__PUSH_SENT
#define HELD MESH__PUSH_VERDICT__PUSH_HELD
#define DROPPED MESH__PUSH_VERDICT__PUSH_DROPPED
#define REMOVED MESH__PUSH_VERDICT__PUSH_REMOVED
#define SOON (STORE_PUSH_ACTIVE_MS + 1000)

static void quiet(rig *r, mesh_ms ms)
{
    fixture_forget(r);
    fixture_sleep(r, ms);
    assert_null(fixture_job(r, NULL));
}

TEST(a_job_says_what_nobody_has_seen)
{
    rig *r = fixture_with_phone();
    fixture_create(r, "ann", "room", "c1", "bob cat", MESH__HISTORY_RULE__HISTORY_ALL);
    fixture_say(r, "ann", "bob", "one");
    fixture_post_text(r, "ann", "room", "two");
    fixture_post_text(r, "cat", "room", "three");
    fixture_post_text(r, "bob", "room", "he has seen all of this");
    fixture_post_text(r, "cat", "room", "four");
    const Mesh__PushJob *job = fixture_wait_job(r, SOON, NULL)->push_job;
    assert_string_equal(job->user, fixture_q(r, "bob"));
    assert_int_equal(job->n_chats, 2);
    assert_string_equal(job->chats[0]->chat, fixture_q(r, "room"));
    assert_int_equal(job->chats[0]->messages, 1);
    assert_int_equal(job->chats[1]->messages, 1);
    assert_int_equal(job->badge, 2);
    assert_int_equal(job->chats[0]->last->body.len, 0); /* no text leaves the store */
    assert_int_equal(job->chats[1]->last->body.len, 0);
    assert_int_equal(job->n_devices, 1);
    assert_string_equal(job->devices[0]->target->token, "bob-1");
    fixture_destroy(r);
}

TEST(what_has_rung_does_not_ring_again)
{
    rig *r = fixture_with_phone();
    fixture_say(r, "ann", "bob", "one");
    fixture_fate(r, FIXTURE_P1, fixture_wait_job(r, SOON, NULL), SENT, 0);
    quiet(r, 2 * STORE_PUSH_ANSWER_MS);
    fixture_say(r, "ann", "bob", "two");
    const Mesh__Msg *job = fixture_wait_job(r, SOON, NULL);
    assert_int_equal(job->push_job->chats[0]->messages, 2); /* a phone that was off shows only this one */
    assert_int_equal(job->push_job->devices[0]->unseen, 1);
    fixture_fate(r, FIXTURE_P1, job, DROPPED, 0);
    quiet(r, SOON);
    assert_string_equal(fixture_ledger(r, "bob"), "dropped:why sent");
    fixture_destroy(r);
}

/* A phone that has rung shows that still when the user has read it elsewhere. It is told so, twice an hour at most. */
TEST(what_is_read_elsewhere_is_cleared)
{
    rig *r = fixture_with_phone();
    char *chat = fixture_direct(r, "ann", "bob");
    fixture_say(r, "ann", "bob", "one");
    fixture_fate(r, FIXTURE_P1, fixture_wait_job(r, SOON, NULL), SENT, 0);
    ASSERT_KIND(fixture_read(r, "bob", chat, 1), DONE);
    const Mesh__Msg *job = fixture_wait_job(r, SOON, NULL);
    assert_true(job->push_job->clear);
    assert_int_equal(job->push_job->n_devices, 1);
    assert_int_equal(job->push_job->n_chats + job->push_job->badge, 0);
    fixture_fate(r, FIXTURE_P1, job, SENT, 0);
    quiet(r, SOON);
    fixture_say(r, "ann", "bob", "two");
    job = fixture_wait_job(r, SOON, NULL);
    assert_false(job->push_job->clear);
    assert_int_equal(job->push_job->devices[0]->unseen, 0);
    fixture_fate(r, FIXTURE_P1, job, SENT, 0);
    ASSERT_KIND(fixture_read(r, "bob", chat, 2), DONE);
    quiet(r, STORE_PUSH_CLEAR_MS); /* the next message or the app clears it */
    fixture_create(r, "ann", "room", "c1", "bob cat", MESH__HISTORY_RULE__HISTORY_ALL);
    fixture_say(r, "ann", "bob", "three");
    fixture_post_text(r, "cat", "room", "four");
    fixture_fate(r, FIXTURE_P1, fixture_wait_job(r, SOON, NULL), SENT, 0);
    ASSERT_KIND(fixture_read(r, "bob", chat, 3), DONE);
    quiet(r, SOON); /* there is something to show yet */
    ASSERT_KIND(fixture_read(r, "bob", fixture_q(r, "room"), 2), DONE);
    assert_true(fixture_wait_job(r, SOON, NULL)->push_job->clear);
    assert_string_equal(fixture_ledger(r, "bob"), "sent sent sent");
    fixture_destroy(r);
}

TEST(seen_read_or_answered)
{
    rig *r = fixture_with_phone();
    char *chat = fixture_direct(r, "ann", "bob");
    fixture_hello(r, "bob", "laptop", 0, UINT64_MAX);
    fixture_say(r, "ann", "bob", "one");
    ASSERT_KIND(fixture_look(r, "bob", "laptop", 1), DONE);
    quiet(r, SOON);
    assert_string_equal(fixture_told(r, "bob", chat, 1)->why, "seen");
    fixture_say(r, "ann", "bob", "two");
    ASSERT_KIND(fixture_read(r, "bob", chat, 2), DONE);
    quiet(r, SOON);
    assert_string_equal(fixture_told(r, "bob", chat, 2)->why, "read");
    fixture_say(r, "ann", "bob", "three");
    fixture_say(r, "bob", "ann", "four");
    quiet(r, SOON);
    assert_string_equal(fixture_told(r, "bob", chat, 3)->why, "answered");
    assert_string_equal(fixture_told(r, "bob", chat, 4)->why, "no_message");
    fixture_say(r, "ann", "bob", "five");
    ASSERT_KIND(fixture_got(r, "bob", "laptop", 5), DONE); /* stored there, and nobody looks */
    assert_string_equal(fixture_told(r, "bob", chat, 5)->why, "owed");
    fixture_fate(r, FIXTURE_P1, fixture_wait_job(r, SOON, NULL), SENT, 0);
    assert_string_equal(fixture_told(r, "bob", chat, 5)->why, "lines");
    assert_int_equal(fixture_told(r, "bob", chat, 5)->n_lines, 1);
    assert_string_equal(fixture_told(r, "ann", chat, 4)->why, "not_registered");
    assert_string_equal(fixture_told(r, "bob", chat, 9)->why, "not_in_inbox");
    fixture_destroy(r);
}

/* The end of a mute does not bring up what was said in the meantime. */
TEST(muted_until_friday)
{
    rig *r = fixture_with_phone();
    char *chat = fixture_direct(r, "ann", "bob");
    fixture_say(r, "ann", "bob", "one");
    ASSERT_KIND(fixture_read(r, "bob", chat, 1), DONE);
    uint64_t friday = (uint64_t)r->now.wall + 60000;
    ASSERT_KIND(fixture_set(r, "bob", MESH__STATE_OP__STATE_MUTE, chat, friday), DONE);
    fixture_say(r, "ann", "bob", "two");
    quiet(r, SOON);
    assert_string_equal(fixture_told(r, "bob", chat, 2)->why, "muted");
    assert_int_equal(fixture_told(r, "bob", chat, 2)->until_ms, friday);
    fixture_sleep(r, 60000);
    fixture_close(r); /* the next leader looks at everybody */
    fixture_open(r);
    fixture_with_router(r);
    fixture_push_up(r, FIXTURE_P1, 22);
    quiet(r, SOON);
    fixture_say(r, "ann", "bob", "three");
    assert_int_equal(fixture_wait_job(r, SOON, NULL)->push_job->chats[0]->messages, 2);
    fixture_destroy(r);
}

TEST(held_until_the_morning)
{
    rig *r = fixture_with_phone();
    fixture_say(r, "ann", "bob", "one");
    uint64_t morning = (uint64_t)r->now.wall + 3600000;
    fixture_fate(r, FIXTURE_P1, fixture_wait_job(r, SOON, NULL), HELD, morning);
    fixture_say(r, "ann", "bob", "two");
    quiet(r, SOON);
    assert_string_equal(fixture_told(r, "bob", fixture_direct(r, "ann", "bob"), 2)->why, "held");
    fixture_sleep(r, (mesh_ms)morning - r->now.wall - 10000);
    assert_null(fixture_job(r, NULL));
    assert_int_equal(fixture_wait_job(r, 11000, NULL)->push_job->chats[0]->messages, 2);
    fixture_destroy(r);
}

/* Who changes the quiet hours need not wait for the end of the old ones; push nodes are told the new ones. */
TEST(other_wishes_end_a_hold)
{
    rig *r = fixture_with_phone();
    fixture_say(r, "ann", "bob", "one");
    fixture_fate(r, FIXTURE_P1, fixture_wait_job(r, SOON, NULL), HELD, (uint64_t)r->now.wall + 3600000);
    quiet(r, SOON);
    Mesh__StateSet set = MESH__STATE_SET__INIT;
    Mesh__Settings settings = MESH__SETTINGS__INIT;
    Mesh__PushWishes wishes = MESH__PUSH_WISHES__INIT;
    wishes.zone = (char *)(uintptr_t) "Asia/Tokyo";
    settings.wishes = &wishes;
    set.op = MESH__STATE_OP__STATE_SETTINGS;
    set.settings = &settings;
    set.user = fixture_q(r, "bob");
    MESH_MSG(msg, STATE_SET, state_set, &set);
    msg.key = set.user;
    ASSERT_KIND(fixture_ask(r, &msg), DONE);
    assert_string_equal(fixture_wait_job(r, SOON, NULL)->push_job->wishes->zone, "Asia/Tokyo");
    fixture_destroy(r);
}

/* Also by a leader that has not read the group yet: its name alone is enough. */
TEST(a_job_names_the_group)
{
    rig *r = fixture_with_phone();
    ASSERT_KIND(fixture_create(r, "ann", "g", "c", "bob", MESH__HISTORY_RULE__HISTORY_ALL), SENT);
    ASSERT_KIND(fixture_post_text(r, "ann", "g", "hi"), SENT);
    assert_string_equal(fixture_wait_job(r, SOON, NULL)->push_job->chats[0]->name, "the group");
    fixture_close(r);
    fixture_open(r);
    fixture_with_router(r);
    fixture_push_up(r, FIXTURE_P1, 22);
    assert_string_equal(fixture_wait_job(r, SOON, NULL)->push_job->chats[0]->name, "the group");
    fixture_destroy(r);
}

static void wants_previews(rig *r, const char *user)
{
    Mesh__StateSet set = MESH__STATE_SET__INIT;
    Mesh__Settings settings = MESH__SETTINGS__INIT;
    Mesh__PushWishes wishes = MESH__PUSH_WISHES__INIT;
    wishes.previews = true;
    settings.wishes = &wishes;
    set.op = MESH__STATE_OP__STATE_SETTINGS;
    set.settings = &settings;
    set.user = fixture_q(r, user);
    MESH_MSG(msg, STATE_SET, state_set, &set);
    msg.key = set.user;
    ASSERT_KIND(fixture_ask(r, &msg), DONE);
    assert_int_equal(mesh_conf_set(r->conf, "push.previews", "1"), MESH_OK);
}

/* Whatever the inbox has of a message: its text, or only its name because it is long or for many. */
TEST(deleted_before_it_is_due)
{
    rig *r = fixture_with_phone();
    char *chat = fixture_direct(r, "ann", "bob");
    const char *texts[] = { "short", fixture_body(r, 2 * STORE_INBOX_INLINE) };
    for (uint64_t i = 0; i < 2; i++) {
        fixture_say(r, "ann", "bob", texts[i]);
        ASSERT_KIND(change_do(r, "ann", chat, MESH__CHANGE_OP__CHANGE_DELETE, 2 * i + 1), SENT);
        quiet(r, SOON);
        assert_string_equal(fixture_told(r, "bob", chat, 2 * i + 1)->why, "deleted");
    }
    fixture_destroy(r);
}

static void assert_preview(const Mesh__PushJob *job, const char *text, size_t size)
{
    assert_int_equal(job->n_chats, 1);
    assert_int_equal(job->chats[0]->last->body.len, size);
    assert_memory_equal(job->chats[0]->last->body.data, text, size);
}

TEST(previews_of_what_the_inbox_only_names)
{
    rig *r = fixture_with_phone();
    wants_previews(r, "bob");
    const char *long_text = fixture_body(r, 2 * STORE_INBOX_INLINE);
    fixture_say(r, "ann", "bob", long_text);
    const Mesh__Msg *job = fixture_wait_job(r, SOON, NULL);
    assert_preview(job->push_job, long_text, STORE_PUSH_PREVIEW);
    fixture_fate(r, FIXTURE_P1, job, SENT, 0);
    ASSERT_KIND(fixture_read(r, "bob", fixture_direct(r, "ann", "bob"), 1), DONE);
    fixture_create(r, "ann", "many", "c1", "bob cat dan eve fay gus hal", MESH__HISTORY_RULE__HISTORY_ALL);
    fixture_post_text(r, "ann", "many", "old");
    fixture_post_text(r, "ann", "many", "new");
    ASSERT_KIND(change_edit(r, "ann", "many", 2, "edited"), SENT);
    ASSERT_KIND(change_do(r, "ann", "many", MESH__CHANGE_OP__CHANGE_DELETE, 3), SENT);
    job = fixture_wait_job(r, SOON, NULL);
    assert_preview(job->push_job, "edited", 6);
    assert_int_equal(job->push_job->chats[0]->messages, 1);
    fixture_destroy(r);
}

/* People look at their devices and away all day: that is written down only when it changes what rings. */
TEST(a_look_at_nothing_new)
{
    rig *r = fixture_with_phone();
    static const char *const users[] = { "bob", "cat" }; /* cat has no registration */
    fixture_hello(r, "cat", "phone", 0, UINT64_MAX);
    for (size_t i = 0; i < 2; i++) {
        fixture_say(r, "ann", users[i], "hi");
        ASSERT_KIND(fixture_got(r, users[i], "phone", 1), DONE);
        uint64_t before = mesh_stats_get(store_core_stats(r->core), STORE_M_ENTRIES);
        for (int j = 0; j < 10; j++) {
            ASSERT_KIND(fixture_look(r, users[i], "phone", 1), DONE);
        }
        assert_int_equal(mesh_stats_get(store_core_stats(r->core), STORE_M_ENTRIES) - before, i == 0 ? 1 : 0);
    }
    quiet(r, SOON);
    fixture_destroy(r);
}

TEST(a_registration_that_is_gone)
{
    rig *r = fixture_with_phone();
    fixture_say(r, "ann", "bob", "one");
    fixture_fate(r, FIXTURE_P1, fixture_wait_job(r, SOON, NULL), REMOVED, 0);
    assert_int_equal(fixture_told(r, "bob", NULL, 0)->n_devices, 0);
    assert_int_equal(fixture_rows(r, "a") + fixture_rows(r, "y"), 0);
    assert_string_equal(fixture_ledger(r, "bob"), "removed:why");
    fixture_say(r, "ann", "bob", "two");
    quiet(r, SOON);
    fixture_destroy(r);
}

static Mesh__Msg *revoke(rig *r, const char *user, const char *device, const char *jti)
{
    Mesh__Revoke body = MESH__REVOKE__INIT;
    body.user = fixture_q(r, user);
    body.device = (char *)(uintptr_t)device;
    body.jti = (char *)(uintptr_t)jti;
    MESH_MSG(msg, REVOKE, revoke, &body);
    msg.key = body.user;
    return fixture_ask(r, &msg);
}

/* Whoever logs a lost phone out does not want it to ring either. */
TEST(a_device_that_is_logged_out)
{
    rig *r = fixture_with_phone();
    fixture_hello(r, "bob", "tablet", 0, UINT64_MAX);
    ASSERT_KIND(fixture_register(r, "bob", "tablet", "bob-2"), DONE);
    fixture_say(r, "ann", "bob", "one");
    ASSERT_KIND(revoke(r, "bob", "phone", ""), DONE);
    const Mesh__Msg *job = fixture_wait_job(r, SOON, NULL);
    assert_int_equal(job->push_job->n_devices, 1);
    assert_string_equal(job->push_job->devices[0]->target->token, "bob-2");
    fixture_fate(r, FIXTURE_P1, job, SENT, 0);
    ASSERT_KIND(revoke(r, "bob", "", "one token"), DONE); /* nobody knows which device has it */
    assert_int_equal(fixture_told(r, "bob", NULL, 0)->n_devices, 1);
    fixture_say(r, "ann", "bob", "two");
    ASSERT_KIND(revoke(r, "bob", "", ""), DONE);
    quiet(r, SOON);
    assert_int_equal(fixture_told(r, "bob", NULL, 0)->n_devices, 0);
    assert_int_equal(fixture_rows(r, "a") + fixture_rows(r, "y"), 0);
    fixture_close(r);
    fixture_open(r);
    fixture_with_router(r);
    assert_int_equal(fixture_told(r, "bob", NULL, 0)->n_devices, 0);
    fixture_destroy(r);
}

/* The answer is about the token from before: the new one has not rung, and stays. */
TEST(a_new_registration_while_the_job_is_out)
{
    rig *r = fixture_with_phone();
    static const Mesh__PushVerdict verdicts[] = { SENT, REMOVED };
    for (size_t i = 0; i < 2; i++) {
        fixture_say(r, "ann", "bob", "one");
        const Mesh__Msg *job = fixture_wait_job(r, SOON, NULL);
        ASSERT_KIND(fixture_register(r, "bob", "phone", i == 0 ? "bob-2" : "bob-3"), DONE);
        fixture_fate(r, FIXTURE_P1, job, verdicts[i], 0);
        const Mesh__Msg *again = fixture_wait_job(r, SOON, NULL);
        assert_string_equal(again->push_job->devices[0]->target->token, i == 0 ? "bob-2" : "bob-3");
        assert_true(again->push_job->devices[0]->number > job->push_job->devices[0]->number);
        fixture_fate(r, FIXTURE_P1, again, SENT, 0);
        quiet(r, SOON);
    }
    fixture_destroy(r);
}

/* The ring wakes the app, which registers again, before the push node has answered. */
TEST(the_same_registration_while_the_job_is_out)
{
    static const Mesh__PushVerdict verdicts[] = { SENT, DROPPED, REMOVED };
    rig *r = fixture_with_phone();
    for (size_t i = 0; i < 3; i++) {
        fixture_say(r, "ann", "bob", "one");
        const Mesh__Msg *job = fixture_wait_job(r, SOON, NULL);
        ASSERT_KIND(fixture_register(r, "bob", "phone", "bob-1"), DONE);
        fixture_fate(r, FIXTURE_P1, job, verdicts[i], 0);
        if (verdicts[i] != REMOVED) {
            quiet(r, SOON);
        } else {
            assert_string_equal(fixture_wait_job(r, SOON, NULL)->push_job->devices[0]->target->token, "bob-1");
        }
    }
    fixture_destroy(r);
}

TEST(a_phone_that_changes_hands)
{
    rig *r = fixture_with_phone();
    fixture_hello(r, "cat", "phone", 0, UINT64_MAX);
    ASSERT_KIND(fixture_register(r, "cat", "phone", "bob-1"), DONE);
    fixture_run(r);
    assert_int_equal(fixture_told(r, "bob", NULL, 0)->n_devices, 0);
    assert_string_equal(fixture_ledger(r, "bob"), "removed:registered_elsewhere");
    assert_int_equal(fixture_told(r, "cat", NULL, 0)->n_devices, 1);
    ASSERT_KIND(fixture_register(r, "bob", "phone", NULL), DONE); /* he logs out at last: it is cat's all the same */
    assert_int_equal(fixture_told(r, "cat", NULL, 0)->n_devices, 1);
    ASSERT_KIND(fixture_register(r, "cat", "phone", NULL), DONE);
    assert_int_equal(fixture_rows(r, "a") + fixture_rows(r, "y"), 0);
    fixture_destroy(r);
}

TEST(the_ledger_is_short)
{
    rig *r = fixture_with_phone();
    for (int i = 0; i < STORE_FATES_MAX + 5; i++) {
        fixture_say(r, "ann", "bob", "one more");
        fixture_asleep(r, "bob");
        fixture_fate(r, FIXTURE_P1, fixture_wait_job(r, SOON, NULL), SENT, 0);
    }
    assert_int_equal(fixture_rows(r, "j"), STORE_FATES_MAX);
    assert_int_equal(fixture_told(r, "bob", NULL, 0)->n_lines, STORE_FATES_MAX);
    fixture_sleep(r, 1000);
    r->now.wall += STORE_FATES_MS;
    assert_int_equal(fixture_told(r, "bob", NULL, 0)->n_lines, 0);
    fixture_destroy(r);
}

/* A device that acks everything would have the inbox trimmed; rows that may still ring somebody stay, up to a limit. */
TEST(the_inbox_keeps_what_may_ring)
{
    rig *r = fixture_with_phone();
    uint64_t head = 0;
    for (; head < 2 * STORE_PUSH_ENTRIES; head++) {
        fixture_say(r, "ann", "bob", "again");
        if (head % 100 == 99) {
            ASSERT_KIND(fixture_got(r, "bob", "phone", head + 1), DONE);
        }
        if (head == 300) {
            assert_int_equal(fixture_rows(r, "i"), 2 * 301);
        }
    }
    assert_true(fixture_rows(r, "i") < head + STORE_PUSH_ENTRIES + 200);
    fixture_destroy(r);
}
