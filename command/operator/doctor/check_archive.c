/* The checks of `parley doctor` that concern the archive. The archiver has no port, so this reads what it has
 * reported to the shard leaders (store/core/archiving.h). */
#include <inttypes.h>

#include "command/node/undone_tenants.h"
#include "command/operator/doctor/diagnosis.h"
#include "command/operator/metrics.h"
#include "command/operator/view.h"
#include "mesh/base/num.h"

#define METRIC(name) "parley_store_archive_" name
#define PROBLEM(name) MESH__ARCHIVE_PROBLEM__ARCHIVE_##name

#define START_S 30        /* how long a store that has just started may lack a report */
#define LAG_S 120         /* the permitted lag, in addition to backup.interval_s */
#define FIRST_BASE_S 3600 /* the permitted lag until the first base is complete */
#define GAP_S (24 * 3600) /* how long a gap is reported after its end */

static const struct {
    cmd_severity severity;
    const char *text; /* NULL if the problem matters only through the lag that it causes */
} problems[] = {
    [PROBLEM(UNWRITABLE)] = { CMD_PROBLEM,
                              "The archiver cannot use the archive or its key. The archiver's log has the reason." },
    [PROBLEM(SOURCE)] = { CMD_PROBLEM, "The archiver cannot read the config, an uploaded file or a cold segment. The "
                                       "archiver's log has the reason." },
    [PROBLEM(DAMAGED)] = { CMD_PROBLEM, "The archive is damaged. `parley archive check` names the objects." },
    [PROBLEM(STANDBY)] = { CMD_WARNING, "The archiver stands by, because another one holds the archive. If that one "
                                        "has crashed, this ends within 3 minutes. Otherwise stop it." },
    [PROBLEM(
        FOREIGN)] = { CMD_PROBLEM,
                      "Nothing is archived, because the archive has the history of another cluster, or of this "
                      "one before or after a recovery. If this cluster was restored or salvaged, or should take the "
                      "archive back from a stopped copy, run `parley archive adopt`. If it has started empty by "
                      "mistake, restore it from the archive. Otherwise configure another archive." },
    [PROBLEM(EMPTY)] = { CMD_PROBLEM,
                         "Nothing is archived, because the archive's directory or bucket is empty, although this "
                         "cluster has had an archive. Mount its volume, or correct the location. To start a new "
                         "archive there, run `parley archive adopt`." },
};
#define PROBLEMS (sizeof problems / sizeof *problems)

typedef struct archive_state { /* the worst of all shards; times are in seconds */
    uint32_t leaders;          /* those that have the metrics */
    bool complete;             /* every shard has such a leader */
    bool expected, stopped;
    bool has[PROBLEMS];
    uint64_t unknown_problem; /* from a later release */
    uint64_t archived, lag;   /* `archived` is 0 if a shard has no known time */
    bool behind;
    uint64_t gap; /* the end of the latest gap, if that is recent */
} archive_state;

static void add_leader(const cmd_diagnosis *d, const cmd_view *view, mesh_peer leader, archive_state *a)
{
    const char *metrics = d->in->metrics[leader];
    const uint64_t now = (uint64_t)cmd_diagnosis_number(d->in->facts[leader].text, "clock_ms") / 1000;
    const uint64_t archived = cmd_metrics_sum(metrics, METRIC("timestamp_seconds"), NULL);
    const uint64_t lag = cmd_metrics_sum(metrics, METRIC("lag_seconds"), NULL);
    const uint64_t gap = cmd_metrics_sum(metrics, METRIC("gap_timestamp_seconds"), NULL);
    const uint64_t problem = cmd_metrics_sum(metrics, METRIC("problem"), NULL);
    const bool is_first_base = problem == PROBLEM(NO_BASE) && archived == 0;
    a->leaders++;
    a->expected |= cmd_metrics_sum(metrics, METRIC("expected"), NULL) != 0;
    a->archived = mesh_min(a->archived, archived);
    a->lag = mesh_max(a->lag, lag);
    a->behind |=
        lag > (is_first_base ? FIRST_BASE_S : LAG_S + (uint64_t)mesh_conf_int(d->in->conf, "backup.interval_s"));
    if (gap + GAP_S > now) {
        a->gap = mesh_max(a->gap, gap);
    }
    a->stopped |=
        cmd_metrics_sum(metrics, METRIC("running"), NULL) == 0 && cmd_view_node(view, leader)->uptime_s >= START_S;
    if (problem < PROBLEMS) {
        a->has[problem] = true;
    } else {
        a->unknown_problem = problem;
    }
}

