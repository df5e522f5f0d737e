/* Tests what `parley doctor` concludes from the archive metrics of two shard leaders. */
#include <stdio.h>
#include <string.h>

#include "command/operator/doctor/diagnosis.h"
#include "tests/fixtures/test.h"

#define SHARDS 2
#define NOW 1000000 /* 1970-01-12T13:46:40Z */

typedef struct leader {
    bool old, off, stopped, just_started;
    unsigned archived, lag, gap, problem, max_age, founded, backed_up;
} leader;

static const leader current = { .archived = NOW - 5, .lag = 5 };

static void print_metrics(leader l, mesh_buf *out)
{
    mesh_buf_printf(out,
                    "parley_store_leader{} 1\nparley_store_open{} 1\nparley_uptime_seconds{} %d\n"
                    "parley_store_backup_timestamp_seconds{} %u\nparley_store_backup_max_age_seconds{} %u\n"
                    "parley_store_founded_timestamp_seconds{} %u\n",
                    l.just_started ? 29 : 30, l.backed_up, l.max_age, l.founded);
    if (!l.old) {
        mesh_buf_printf(out,
                        "parley_store_archive_expected{} %d\nparley_store_archive_running{} %d\n"
                        "parley_store_archive_timestamp_seconds{} %u\nparley_store_archive_lag_seconds{} %u\n"
                        "parley_store_archive_gap_timestamp_seconds{} %u\nparley_store_archive_problem{} %u\n",
                        !l.off, !l.off && !l.stopped, l.archived, l.lag, l.gap, l.problem);
    }
    mesh_buf_put(out, "", 1);
}

/* Returns the report, which is valid until the next call. `setting` may be NULL. */
static const char *diagnose_with(leader first, leader second, const char *setting, const char *value)
{
    static char report[8192];
    char clock[] = "clock_ms=1000000000\n";
    mesh_conf *conf = mesh_conf_new();
    mesh_buf texts[SHARDS] = { 0 }, out = { 0 };
    const char *metrics[SHARDS];
    cmd_operator_facts facts[SHARDS];
    for (uint32_t i = 0; i < SHARDS; i++) {
        mesh_node_conf node = { .role = MESH_STORE, .shard = i };
        snprintf(node.name, sizeof node.name, "s%u", i);
        snprintf(node.endpoint, sizeof node.endpoint, "inproc://s%u", i);
        assert_int_equal(mesh_conf_add_node(conf, &node), MESH_OK);
        print_metrics(i == 0 ? first : second, &texts[i]);
        metrics[i] = (const char *)texts[i].data;
        facts[i] = (cmd_operator_facts){ clock, NOW * 1000, NOW * 1000 };
    }
    assert_true(setting == NULL || mesh_conf_set(conf, setting, value) == MESH_OK);
    const cmd_diagnosis_input in = { .conf = conf, .metrics = metrics, .facts = facts, .own_facts = "" };
    (void)cmd_diagnosis_run(&in, false, &out);
    snprintf(report, sizeof report, "%.*s", (int)out.size, (const char *)out.data);
    for (size_t i = 0; i < SHARDS; i++) {
        mesh_buf_fini(&texts[i]);
    }
    mesh_buf_fini(&out);
    mesh_conf_destroy(&conf);
    return report;
}

static const char *diagnose(leader second)
{
    return diagnose_with(current, second, NULL, NULL);
}

static void expect(const char *report, const char *part)
{
    if (strstr(report, part) == NULL) {
        fail_msg("expected '%s' in:\n%s", part, report);
    }
}

static void expect_calm(const char *report, const char *part)
{
    expect(report, part);
    assert_null(strstr(report, "warning  archive"));
    assert_null(strstr(report, "problem  archive"));
}

TEST(missing_archive_is_only_mentioned)
{
    const leader off = { .off = true }, old = { .old = true };
    expect_calm(diagnose_with(off, off, NULL, NULL), "`parley archive init`");
    assert_null(strstr(diagnose_with(off, off, "cluster.trial", "1"), "archiv"));
    assert_null(strstr(diagnose_with(old, old, "backup.dir", "a"), "archiv"));
}

