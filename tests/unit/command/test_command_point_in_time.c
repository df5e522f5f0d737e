/* Tests the forms of `parley restore --at`. */
#include <stdlib.h>
#include <string.h>

#include "command/node/point_in_time.h"
#include "tests/fixtures/test.h"

#define NOW 1798564800250 /* Tuesday, 2026-12-29T17:20:00.250Z */
#define BERLIN "CET-1CEST,M3.5.0,M10.5.0/3"
#define CHICAGO "CST6CDT,M3.2.0,M11.1.0"

static void accepts(const char *zone, const char *text, const char *expected)
{
    char why[400], formatted[CMD_POINT_IN_TIME_SIZE];
    mesh_ms wall;
    setenv("TZ", zone, 1);
    if (!cmd_point_in_time_parse(text, NOW, &wall, why, sizeof why)) {
        fail_msg("%s", why);
    }
    if (strcmp(cmd_point_in_time_format(formatted, wall), expected) != 0) {
        fail_msg("\"%s\" is %s, not %s", text, formatted, expected);
    }
}

static void rejects(const char *zone, const char *text, const char *advice)
{
    char why[400] = "";
    mesh_ms wall;
    setenv("TZ", zone, 1);
    if (cmd_point_in_time_parse(text, NOW, &wall, why, sizeof why) || strstr(why, advice) == NULL) {
        fail_msg("\"%s\" is not rejected with \"%s\": %s", text, advice, why);
    }
}

TEST(a_time_without_a_zone_is_local)
{
    const char *forms[] = { "2026-12-29T14:04",
                            "2026-12-29 14:04:00",
                            " \t2026-12-29  14:04 \r\n",
                            "2026/12/29 14:04:00",
                            "2026-12-29_14:04",
                            "20261229T1404",
                            "20261229140400",
                            "29.12.2026 14:04",
                            "12/29/2026, 2:04:00 PM",
                            "29/12/2026 14:04",
                            "Dec 29 14:04:00",
                            "December 29th, 2026 at 2:04 p.m.",
                            "29-Dec-2026 14:04",
                            "14:04",
                            "2:04 pm",
                            "2:04PM",
                            "today 14:04",
                            "14:04 Today" };
    for (size_t i = 0; i < sizeof forms / sizeof *forms; i++) {
        accepts(BERLIN, forms[i], "2026-12-29T13:04:00.000Z");
    }
    accepts(BERLIN, "2026-07-01 14:04", "2026-07-01T12:04:00.000Z");
    accepts(BERLIN, "04/04/2026 2 pm", "2026-04-04T12:00:00.000Z");
    accepts(BERLIN, "12:30 am", "2026-12-28T23:30:00.000Z");
    accepts(BERLIN, "12:30 pm", "2026-12-29T11:30:00.000Z");
}

TEST(a_zone_overrides_that_of_the_host)
{
    const char *forms[] = { "2026-12-29T13:04:00.000Z",
                            "2026-12-29t13:04z",
                            "2026-12-29 13:04 UTC",
                            "20261229T130400Z",
                            "2026-12-29T14:04:00+01:00",
                            "2026-12-29 14:04 +0100",
                            "2026-12-29 14:04:00+01",
                            "2026-12-29 14:04 UTC+1",
                            "2026-12-29T08:04-05:00",
                            "2026-12-29 18:34 +05:30",
                            "2026-12-29 14:04:00 +0100 CET",
                            "13:04 utc",
                            "Tue Dec 29 13:04:00 UTC 2026",
                            "Tue Dec 29 02:04:00 PM CET 2026",
                            "Tue 29 Dec 2026 08:04:00 AM EST",
                            "Tue Dec 29 10:04:00 -03 2026",
                            "Tue, 29 Dec 2026 14:04:00 +0100",
                            "Tue, 29 Dec 2026 13:04:00 GMT",
                            "Tue 2026-12-29 14:04:00 CET",
                            "[29/Dec/2026:14:04:00 +0100]",
                            "Tue Dec 29 2026 14:04:00 GMT+0100 (Central European Standard Time)" };
    for (size_t i = 0; i < sizeof forms / sizeof *forms; i++) {
        accepts(CHICAGO, forms[i], "2026-12-29T13:04:00.000Z");
    }
}

TEST(fractions_are_rounded_down_to_milliseconds)
{
    accepts(BERLIN, "2026-12-29T13:04:05.5Z", "2026-12-29T13:04:05.500Z");
    accepts(BERLIN, "2026-12-29T13:04:05.123999999Z", "2026-12-29T13:04:05.123Z");
    accepts(BERLIN, "2026-12-29 14:04:05,042", "2026-12-29T13:04:05.042Z");
}

