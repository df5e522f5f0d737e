/* Tests that messages never expire too early, whether because of a clock jump or a retention rule that is reverted.
 * Also tests who may set the retention of a direct chat. */
#include "store/apply/chat/message_retention.h"
#include "store/apply/retention/retention_clock.h"
#include "tests/fixtures/store/blocks.h"
#include "tests/fixtures/store/edits.h"
#include "tests/fixtures/store/retention.h"

#define CANARY "the quick brown canary"
#define MONTH_MS (31 * DAY_MS)

static uint64_t ahead(harness *r)
{
    return mesh_stats_get(store_core_stats(r->core), STORE_M_CLOCK_AHEAD_MS);
}

static Mesh__Msg *keep(harness *r, const char *user, const char *chat, uint32_t days)
{
    Mesh__Rules rules = MESH__RULES__INIT;
    rules.keep_days = days;
    return change_rules(r, user, chat, rules);
}

/* ---- the retention clock ---- */

static harness *with_messages(const char *days)
{
    harness *r = fixture_ready();
    fixture_keep_days(r, days);
    (void)fixture_send_direct(r, "ann", "bob", CANARY);
    (void)fixture_send_direct(r, "ann", "bob", "and so on");
    fixture_pass_days(r, 1);
    return r;
}

TEST(forward_clock_jump_is_not_trusted)
{
    harness *r = with_messages("7");
    r->now.wall += MONTH_MS;
    fixture_pass_hours(r, 24);
    assert_true(ahead(r) > 29 * DAY_MS);
    (void)fixture_send_direct(r, "ann", "bob", "what year is it?");
    /* This call restarts the store. As the new leader, it must not trust the clock jump either. */
    fixture_keep_days(r, "7");
    fixture_pass_hours(r, 24);
    assert_true(ahead(r) > 29 * DAY_MS);
    assert_int_equal(fixture_rows(r, "m"), 3);
    r->now.wall -= MONTH_MS;
    fixture_pass_hours(r, 2);
    assert_int_equal(ahead(r), 0);
    assert_int_equal(fixture_rows(r, "m"), 3);
    fixture_pass_days(r, 5); /* Now the 7 days of retention have really elapsed, so the messages expire. */
    assert_int_equal(change_count_rows_with(r, CANARY), 0);
    fixture_destroy(r);
}

TEST(clock_jump_is_accepted_after_three_days)
{
    harness *r = with_messages("7");
    r->now.wall += MONTH_MS; /* as if the host had been switched off */
    fixture_pass_hours(r, 71);
    assert_int_equal(fixture_rows(r, "m"), 2);
    fixture_pass_hours(r, 3);
    assert_int_equal(ahead(r), 0);
    assert_int_equal(change_count_rows_with(r, CANARY), 0);
    fixture_destroy(r);
}

/* Messages still expire according to the time that has really elapsed. */
TEST(expiry_continues_while_the_clock_is_not_trusted)
{
    harness *r = with_messages("2");
    r->now.wall += MONTH_MS;
    fixture_pass_hours(r, 20);
    assert_int_equal(fixture_rows(r, "m"), 2);
    fixture_pass_hours(r, 6);
    assert_true(ahead(r) > 0);
    assert_int_equal(change_count_rows_with(r, CANARY), 0);
    fixture_destroy(r);
}

/* The retention clock is the time against which messages expire. A database from an earlier release has no such clock,
 * so the clock starts at the time of the last message. A system clock that is a month ahead of that time must count as
 * a jump. */
TEST(initial_clock_is_checked_against_the_last_message)
{
    harness *r = fixture_ready();
    (void)fixture_send_direct(r, "ann", "bob", CANARY);
    (void)fixture_send_direct(r, "ann", "bob", "and so on");
    r->now.wall += MONTH_MS;
    fixture_keep_days(r, "7");
    fixture_pass_hours(r, 24);
    assert_true(ahead(r) > 0);
    assert_int_equal(fixture_rows(r, "m"), 2);
    fixture_destroy(r);
}

/* ---- per-chat retention ---- */