static archive_state read_state(const cmd_diagnosis *d)
{
    archive_state a = { .expected = mesh_conf_has_archive(d->in->conf), .archived = UINT64_MAX };
    cmd_view *view = cmd_view_new(d->in->conf, d->in->metrics);
    for (uint32_t shard = 0; shard < cmd_view_shards(view); shard++) {
        const mesh_peer leader = cmd_view_shard(view, shard)->leader;
        const char *metrics = leader != MESH_NO_PEER ? d->in->metrics[leader] : NULL;
        cmd_sample sample;
        if (cmd_metrics_next(&metrics, METRIC("expected"), &sample)) {
            add_leader(d, view, leader, &a);
        }
    }
    a.complete = a.leaders > 0 && a.leaders == cmd_view_shards(view);
    cmd_view_destroy(&view);
    return a;
}

bool cmd_check_archive_is_current(const cmd_diagnosis *d)
{
    const archive_state a = read_state(d);
    return a.complete && a.archived != 0 && !a.behind;
}

bool cmd_check_archive_is_expected(const cmd_diagnosis *d)
{
    return read_state(d).expected;
}

/* Reports the causes of a lag, and returns true if there is one. */
static bool report_causes(cmd_diagnosis *d, const archive_state *a)
{
    bool found = a->stopped || a->unknown_problem != 0;
    if (a->stopped) {
        cmd_diagnosis_add(d, CMD_PROBLEM,
                          "No archiver is running, or it cannot reach a shard's leader. Start `parley archive`, or "
                          "read its log. `parley serve` runs it by itself, and shares its log.");
    }
    for (size_t i = 0; i < PROBLEMS; i++) {
        if (a->has[i] && problems[i].text != NULL) {
            cmd_diagnosis_add(d, problems[i].severity, "%s", problems[i].text);
            found = true;
        }
    }
    if (a->unknown_problem != 0) {
        cmd_diagnosis_add(d, CMD_PROBLEM, "The archiver reports problem %" PRIu64 ". Its log has the reason.",
                          a->unknown_problem);
    }
    return found;
}

static void report_progress(cmd_diagnosis *d, const archive_state *a, bool has_cause)
{
    char date[CMD_DATE_SIZE];
    const cmd_severity severity = a->behind || (has_cause && a->archived == 0) ? CMD_WARNING : CMD_OK;
    const char *advice = "";
    if (a->behind && !has_cause) {
        advice = a->has[PROBLEM(NO_BASE)] ? ". A base is still being written; check the archiver's log."
                                          : ". The archiver is behind; check its log and the speed of the archive.";
    }
    if (a->archived != 0) {
        cmd_diagnosis_add(d, severity, "%s are archived up to %s, a lag of %" PRIu64 " s%s",
                          a->complete ? "all shards" : "the shards that report it",
                          cmd_diagnosis_date(a->archived, date), a->lag, advice);
    } else if (a->has[PROBLEM(NO_BASE)]) {
        cmd_diagnosis_add(d, severity, "the archive cannot be restored until its first base is complete%s", advice);
    } else if (!has_cause) {
        cmd_diagnosis_add(d, severity, "waiting for the archiver to report its progress%s", advice);
    }
}

void cmd_check_restore(cmd_diagnosis *d)
{
    if (d->in->undone_tenant != NULL) {
        cmd_diagnosis_add(d, CMD_PROBLEM,
                          "The tenant %s is suspended since a restore to an earlier time. Send the intended lines of "
                          "undone.jsonl, and reset the passwords of its manual lines. Then run `parley tenant resume` "
                          "for each tenant in " CMD_UNDONE_TENANTS_FILE ". Both files are in the data directory.",
                          d->in->undone_tenant);
    }
}

void cmd_check_archive(cmd_diagnosis *d)
{
    char date[CMD_DATE_SIZE];
    const archive_state a = read_state(d);
    if (a.leaders == 0 || mesh_conf_int(d->in->conf, "cluster.trial") != 0) {
        return;
    }
    if (!a.expected) {
        cmd_diagnosis_add(d, CMD_OK, "continuous archiving is off; `parley archive init` sets it up");
        return;
    }
    report_progress(d, &a, report_causes(d, &a));
    if (a.gap != 0) {
        cmd_diagnosis_add(d, CMD_WARNING,
                          "The archive has a gap that ended at %s, and cannot restore the times within it. `parley "
                          "archive list` shows the times that remain, and the archiver's log has the cause.",
                          cmd_diagnosis_date(a.gap, date));
    }
}