TEST(the_length_of_a_unix_time_gives_its_unit)
{
    accepts(BERLIN, "1798564800", "2026-12-29T17:20:00.000Z");
    accepts(BERLIN, "@1798564800.25 ", "2026-12-29T17:20:00.250Z");
    accepts(BERLIN, "1798564800123", "2026-12-29T17:20:00.123Z");
    accepts(BERLIN, "1798564800123456789", "2026-12-29T17:20:00.123Z");
    rejects(BERLIN, "17985648001", "is not a time");
}

TEST(relative_times_count_from_now)
{
    accepts(BERLIN, "now", "2026-12-29T17:20:00.250Z");
    accepts(BERLIN, "10 minutes ago", "2026-12-29T17:10:00.250Z");
    accepts(BERLIN, "an hour ago", "2026-12-29T16:20:00.250Z");
    accepts(BERLIN, "1h30m ago", "2026-12-29T15:50:00.250Z");
    accepts(BERLIN, "2 days, 1 sec ago", "2026-12-27T17:19:59.250Z");
    accepts(BERLIN, "yesterday 14:04", "2026-12-28T13:04:00.000Z");
    accepts(BERLIN, "yesterday 14:04 +09:00", "2026-12-29T05:04:00.000Z");
    accepts(BERLIN, "Dec 31 14:04:00", "2025-12-31T13:04:00.000Z");
    rejects(BERLIN, "23:50", "add \"yesterday\"");
}

TEST(an_ambiguous_date_or_zone_is_rejected)
{
    rejects(BERLIN, "03/04/2026 14:04", "2026-04-03 or 2026-03-04");
    rejects(BERLIN, "03/04/2026", "2026-04-03 or 2026-03-04");
    rejects(BERLIN, "2026-12-29 14:04 IST", "type the offset");
    rejects(BERLIN, "2026-12-29 07:04 CST", "type the offset");
    rejects(BERLIN, "2026-12-29 14:04 +0200 CET", "two different time zones");
    accepts(CHICAGO, "Tue Dec 29 07:04:00 CST 2026", "2026-12-29T13:04:00.000Z");
}

TEST(a_local_time_must_occur_exactly_once)
{
    rejects(BERLIN, "2026-10-25 02:30", "occurs twice");
    rejects(BERLIN, "2026-10-25 02:00", "add +02:00 for the time before the change, or +01:00");
    rejects(BERLIN, "2026-03-29 02:30", "does not occur");
    accepts(BERLIN, "2026-10-25 03:00", "2026-10-25T02:00:00.000Z");
    accepts(BERLIN, "2026-03-29 01:59", "2026-03-29T00:59:00.000Z");
    accepts(CHICAGO, "2026-11-01 01:30 CDT", "2026-11-01T06:30:00.000Z");
    accepts(CHICAGO, "2026-11-01 01:30 CST", "2026-11-01T07:30:00.000Z");
}

TEST(an_incomplete_or_invalid_time_is_rejected)
{
    rejects(BERLIN, "2026-12-29", "no time of day");
    rejects(BERLIN, "20261229", "no time of day");
    rejects(BERLIN, "yesterday", "no time of day");
    rejects(BERLIN, "2026-02-30 14:04", "invalid date");
    rejects(BERLIN, "2026-13-01 14:04", "invalid date");
    rejects(BERLIN, "2026-12-29 24:00", "invalid time of day");
    rejects(BERLIN, "14:04 am", "invalid time of day");
    rejects(BERLIN, "Mon Dec 29 13:04:00 UTC 2026", "is a Tuesday");
    const char *forms[] = { "",
                            " ",
                            "soon",
                            "14",
                            "1404",
                            "14:4",
                            "14:045",
                            "10 minutes",
                            "10 ago",
                            "1 month ago",
                            "ago",
                            "999999 weeks ago",
                            "14:04 15:04",
                            "14:04 +25:00",
                            "14:04 +",
                            "26-12-29 14:04",
                            "2026-12 14:04",
                            "2026-",
                            "monday 14:04",
                            "yesterday 2026-12-29 14:04",
                            "2026-12-29 14:04 \xff" };
    for (size_t i = 0; i < sizeof forms / sizeof *forms; i++) {
        rejects(BERLIN, forms[i], "type one like");
    }
}
