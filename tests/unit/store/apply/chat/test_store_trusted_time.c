/* Tests the age of messages that are stored under a wrong clock, or after one. */
#include "store/apply/retention/trusted_time.h"
#include "store/core/core_state.h"
#include "tests/fixtures/store/audience.h"
#include "tests/fixtures/store/blocks.h"
#include "tests/fixtures/store/edits.h"
#include "tests/fixtures/store/retention.h"
#include "tests/fixtures/store/subscribers.h"

#define YEAR_MS (365 * DAY_MS)
#define KEEP_H (5 * 24)
#define LATE_H 30 /* the most by which a message that was stored during a jump may outlive the period */

static void say(harness *r, const char *text)
{
    (void)fixture_send_direct(r, "ann", "bob", text);
}

static bool has(harness *r, const char *text)
{
    return change_count_rows_with(r, text) > 0;
}

static harness *start(void)
{
    harness *r = fixture_with_users("ann bob", NULL);
    fixture_keep_days(r, "5");
    say(r, "the first");
    fixture_pass_hours(r, 2);
    return r;
}

static void say_a_year_ahead(harness *r)
{
    r->now.wall += YEAR_MS;
    say(r, "a year ahead");
    r->now.wall -= YEAR_MS;
}

/* Asserts that a message of this age stays for its whole period, and at most late_h longer. */
static void assert_expires(harness *r, const char *text, unsigned age_h, unsigned late_h)
{
    fixture_pass_hours(r, KEEP_H - age_h - 1);
    assert_true(has(r, text));
    fixture_pass_hours(r, 1 + late_h);
    assert_false(has(r, text));
}

TEST(chat_and_inboxes_expire_on_time_after_a_corrected_jump_and_a_restart)
{
    harness *r = start();
    say_a_year_ahead(r);
    fixture_keep_days(r, "5");
    fixture_pass_hours(r, 48);
    say(r, "afterwards");
    assert_expires(r, "afterwards", 0, 2);
    assert_int_equal(fixture_rows(r, "m"), 1);
    assert_int_equal(fixture_rows(r, "i"), 2);
    fixture_destroy(r);
}

TEST(notice_under_a_fast_clock_does_not_stop_the_expiry_of_its_inbox)
{
    audience c = audience_new();
    assert_int_equal(mesh_conf_set(c.bobs->conf, "store.keep_days", "5"), MESH_OK);
    const unsigned shard = c.bobs == c.p->shards[0] ? 0 : 1;
    pair_restart(c.p, shard);
    fixture_end_retention_wait(c.bobs);
    const char *group = pair_name_on_shard(c.p, "g", shard); /* its first entry starts the shard's own time */
    ASSERT_KIND(fixture_create(c.bobs, c.bob, group, "g", "", MESH__HISTORY_RULE__HISTORY_ALL), SENT);
    c.bobs->now.wall += YEAR_MS;
    audience_post(c.chats);
    audience_run_pass(&c);
    c.bobs->now.wall -= YEAR_MS;
    ASSERT_KIND(subscribers_leave(c.chats, c.bob, NEWS), SENT);
    pair_settle(c.p);
    assert_non_null(strstr(audience_notices(c.bobs, c.bob), "news:2 "));
    fixture_pass_hours(c.bobs, KEEP_H + LATE_H);
    assert_int_equal(fixture_rows(c.bobs, "i"), 1);
    pair_destroy(c.p);
}

/* `parley message why` skips a chat that ends before the time in question. */
TEST(last_message_under_a_slow_clock_does_not_hide_its_chat_from_a_lookup)
{
    harness *r = start();
    const uint64_t sent_ms = fixture_send_direct(r, "ann", "bob", "on time")->ts_ms;
    r->now.wall -= DAY_MS;
    say(r, "a day behind");
    Mesh__DeliveryQuery query = MESH__DELIVERY_QUERY__INIT;
    query.step = MESH__DELIVERY_STEP__DELIVERY_ENTRIES;
    query.chat = fixture_direct(r, "ann", "bob");
    query.limit = 1;
    MESH_MSG(msg, DELIVERY_QUERY, delivery_query, &query);
    msg.key = query.chat;
    const Mesh__Msg *response = fixture_call(r, &msg);
    ASSERT_KIND(response, DELIVERY_REPORT);
    assert_true(response->delivery_report->last_ms >= sent_ms);
    fixture_destroy(r);
}