TEST(worst_lag_is_shown_and_limited)
{
    expect_calm(diagnose((leader){ .archived = NOW - 130, .lag = 130 }),
                "all shards are archived up to 1970-01-12T13:44:30Z, a lag of 130 s\n");
    const leader late = { .archived = NOW - 131, .lag = 131 };
    expect(diagnose(late), "warning  archive      all shards are archived up to 1970-01-12T13:44:29Z");
    expect_calm(diagnose_with(current, late, "backup.interval_s", "11"), "a lag of 131 s");
    expect(diagnose((leader){ .old = true }), "the shards that report it are archived");
}

TEST(stopped_archiver_is_a_problem_unless_the_store_has_just_started)
{
    const leader off = { .off = true };
    expect(diagnose((leader){ .stopped = true }), "problem  archive      No archiver is running");
    expect(diagnose_with(off, off, "backup.dir", "a"), "problem  archive      No archiver is running");
    expect_calm(diagnose((leader){ .stopped = true, .just_started = true }), "waiting for the archiver");
}

TEST(first_base_may_take_an_hour)
{
    expect_calm(diagnose((leader){ .problem = 1, .lag = 3600 }), "until its first base is complete");
    expect(diagnose((leader){ .problem = 1, .lag = 3601 }), "warning  archive      the archive cannot be restored");
    expect(diagnose((leader){ .problem = 1, .archived = NOW - 200, .lag = 200 }), "A base is still being written");
}

TEST(each_problem_names_its_next_step)
{
    expect(diagnose((leader){ .problem = 2 }), "problem  archive      The archiver cannot use the archive");
    expect(diagnose((leader){ .problem = 3 }), "problem  archive      The archiver cannot read");
    expect(diagnose((leader){ .problem = 4 }), "problem  archive      The archive is damaged. `parley archive check`");
    expect(diagnose((leader){ .problem = 5 }), "warning  archive      The archiver stands by");
    expect(diagnose((leader){ .problem = 6 }), "run `parley archive adopt`");
    expect(diagnose((leader){ .problem = 7 }), "is empty, although this cluster has had an archive");
    expect(diagnose((leader){ .problem = 8 }), "problem  archive      The archiver reports problem 8");
}

TEST(gap_is_a_warning_for_a_day)
{
    expect(diagnose((leader){ .archived = NOW, .gap = NOW - 86399 }),
           "warning  archive      The archive has a gap that ended at 1970-01-11T13:46:41Z");
    expect_calm(diagnose((leader){ .archived = NOW, .gap = NOW - 86400 }), "all shards are archived");
}

TEST(current_archive_counts_as_a_backup)
{
    const leader strict = { .archived = NOW, .max_age = 3600 };
    assert_null(strstr(diagnose(current), "no complete backup"));
    expect(diagnose((leader){ .archived = NOW - 200, .lag = 200 }), "no complete backup");
    expect(diagnose_with(strict, strict, NULL, NULL), "warning  backup       The archive is current, but");
}

TEST(week_without_a_backup_or_an_archive_is_a_warning)
{
    const unsigned week_ago = NOW - 7 * 24 * 3600;
    const char *warning = "warning  backup       This server has no archive, and no backup from the last 7 days";
    const leader young = { .off = true, .founded = week_ago }, never = { .off = true, .founded = week_ago - 1 };
    const leader recent = { .off = true, .founded = 1, .backed_up = week_ago };
    const leader stale = { .off = true, .founded = 1, .backed_up = week_ago - 1 };
    const leader archived = { .founded = 1, .archived = NOW };
    expect(diagnose_with(young, never, NULL, NULL), warning);
    expect(diagnose_with(young, stale, NULL, NULL), warning);
    assert_null(strstr(diagnose_with(young, recent, NULL, NULL), warning));
    assert_null(strstr(diagnose_with(archived, archived, NULL, NULL), warning));
    assert_null(strstr(diagnose_with(never, never, "cluster.trial", "1"), warning));
}
