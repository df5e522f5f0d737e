/* Chooses a base and a path for each shard, and checks that they reach the cut. */
#include <inttypes.h>
#include <stdlib.h>

#include "command/archive/extract_job.h"
#include "command/backup/workers.h"
#include "command/node/args.h"
#include "command/node/point_in_time.h"
#include "mesh/base/alloc.h"
#include "mesh/base/num.h"

static bool has_base_by(const cmd_extract_job *j, uint32_t shard, uint64_t time_ms)
{
    size_t n;
    const cmd_catalog_run *runs = cmd_catalog_runs_of(&j->catalog, shard, &n);
    for (size_t i = 0; i < n; i++) {
        if (runs[i].has_base && !runs[i].is_skipped &&
            (runs[i].base != NULL ? runs[i].base->time_ms : runs[i].id.id) <= time_ms) {
            return true;
        }
    }
    return false;
}

bool cmd_extract_plan_offer(const cmd_extract_job *j, const char *problem, uint64_t good_ms)
{
    char time[CMD_POINT_IN_TIME_SIZE];
    cmd_point_in_time_format(time, (mesh_ms)good_ms);
    for (uint32_t i = 0; i < j->n_shards; i++) {
        if (!j->is_elsewhere[i] && !has_base_by(j, i, good_ms)) {
            cmd_args_fail("restore failed: %s. The last good time is %s, but shard %" PRIu32
                          " has no base from before that; see `parley archive list`",
                          problem, time, i);
            return false;
        }
    }
    cmd_args_fail("restore failed: %s. The last good time is %s; to restore it, repeat the command with --at %s",
                  problem, time, time);
    return false;
}

static bool storage_failed(const cmd_extract_job *j)
{
    cmd_args_fail("restore failed: %s", cmd_storage_why(j->catalog.storage));
    return false;
}

void cmd_extract_plan_skip_base(cmd_catalog_run *run, const char *why)
{
    fprintf(stderr, "parley: warning: %s; looking for an earlier base\n", why);
    run->is_skipped = true;
}

/* Finds the newest intact base from before the cut, and the log after it. */
static bool plan_shard(cmd_extract_job *j, uint32_t number)
{
    char time[CMD_POINT_IN_TIME_SIZE];
    cmd_extract_shard *shard = &j->shards[number];
    size_t n;
    cmd_catalog_run *runs = cmd_catalog_runs_of(&j->catalog, number, &n);
    uint64_t earliest_ms = 0;
    for (size_t i = n; i > 0; i--) {
        cmd_catalog_run *run = &runs[i - 1];
        if (!run->has_base || run->is_skipped) {
            continue;
        }
        const mesh_err err = cmd_catalog_read_base(&j->catalog, run);
        if (cmd_storage_is_damage(err)) {
            cmd_extract_plan_skip_base(run, cmd_storage_why(j->catalog.storage));
        } else if (err != MESH_OK) {
            return storage_failed(j);
        } else if (j->cut_ms != 0 && run->base->time_ms > j->cut_ms) {
            earliest_ms = run->base->time_ms;
        } else {
            shard->base = run;
            return cmd_catalog_follow(&j->catalog, run, &shard->path) == MESH_OK || storage_failed(j);
        }
    }
    if (earliest_ms != 0) {
        cmd_args_fail("restore failed: the earliest time that the archive has of shard %" PRIu32 " is %s", number,
                      cmd_point_in_time_format(time, (mesh_ms)earliest_ms));
    } else {
        cmd_args_fail(
            "restore failed: the archive has no complete base of shard %" PRIu32 "; see `parley archive list`", number);
    }
    return false;
}

static uint64_t reach_of(const cmd_extract_shard *shard)
{
    return cmd_catalog_reach(shard->base, &shard->path, shard->path.n_steps);
}

/* Returns true if the run after a superseded path belongs to another generation of the shard. */
static bool was_adopted(cmd_extract_job *j, const cmd_catalog_path *path)
{
    cmd_catalog_run *last = path->last, *next = last + 1;
    return cmd_catalog_read_marker(&j->catalog, last) == MESH_OK &&
           cmd_catalog_read_marker(&j->catalog, next) == MESH_OK &&
           (next->marker->generation != last->marker->generation ||
            next->marker->generation_id != last->marker->generation_id);
}