TEST(period_of_a_chat_covers_inbox_rows_that_were_stored_under_a_slow_clock)
{
    harness *r = fixture_with_users("ann bob", NULL);
    Mesh__Rules rules = MESH__RULES__INIT;
    rules.keep_days = KEEP_H / 24;
    ASSERT_KIND(fixture_create(r, "ann", "g", "g", "bob", MESH__HISTORY_RULE__HISTORY_ALL), SENT);
    ASSERT_KIND(change_rules(r, "ann", "g", rules), SENT);
    fixture_pass_hours(r, 48);
    r->now.wall -= YEAR_MS;
    ASSERT_KIND(fixture_post_text(r, "ann", "g", "one"), SENT);
    ASSERT_KIND(fixture_post_text(r, "ann", "g", "two"), SENT);
    r->now.wall += YEAR_MS;
    fixture_pass_hours(r, KEEP_H + LATE_H);
    assert_int_equal(fixture_rows(r, "i"), 2);
    fixture_destroy(r);
}

TEST(message_is_not_early_if_the_host_was_off_before_it_started_with_a_fast_clock)
{
    harness *r = start();
    r->now.wall += DAY_MS + YEAR_MS;
    say(r, "a year ahead");
    fixture_pass_hours(r, 3);
    r->now.wall -= YEAR_MS;
    assert_expires(r, "a year ahead", 3, LATE_H);
    fixture_destroy(r);
}

TEST(jump_before_the_first_tick_is_not_trusted)
{
    harness *r = fixture_ready();
    fixture_keep_days(r, "5");
    say(r, "the first");
    r->now.wall += YEAR_MS;
    say(r, "a year ahead");
    fixture_pass_hours(r, 3);
    r->now.wall -= YEAR_MS;
    assert_expires(r, "the first", 3, 2);
    fixture_destroy(r);
}

/* The second message looks exactly like one after a corrected jump. */
TEST(messages_keep_their_period_if_the_jump_was_real)
{
    harness *r = start();
    r->now.wall += YEAR_MS;
    (void)fixture_send_direct(r, "cyd", "dan", "under the right clock");
    r->now.wall -= YEAR_MS;
    say(r, "under a slow clock");
    r->now.wall += YEAR_MS;
    fixture_pass_hours(r, KEEP_H - 1);
    assert_false(has(r, "the first"));
    assert_true(has(r, "under the right clock"));
    assert_expires(r, "under a slow clock", KEEP_H - 1, 2);
    assert_false(has(r, "under the right clock"));
    fixture_destroy(r);
}

TEST(slow_clock_does_not_age_a_message_with_or_without_an_earlier_jump)
{
    for (int has_jumped = 0; has_jumped <= 1; has_jumped++) {
        harness *r = start();
        if (has_jumped) {
            say_a_year_ahead(r);
            fixture_pass_hours(r, 2);
        }
        fixture_pass_days(r, 10);
        r->now.wall -= YEAR_MS;
        fixture_pass_hours(r, 48);
        say(r, "a year behind");
        r->now.wall += YEAR_MS;
        assert_expires(r, "a year behind", 0, LATE_H);
        fixture_destroy(r);
    }
}

TEST(correction_of_a_slow_clock_is_no_forward_jump_and_does_not_shorten_the_distrust_of_one)
{
    harness *r = start();
    r->now.wall -= YEAR_MS;
    fixture_pass_hours(r, 3);
    r->now.wall += YEAR_MS;
    fixture_pass_hours(r, 70);
    say(r, "afterwards");
    assert_false(r->core->fsm->trusted_time.jumped);
    r->now.wall += YEAR_MS;
    fixture_pass_hours(r, 10);
    r->now.wall -= YEAR_MS;
    assert_expires(r, "afterwards", 10, 2);
    fixture_destroy(r);
}

TEST(clock_that_stays_behind_is_trusted_again)
{
    harness *r = start();
    r->now.wall -= DAY_MS / 2;
    fixture_pass_hours(r, 72 + 12 + 2);
    say(r, "afterwards");
    assert_expires(r, "afterwards", 0, 2);
    fixture_destroy(r);
}

TEST(jump_before_finalize_is_not_recorded_and_its_ids_stay_trusted)
{
    fixture_at_level(STORE_GROUP_LEVEL_V1_3);
    harness *r = start();
    say_a_year_ahead(r);
    say(r, "before finalize");
    fixture_pass_hours(r, 2);
    assert_int_equal(store_trusted_time_now(r->core->fsm), 0);
    assert_int_equal(change_fetch(r, "ann", fixture_direct(r, "ann", "bob"), 3)->stored_ms, 0);
    fixture_raise_level(r, STORE_GROUP_LEVEL_V1_4);
    (void)fixture_send_direct(r, "cyd", "dan", "after finalize");
    fixture_pass_days(r, 8);
    assert_false(has(r, "the first"));
    assert_true(has(r, "before finalize") && has(r, "after finalize"));
    fixture_destroy(r);
}
