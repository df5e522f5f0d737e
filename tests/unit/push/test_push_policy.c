/* Tests which notifications are sent, held or dropped: mutes, quiet hours across daylight saving changes, and the
 * per-device rate limit. */
#include "mesh/os/system.h"
#include "push/policy.h"
#include "tests/fixtures/push/push.h"

#define HELD MESH__PUSH_VERDICT__PUSH_HELD
#define SENT MESH__PUSH_VERDICT__PUSH_SENT
#define DROPPED MESH__PUSH_VERDICT__PUSH_DROPPED
#define WEEK (7 * 24 * 3600 * 1000LL)
#define HOUR (3600 * 1000LL)
#define AT(day, hour, minute) ((day)*24 * 60 + (hour)*60 + (minute)) /* minute of the week; day 0 is Monday */

static void end_zones(void *object)
{
    push_zones *zones = object;
    push_zones_destroy(&zones);
}

static push_verdict decide(push_fixture *f, const push_zone *zone)
{
    push_count count = push_policy_count(&f->job, f->now.wall);
    return push_policy_device(&f->job, &count, &f->devices[0], zone, WEEK, f->now.wall);
}

TEST(muted_chats_notify_only_for_mentions)
{
    push_fixture *f = push_fixture_new();
    assert_int_equal(decide(f, NULL).verdict, SENT);
    f->chat.messages = 5;
    f->chat.muted_until_ms = PUSH_FIXTURE_START + 1;
    assert_int_equal(decide(f, NULL).verdict, DROPPED);
    assert_string_equal(decide(f, NULL).reason, "muted");
    f->chat.mentions = 2;
    assert_int_equal(decide(f, NULL).verdict, SENT);
    assert_int_equal(push_policy_count(&f->job, f->now.wall).messages, 2);
    f->chat.muted_until_ms = UINT64_MAX; /* muted indefinitely */
    assert_int_equal(push_policy_count(&f->job, f->now.wall).messages, 2);
    f->chat.muted_until_ms = PUSH_FIXTURE_START;
    assert_int_equal(push_policy_count(&f->job, f->now.wall).messages, 5);
    f->job.n_chats = 0;
    assert_string_equal(decide(f, NULL).reason, "nothing new");
}

TEST(expired_messages_are_dropped)
{
    push_fixture *f = push_fixture_new();
    f->entry.ts_ms = (uint64_t)(PUSH_FIXTURE_START - WEEK + 1);
    assert_int_equal(decide(f, NULL).verdict, SENT);
    f->entry.ts_ms--;
    assert_int_equal(decide(f, NULL).verdict, DROPPED);
}

TEST(notifications_are_rate_limited_per_device)
{
    push_fixture *f = push_fixture_new();
    f->devices[0].rang_ms = (uint64_t)(PUSH_FIXTURE_START - PUSH_INTERVAL_MS + 1);
    assert_int_equal(decide(f, NULL).verdict, HELD);
    assert_int_equal(decide(f, NULL).until, PUSH_FIXTURE_START + 1);
    f->devices[0].rang_ms--;
    assert_int_equal(decide(f, NULL).verdict, SENT);
    f->devices[0].unseen = PUSH_IGNORED;
    assert_int_equal(decide(f, NULL).until, PUSH_FIXTURE_START - PUSH_INTERVAL_MS + PUSH_IGNORED_MS);
    f->devices[0].rang_ms = PUSH_FIXTURE_START + 5000; /* the last notification has a timestamp in the future */
    assert_int_equal(decide(f, NULL).verdict, SENT);
}

