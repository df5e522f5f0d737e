/* Serves the log to the archiver, and exports what it reports. */
#include "store/core/archiving.h"

#include <inttypes.h>

#include "mesh/base/num.h"
#include "store/apply/archive_mark.h"
#include "store/apply/reconcile/reconciliation.h"
#include "store/core/core_state.h"
#include "store/core/row_check.h"

#define HIDDEN_MS 3000
#define MARK_RETRY_MS 5000

static bool is_running(const store_core *core)
{
    return core->archiving.reported && core->now.mono - core->archiving.reported_at < STORE_ARCHIVING_SILENCE_MS;
}

static void take_report(store_core *core, const Mesh__ArchiveReport *report)
{
    store_archiving_state *a = &core->archiving;
    /* An archiver without a position stands by, or cannot read the archive. It must not hide one that works. */
    if (report->hold == 0 && a->hold != 0 && core->now.mono - a->held_at < HIDDEN_MS) {
        return;
    }
    if (!a->reported && !mesh_conf_has_archive(core->conf)) {
        a->since_wall = core->now.wall; /* the archive was set up after this store started */
    }
    /* It will need the same entries as the previous one, unless the archive turns out to be foreign. */
    const bool keeps_hold =
        report->hold == 0 && report->problem != MESH__ARCHIVE_PROBLEM__ARCHIVE_FOREIGN && is_running(core);
    if (!keeps_hold) {
        a->hold = report->hold;
        a->gap_ms = report->gap_ms;
    }
    if (report->hold != 0) {
        a->held_at = core->now.mono;
    }
    if (report->archived_ms != 0) {
        a->archived_ms = report->archived_ms;
    }
    a->reported = true;
    a->reported_at = core->now.mono;
    a->problem = report->problem;
    a->is_superseded = report->is_superseded;
    a->review_ms = (mesh_ms)mesh_min(report->review_ms, INT64_MAX);
}

/* Only an archiver that has stored something, or has found it in the archive, holds the log. */
static void update_mark(store_core *core)
{
    store_archiving_state *a = &core->archiving;
    if (a->has_mark) {
        return;
    }
    a->has_mark = store_archive_mark_exists(core->kv);
    if (a->has_mark) {
        a->fingerprint = store_archive_mark_fingerprint(core->kv, core->arena);
    } else if (a->hold != 0 && core->now.mono >= a->mark_at && !store_core_is_halted(core)) {
        Mesh__ArchiveMark mark = MESH__ARCHIVE_MARK__INIT;
        MESH_MSG(msg, ARCHIVE_MARK, archive_mark, &mark);
        store_leader_log(core, &msg);
        a->mark_at = core->now.mono + MARK_RETRY_MS;
    }
}

void store_archiving_serve(store_core *core, mesh_peer from, const Mesh__Msg *msg)
{
    Mesh__TailEntries body = MESH__TAIL_ENTRIES__INIT;
    Mesh__TailSource source = MESH__TAIL_SOURCE__INIT;
    Mesh__Generation generation = MESH__GENERATION__INIT;
    Mesh__FindingCounts findings;
    if (msg->tail_ask->archive != NULL) {
        take_report(core, msg->tail_ask->archive);
    }
    body.after = msg->tail_ask->after;
    body.findings = store_rank_to_message(store_row_check_rank(core), &findings);
    if (core->leads && core->ready && core->fsm->era != 0 && !store_generation_in_doubt(core)) {
        generation.number = core->generation.own.number;
        generation.id = core->generation.own.id;
        source.generation = &generation;
        source.era = core->fsm->era;
        source.applied = core->fsm->applied;
        source.now_ms = (uint64_t)core->now.wall;
        update_mark(core);
        source.was_archived = core->archiving.has_mark;
        source.fingerprint = core->archiving.fingerprint;
        source.is_paused = store_reconciliation_is_paused(core->fsm);
        store_cold_describe(core->cold, &source);
        body.source = &source;
    }
    if (body.source != NULL && body.after != 0) {
        store_tail_read(core->cons, core->arena, &body);
    }
    MESH_MSG(response, TAIL_ENTRIES, tail_entries, &body);
    response.corr = msg->corr;
    mesh_out_put(core->out, from, &response);
}

uint64_t store_archiving_hold(const store_core *core)
{
    return is_running(core) && core->archiving.hold != 0 ? core->archiving.hold : STORE_LOG_RETENTION_NONE;
}

static void print_gauge(const store_core *core, mesh_buf *out, const char *name, const char *help, uint64_t value)
{
    mesh_buf_printf(out,
                    "# HELP %s %s\n# TYPE %s gauge\n"
                    "%s{node=\"%s\",shard=\"%" PRIu32 "\"} %" PRIu64 "\n",
                    name, help, name, name, core->name, core->fsm->shard, value);
}

void store_archiving_print(const store_core *core, mesh_buf *out)
{
    const store_archiving_state *a = &core->archiving;
    const bool expected = a->reported || mesh_conf_has_archive(core->conf);
    const uint64_t now = (uint64_t)core->now.wall;
    const uint64_t since = a->archived_ms != 0 ? a->archived_ms : (uint64_t)a->since_wall;
    print_gauge(core, out, "parley_store_archive_expected",
                "1 if the config has an archive, or an archiver has reported since the store started.", expected);
    print_gauge(core, out, "parley_store_archive_running", "1 if an archiver has reported in the last 30 seconds.",
                is_running(core));
    print_gauge(core, out, "parley_store_archive_timestamp_seconds",
                "Unix time up to which the archive can restore the shard; 0 if unknown.", a->archived_ms / 1000);
    print_gauge(core, out, "parley_store_archive_lag_seconds",
                "Age of the time up to which the archive can restore the shard. While it is unknown, the time for "
                "which this store has expected an archive; 0 if it "
                "expects none.",
                expected ? (now - mesh_min(since, now)) / 1000 : 0);
    print_gauge(core, out, "parley_store_archive_gap_timestamp_seconds",
                "Unix time at which the latest gap in the shard's archive ended; 0 if there is none.",
                a->gap_ms / 1000);
    print_gauge(core, out, "parley_store_archive_problem",
                "What the archiver last reported: 0 nothing, 1 no complete base, 2 the archive or its key is unusable, "
                "3 a file is not readable, 4 the archive is damaged, 5 another archiver holds it, "
                "6 it has another history, 7 its location is empty.",
                (uint64_t)a->problem);
    print_gauge(core, out, "parley_store_archive_superseded",
                "1 while the archiver reports that a restored copy of this cluster has adopted the archive.",
                a->is_superseded && is_running(core));
}