TEST(shorter_retention_can_be_reverted_before_it_applies)
{
    harness *r = fixture_ready();
    ASSERT_KIND(fixture_create(r, "ann", "g", "c", "bob cyd", MESH__HISTORY_RULE__HISTORY_ALL), SENT);
    ASSERT_KIND(fixture_post_text(r, "ann", "g", CANARY), SENT);
    fixture_pass_days(r, 20);
    ASSERT_KIND(keep(r, "ann", "g", 1), SENT);
    fixture_pass_days(r, 2);
    ASSERT_KIND(keep(r, "ann", "g", STORE_KEEP_DAYS_MAX), SENT);
    fixture_pass_days(r, 5);
    assert_int_equal(fixture_rows(r, "m"), 4);
    ASSERT_KIND(keep(r, "ann", "g", 9), SENT);
    fixture_pass_days(r, 4);
    assert_int_equal(fixture_rows(r, "m"), 1); /* the others are older than 9 days */
    fixture_destroy(r);
}

TEST(previous_retention_applies_until_a_shorter_one_takes_effect)
{
    harness *r = fixture_ready();
    ASSERT_KIND(fixture_create(r, "ann", "g", "c", "bob", MESH__HISTORY_RULE__HISTORY_ALL), SENT);
    ASSERT_KIND(keep(r, "ann", "g", 10), SENT);
    ASSERT_KIND(fixture_post_text(r, "ann", "g", CANARY), SENT);
    fixture_pass_days(r, 8);
    ASSERT_KIND(fixture_post_text(r, "ann", "g", "young"), SENT);
    ASSERT_KIND(keep(r, "ann", "g", 1), SENT);
    fixture_pass_days(r, 1);
    assert_true(change_count_rows_with(r, CANARY) > 0);
    fixture_pass_days(r, 1);
    assert_int_equal(change_count_rows_with(r, CANARY), 0);
    assert_int_equal(fixture_rows(r, "m"), 2);
    fixture_pass_days(r, 2);
    assert_int_equal(fixture_rows(r, "m"), 1);
    fixture_destroy(r);
}

/* A shorter retention period takes effect only after a delay. Inbox trimming must wait for the same delay, because it
 * removes the oldest rows of every chat and forces an offline device to resync. */
TEST(shorter_retention_trims_inboxes_only_after_the_same_delay)
{
    harness *r = fixture_with_users("ann bob", NULL);
    const char *chat = fixture_direct(r, "ann", "bob");
    uint64_t era = fixture_hello(r, "bob", "phone", 0, UINT64_MAX)->attached->era;
    (void)fixture_send_direct(r, "ann", "bob", CANARY);
    (void)fixture_send_direct(r, "ann", "bob", "and so on");
    fixture_pass_days(r, 5);
    ASSERT_KIND(keep(r, "ann", chat, 1), SENT);
    fixture_pass_days(r, 2);
    (void)fixture_send_direct(r, "ann", "bob", "before it counts");
    assert_false(fixture_hello(r, "bob", "phone", era, 1)->attached->resync);
    fixture_pass_days(r, 2);
    assert_int_equal(change_count_rows_with(r, CANARY), 0);
    assert_true(fixture_hello(r, "bob", "phone", era, 1)->attached->resync);
    fixture_destroy(r);
}

TEST(group_avatar_outlives_expired_messages)
{
    harness *r = fixture_ready();
    fixture_keep_days(r, "2");
    ASSERT_KIND(fixture_create(r, "ann", "g", "c", "bob", MESH__HISTORY_RULE__HISTORY_ALL), SENT);
    ASSERT_KIND(fixture_post_text(r, "ann", "g", CANARY), SENT);
    ASSERT_KIND(change_avatar(r, "ann", "g", "parley:one"), SENT);
    ASSERT_KIND(fixture_post_text(r, "ann", "g", CANARY), SENT);
    ASSERT_KIND(fixture_post_text(r, "ann", "g", "the last one"), SENT);
    fixture_pass_days(r, 4);
    assert_int_equal(change_count_rows_with(r, CANARY), 0);
    assert_string_equal(fixture_summary(r, "bob", fixture_qualify(r, "g"))->picture->ref, "parley:one");
    /* A download of the avatar fetches the entry that set it, so that entry must keep its attachment. */
    assert_string_equal(change_fetch(r, "bob", "g", 3)->attachments[0]->ref, "parley:one");
    ASSERT_KIND(change_avatar(r, "ann", "g", "parley:two"), SENT);
    fixture_pass_days(r, 4);
    assert_int_equal(change_count_rows_with(r, "parley:one"), 0);
    ASSERT_KIND(fixture_post_text(r, "ann", "g", "and on"), SENT);
    fixture_pass_days(r, 4);
    assert_string_equal(fixture_summary(r, "bob", fixture_qualify(r, "g"))->picture->ref, "parley:two");
    uint64_t seq = fixture_summary(r, "bob", fixture_qualify(r, "g"))->picture->seq;
    ASSERT_KIND(change_do(r, "ann", "g", MESH__CHANGE_OP__CHANGE_DELETE, seq), SENT);
    assert_int_equal(change_count_rows_with(r, "parley:two"), 0);
    assert_null(fixture_summary(r, "bob", fixture_qualify(r, "g"))->picture);
    fixture_destroy(r);
}