static const char *why_short(cmd_extract_job *j, const cmd_catalog_path *path)
{
    if (!path->is_superseded) {
        return "ends before that time (an idle one advances only every 5 minutes)";
    }
    if (j->cut_ms != 0) {
        return "has a gap there (see `parley archive list`)";
    }
    if (was_adopted(j, path)) {
        return "was adopted by another copy of the cluster, which has not completed its first base; wait for that if "
               "the copy is running, because its changes cannot be restored without it";
    }
    return "has no complete base after its last gap";
}

/* Returns the latest time up to time_ms that the shard's last base before it reaches, or time_ms without such a
 * base. */
static uint64_t reach_by(cmd_extract_job *j, uint32_t shard, uint64_t time_ms)
{
    size_t n;
    cmd_catalog_run *runs = cmd_catalog_runs_of(&j->catalog, shard, &n);
    for (size_t i = n; i > 0; i--) {
        cmd_catalog_run *run = &runs[i - 1];
        if (!run->has_base || run->is_skipped || cmd_catalog_read_base(&j->catalog, run) != MESH_OK ||
            run->base->time_ms > time_ms) {
            continue;
        }
        cmd_catalog_path path;
        if (cmd_catalog_follow(&j->catalog, run, &path) == MESH_OK) {
            time_ms = mesh_min(time_ms, cmd_catalog_reach(run, &path, path.n_steps));
        }
        free(path.steps);
        break;
    }
    return time_ms;
}

/* A shard whose planned base is later than time_ms needs an earlier one, whose log may end before that time. */
static uint64_t find_common_time(cmd_extract_job *j, uint64_t time_ms)
{
    uint64_t tried_ms;
    do {
        tried_ms = time_ms;
        for (uint32_t i = 0; i < j->n_shards; i++) {
            const cmd_catalog_run *base = j->shards[i].base;
            if (base != NULL && base->base->time_ms > time_ms) {
                time_ms = reach_by(j, i, time_ms);
            }
        }
    } while (time_ms != tried_ms);
    return time_ms;
}

/* Sets the time that the plan reaches. Fails if that is less than the operator has asked for, or than the archive
 * should have. */
static bool check_reach(cmd_extract_job *j)
{
    char problem[CMD_CATALOG_WHY + 64] = "";
    cmd_extract_report *report = &j->e->report;
    uint64_t reach_ms = UINT64_MAX;
    report->has_later_gap = false;
    for (size_t i = 0; i < j->n_shards; i++) {
        const cmd_extract_shard *s = &j->shards[i];
        if (s->base == NULL) {
            continue;
        }
        const bool is_damaged = s->path.damage[0] != '\0';
        const bool is_short = j->cut_ms != 0 ? reach_of(s) < j->cut_ms : is_damaged || s->path.is_superseded;
        if (is_short && is_damaged) {
            snprintf(problem, sizeof problem, "%s", s->path.damage);
        } else if (is_short && problem[0] == '\0') {
            snprintf(problem, sizeof problem, "the archive of shard %zu %s", i, why_short(j, &s->path));
        }
        reach_ms = mesh_min(reach_ms, reach_of(s));
        report->has_later_gap |= s->path.is_superseded;
    }
    report->reached_ms = j->cut_ms != 0 ? j->cut_ms : reach_ms;
    return problem[0] == '\0' || cmd_extract_plan_offer(j, problem, find_common_time(j, reach_ms));
}

void cmd_extract_plan_forget(cmd_extract_job *j)
{
    for (size_t i = 0; i < j->n_shards; i++) {
        free(j->shards[i].path.steps);
    }
    if (j->n_shards > 0) {
        cmd_workers_unshare(j->results, j->n_shards * sizeof *j->results);
    }
    free(j->shards);
    mesh_conf_destroy(&j->conf);
    j->shards = NULL;
    j->n_shards = 0;
}

bool cmd_extract_plan_make(cmd_extract_job *j)
{
    cmd_extract_plan_forget(j);
    j->conf = cmd_extract_config_write(j);
    if (j->conf == NULL) {
        return false;
    }
    j->n_shards = mesh_conf_shards(j->conf);
    j->shards = mesh_alloc(j->n_shards * sizeof *j->shards + 1);
    j->results = cmd_workers_share(j->n_shards * sizeof *j->results);
    size_t needed = 0;
    for (uint32_t i = 0; i < j->n_shards; i++) {
        j->shards[i].result = &j->results[i];
        j->results[i].err = MESH_AGAIN;
        if (j->is_elsewhere[i]) {
            continue;
        }
        if (!plan_shard(j, i)) {
            return false;
        }
        needed++;
    }
    if (needed == 0) {
        cmd_args_fail("restore failed: the backups have every shard; leave out either them or --archive");
        return false;
    }
    return check_reach(j);
}
