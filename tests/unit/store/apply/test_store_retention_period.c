/* Tests that a shorter store.keep_days or media.keep_days waits three days. */
#include "store/apply/retention_period.h"
#include "tests/fixtures/store/edits.h"
#include "tests/fixtures/store/retention.h"
#include "tests/fixtures/store/two_shards.h"

#define CANARY "the quick brown canary"
#define MESSAGES MESH__RETENTION_KIND__RETENTION_MESSAGES
#define FILES MESH__RETENTION_KIND__RETENTION_FILES

/* Returns a store with a message that is 10 days old. */
static harness *with_history(void)
{
    harness *r = fixture_ready();
    (void)fixture_send_direct(r, "ann", "bob", CANARY);
    fixture_pass_days(r, 10);
    return r;
}

static bool has_history(harness *r)
{
    return change_count_rows_with(r, CANARY) > 0;
}

static void assert_period(harness *r, Mesh__RetentionKind kind, uint32_t days, uint32_t pending_days)
{
    const Mesh__RetentionPeriod period = store_retention_period_read(r->kv, kind);
    assert_int_equal(period.days, days);
    assert_int_equal(period.pending_days, pending_days);
}

TEST(shorter_period_waits_three_days_across_restarts)
{
    harness *r = with_history();
    fixture_configure_keep_days(r, "3");
    fixture_pass_hours(r, 40);
    fixture_configure_keep_days(r, "3");
    fixture_pass_hours(r, 32);
    assert_true(has_history(r));
    fixture_pass_hours(r, 3);
    assert_false(has_history(r));
    assert_period(r, MESSAGES, 3, 0);
    fixture_destroy(r);
}

TEST(longer_period_applies_at_once_and_cancels_the_pending_one)
{
    harness *r = with_history();
    fixture_keep_days(r, "30");
    fixture_configure_keep_days(r, "3");
    assert_period(r, MESSAGES, 30, 3);
    fixture_configure_keep_days(r, "30");
    assert_period(r, MESSAGES, 30, 0);
    fixture_configure_keep_days(r, "3");
    fixture_configure_keep_days(r, "0");
    assert_period(r, MESSAGES, 0, 0);
    fixture_pass_days(r, 5);
    assert_true(has_history(r));
    fixture_destroy(r);
}

TEST(another_shorter_period_starts_the_wait_again)
{
    harness *r = with_history();
    fixture_configure_keep_days(r, "365");
    fixture_pass_hours(r, 70);
    fixture_configure_keep_days(r, "3");
    fixture_pass_hours(r, 70);
    assert_true(has_history(r));
    assert_period(r, MESSAGES, 0, 3);
    fixture_destroy(r);
}

TEST(shutdown_before_the_change_does_not_shorten_the_wait)
{
    for (unsigned days_off = 1; days_off <= 30; days_off += 29) {
        harness *r = with_history();
        r->now.wall += days_off * DAY_MS;
        fixture_configure_keep_days(r, "3");
        fixture_pass_hours(r, 71);
        assert_true(has_history(r));
        fixture_pass_hours(r, 5);
        assert_false(has_history(r));
        fixture_destroy(r);
    }
}

TEST(operator_can_apply_only_the_pending_period)
{
    harness *r = with_history();
    fixture_keep_days(r, "30");
    fixture_configure_keep_days(r, "3");
    fixture_pass_hours(r, 1);
    ASSERT_FAULT(fixture_apply_retention(r, MESSAGES, 30), FAULT_CONFLICT);
    ASSERT_FAULT(fixture_apply_retention(r, MESSAGES, 2), FAULT_CONFLICT);
    ASSERT_FAULT(fixture_apply_retention(r, FILES, 3), FAULT_CONFLICT);
    assert_true(has_history(r));
    ASSERT_KIND(fixture_apply_retention(r, MESSAGES, 3), DONE);
    ASSERT_KIND(fixture_apply_retention(r, MESSAGES, 3), DONE);
    fixture_sleep(r, 1000);
    assert_false(has_history(r));
    fixture_destroy(r);
}

TEST(setting_applies_at_once_at_the_first_start_on_older_data)
{
    fixture_at_level(STORE_GROUP_LEVEL_V1_5);
    harness *r = with_history();
    fixture_close(r);
    assert_int_equal(mesh_conf_set(r->conf, "store.keep_days", "3"), MESH_OK);
    fixture_at_level(STORE_GROUP_LEVEL_MIN);
    fixture_open(r);
    fixture_run(r);
    assert_period(r, MESSAGES, 3, 0);
    fixture_pass_hours(r, 1);
    assert_false(has_history(r));
    fixture_destroy(r);
}

TEST(shard_without_slots_starts_unlimited)
{
    fixture_at_level(STORE_GROUP_LEVEL_V1_5);
    pair *p = pair_new_grown();
    for (unsigned i = 0; i < 2; i++) {
        assert_int_equal(mesh_conf_set(p->shards[i]->conf, "store.keep_days", "3"), MESH_OK);
        pair_restart(p, i);
    }
    pair_raise_level(p, STORE_GROUP_LEVEL_V2);
    assert_period(p->shards[0], MESSAGES, 3, 0);
    assert_period(p->shards[1], MESSAGES, 0, 3);
    pair_destroy(p);
}

/* Returns the period by which an edge with this setting deletes files. */
static const Mesh__RetentionPeriod *check_as_edge(harness *r, uint32_t keep_days)
{
    Mesh__OwnerCheck ask = MESH__OWNER_CHECK__INIT;
    ask.store = MESH__OWNER_STORE__OWNER_MEDIA;
    ask.keep_days = keep_days;
    ask.value = 1;
    MESH_MSG(msg, OWNER_CHECK, owner_check, &ask);
    const Mesh__Msg *answer = fixture_call(r, &msg);
    ASSERT_KIND(answer, OWNER_VERDICT);
    return answer->owner_verdict->period;
}

TEST(shorter_period_for_files_waits_until_all_edges_have_had_it_for_three_days)
{
    fixture_at_level(STORE_GROUP_LEVEL_V1_5);
    harness *r = fixture_ready();
    assert_null(check_as_edge(r, 365));
    fixture_raise_level(r, STORE_GROUP_LEVEL_V2);
    assert_int_equal(check_as_edge(r, 365)->days, 365);
    assert_int_equal(check_as_edge(r, 3)->days, 365);
    fixture_pass_hours(r, 70);
    assert_int_equal(check_as_edge(r, 365)->pending_days, 0);
    assert_int_equal(check_as_edge(r, 3)->days, 365);
    fixture_pass_hours(r, 72);
    assert_int_equal(check_as_edge(r, 3)->days, 365);
    fixture_pass_hours(r, 3);
    assert_int_equal(check_as_edge(r, 3)->days, 3);
    assert_period(r, MESSAGES, 0, 0);
    fixture_destroy(r);
}