/* ---- direct chats ---- */

/* These requests lack no_shorter_period, like those of a backend. */
TEST(both_users_can_set_the_retention_of_a_direct_chat)
{
    Mesh__Rules more = MESH__RULES__INIT;
    harness *r = fixture_with_users("ann bob", NULL);
    const char *chat = fixture_direct(r, "ann", "bob");
    (void)fixture_send_direct(r, "ann", "bob", CANARY);
    ASSERT_FAULT(keep(r, "cyd", chat, 4), FAULT_NOT_FOUND);
    more.pin = MESH__ROLE__ROLE_ADMIN;
    ASSERT_FAULT(change_rules(r, "ann", chat, more), FAULT_DENIED);
    assert_null(fixture_summary(r, "ann", chat)->rules);
    ASSERT_KIND(keep(r, "ann", chat, 4), SENT);
    ASSERT_KIND(keep(r, "bob", chat, 5), SENT);
    ASSERT_KIND(keep(r, "ann", chat, 5), SENT); /* the retention is already 5 days */
    assert_int_equal(fixture_summary(r, "ann", chat)->rules->keep_days, 5);
    const Mesh__Entry *told = change_fetch(r, "ann", chat, 3);
    assert_int_equal(told->kind, MESH__ENTRY_KIND__ENTRY_RULES);
    assert_string_equal(told->sender, fixture_qualify(r, "bob"));
    assert_true(told->rules->keep_days == 5 && told->rules->post == MESH__ROLE__ROLE_NONE);
    fixture_pass_days(r, 4);
    assert_int_equal(fixture_rows(r, "m"), 3);
    fixture_pass_days(r, 1);
    assert_int_equal(change_count_rows_with(r, CANARY), 0);
    assert_int_equal(fixture_rows(r, "m"), 1);
    fixture_destroy(r);
}

/* Eve's messages may be bob's only evidence of abuse, so she must not be able to make them expire. */
TEST(blocked_user_cannot_expire_messages)
{
    harness *r = fixture_with_users("eve bob", NULL);
    const char *chat = fixture_direct(r, "eve", "bob");
    (void)fixture_send_direct(r, "eve", "bob", CANARY);
    (void)fixture_send_direct(r, "eve", "bob", "and more of it");
    ASSERT_KIND(keep(r, "eve", chat, 1), SENT);
    ASSERT_KIND(fixture_block(r, "bob", "eve", true), DONE);
    fixture_run(r);
    fixture_pass_days(r, 5);
    assert_true(change_count_rows_with(r, CANARY) > 0);
    ASSERT_KIND(keep(r, "eve", chat, 2), SENT); /* succeeds, so that eve cannot tell that she is blocked */
    ASSERT_FAULT(keep(r, "bob", chat, 3), FAULT_DENIED);
    fixture_pass_days(r, 5);
    assert_true(change_count_rows_with(r, CANARY) > 0);
    ASSERT_KIND(fixture_block(r, "bob", "eve", false), DONE);
    fixture_run(r);
    fixture_pass_days(r, 3);
    assert_true(change_count_rows_with(r, CANARY) > 0);
    fixture_pass_days(r, 1);
    assert_int_equal(change_count_rows_with(r, CANARY), 0);
    fixture_destroy(r);
}