/* Returns the time when the quiet hours end in this time zone, or 0 if `wall` is outside them. */
static mesh_ms quiet_until(const char *name, uint32_t from, uint32_t to, mesh_ms wall)
{
    push_zones *zones = push_zones_new(MESH_SYSTEM_ZONE_DIR);
    fixture_keep(zones, end_zones);
    Mesh__QuietHours hours = MESH__QUIET_HOURS__INIT, *list[] = { &hours };
    Mesh__PushWishes wishes = MESH__PUSH_WISHES__INIT;
    hours.from = from;
    hours.to = to;
    wishes.n_quiet = 1;
    wishes.quiet = list;
    return push_policy_quiet_until(&wishes, push_zones_get(zones, name), wall);
}

TEST(quiet_hours_use_the_time_zone_of_the_user)
{
    const mesh_ms thursday = PUSH_FIXTURE_START; /* 08:53:20 UTC, 10:53:20 in Berlin, 04:53:20 in New York */
    assert_int_equal(quiet_until("", AT(3, 8, 0), AT(3, 9, 0), thursday), thursday + 400 * 1000);
    assert_int_equal(quiet_until("Europe/Berlin", AT(3, 8, 0), AT(3, 9, 0), thursday), 0);
    assert_int_equal(quiet_until("Europe/Berlin", AT(3, 10, 0), AT(3, 11, 0), thursday), thursday + 400 * 1000);
    assert_int_equal(quiet_until("America/New_York", AT(2, 22, 0), AT(3, 7, 0), thursday),
                     thursday + 400 * 1000 + 2 * HOUR);
    assert_int_equal(quiet_until("", AT(3, 8, 54), AT(3, 9, 0), thursday), 0);
    assert_int_equal(quiet_until("", AT(3, 7, 0), AT(3, 8, 53), thursday), 0);
}

TEST(quiet_hours_wrap_around_the_end_of_the_week)
{
    const mesh_ms sunday = 1760310000000; /* 12 October 2025, 23:00 UTC */
    assert_int_equal(quiet_until("", AT(6, 22, 0), AT(0, 7, 0), sunday), sunday + 8 * HOUR);
    assert_int_equal(quiet_until("", AT(6, 22, 0), AT(0, 7, 0), sunday + 7 * HOUR), sunday + 8 * HOUR);
    assert_int_equal(quiet_until("", AT(6, 22, 0), AT(0, 7, 0), sunday + 8 * HOUR), 0);
    assert_int_equal(quiet_until("", AT(6, 22, 0), PUSH_WEEK_MIN, sunday), sunday + HOUR);
}

TEST(quiet_hours_follow_daylight_saving_changes)
{
    const mesh_ms spring =
        1774735200000; /* Saturday, 28 March 2026, 23:00 in Berlin; the night has 8 hours until 8:00 */
    const mesh_ms autumn = 1792875600000; /* Saturday, 24 October 2026, 23:00 in Berlin; the night has 10 hours */
    assert_int_equal(quiet_until("Europe/Berlin", AT(5, 22, 0), AT(6, 8, 0), spring), spring + 8 * HOUR);
    assert_int_equal(quiet_until("Europe/Berlin", AT(5, 22, 0), AT(6, 8, 0), autumn), autumn + 10 * HOUR);
}

TEST(adjacent_quiet_windows_are_merged)
{
    Mesh__QuietHours a = MESH__QUIET_HOURS__INIT, b = MESH__QUIET_HOURS__INIT, *list[] = { &b, &a };
    Mesh__PushWishes wishes = MESH__PUSH_WISHES__INIT;
    a.from = AT(3, 8, 0);
    a.to = b.from = AT(3, 9, 0);
    b.to = AT(3, 10, 0);
    wishes.n_quiet = 2;
    wishes.quiet = list;
    assert_int_equal(push_policy_quiet_until(&wishes, NULL, PUSH_FIXTURE_START),
                     PUSH_FIXTURE_START + 400 * 1000 + HOUR);
    a.from = 0; /* two quiet periods cover the whole week, so the message is held until it expires */
    b.to = PUSH_WEEK_MIN;
    assert_true(push_policy_quiet_until(&wishes, NULL, PUSH_FIXTURE_START) > PUSH_FIXTURE_START);
}
