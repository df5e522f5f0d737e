/* Chooses a base and a cut for each shard, has the shards rebuilt, and repeats that with an earlier choice if a base is
 * damaged or slots were moving at the cut. */
#include "command/archive/extract.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <unistd.h>

#include "command/archive/extract_files.h"
#include "command/archive/extract_shard.h"
#include "command/archive/point_in_time.h"
#include "command/archive/undone.h"
#include "command/backup/backup_files.h"
#include "command/backup/contents.h"
#include "command/backup/workers.h"
#include "command/node/args.h"
#include "mesh/alloc.h"
#include "mesh/num.h"
#include "mesh/permission.h"

#define PROGRESS_MS 2000
#define CHANGES_MAX (64u * 1024 * 1024)

typedef struct job {
    cmd_extract *e;
    cmd_catalog catalog;
    uint64_t cut_ms; /* 0 replays everything */
    mesh_conf *conf; /* the archived config */
    size_t n_shards;
    cmd_extract_shard *shards;
    cmd_extract_result *results;       /* shared with the workers */
    bool is_elsewhere[MESH_NODES_MAX]; /* another backup has the shard */
    mesh_ms printed_at;
} job;

typedef enum outcome { DONE, REPEAT, FAILED } outcome;

static bool has_base_by(const job *j, uint32_t shard, uint64_t time_ms)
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

static outcome offer(const job *j, const char *problem, uint64_t good_ms)
{
    char time[CMD_POINT_IN_TIME_SIZE];
    cmd_point_in_time_format(time, (mesh_ms)good_ms);
    for (uint32_t i = 0; i < j->n_shards; i++) {
        if (!j->is_elsewhere[i] && !has_base_by(j, i, good_ms)) {
            cmd_args_fail("restore failed: %s. The last good time is %s, but shard %" PRIu32
                          " has no base from before that; see `parley archive list`",
                          problem, time, i);
            return FAILED;
        }
    }
    cmd_args_fail("restore failed: %s. The last good time is %s; to restore it, repeat the command with --at %s",
                  problem, time, time);
    return FAILED;
}

static outcome storage_failed(const job *j)
{
    cmd_args_fail("restore failed: %s", cmd_storage_why(j->catalog.storage));
    return FAILED;
}

/* ---- planning ---- */

static void skip_base(cmd_catalog_run *run, const char *why)
{
    fprintf(stderr, "parley: warning: %s; looking for an earlier base\n", why);
    run->is_skipped = true;
}

/* Finds the newest intact base from before the cut, and the log after it. */
static outcome plan_shard(job *j, uint32_t number)
{
    char time[CMD_POINT_IN_TIME_SIZE];
    cmd_extract_shard *shard = &j->shards[number];
    size_t n;
    cmd_catalog_run *runs = cmd_catalog_runs_of(&j->catalog, number, &n);
    uint64_t earliest_ms = 0;
    for (size_t i = n; i > 0; i--) {
        cmd_catalog_run *run = &runs[i - 1];
        const mesh_err err = run->has_base && !run->is_skipped ? cmd_catalog_read_base(&j->catalog, run) : MESH_AGAIN;
        if (err == MESH_OK && (j->cut_ms == 0 || run->base->time_ms <= j->cut_ms)) {
            shard->base = run;
            free(shard->path.steps);
            return cmd_catalog_follow(&j->catalog, run, &shard->path) == MESH_OK ? DONE : storage_failed(j);
        }
        if (err == MESH_IO) {
            return storage_failed(j);
        }
        cmd_storage_is_damage(err) ? skip_base(run, cmd_storage_why(j->catalog.storage)) : (void)0;
        earliest_ms = err == MESH_OK ? run->base->time_ms : earliest_ms;
    }
    if (earliest_ms != 0) {
        cmd_args_fail("restore failed: the earliest time that the archive has of shard %" PRIu32 " is %s", number,
                      cmd_point_in_time_format(time, (mesh_ms)earliest_ms));
    } else {
        cmd_args_fail(
            "restore failed: the archive has no complete base of shard %" PRIu32 "; see `parley archive list`", number);
    }
    return FAILED;
}

static uint64_t reach_of(const cmd_extract_shard *shard)
{
    return cmd_catalog_reach(shard->base, &shard->path, shard->path.n_steps);
}

/* Sets the time that the plan reaches. Fails if that is less than the operator has asked for, or than the archive
 * should have. */
static outcome check_reach(job *j)
{
    char problem[CMD_CATALOG_WHY + 64] = "";
    uint64_t reach_ms = UINT64_MAX;
    j->e->has_later_gap = false;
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
            snprintf(problem, sizeof problem, "the archive of shard %zu %s", i,
                     !s->path.is_superseded ? "ends before that time (an idle one advances only every 5 minutes)"
                     : j->cut_ms != 0       ? "has a gap there (see `parley archive list`)"
                                            : "has no complete base after its last gap");
        }
        reach_ms = mesh_min(reach_ms, reach_of(s));
        j->e->has_later_gap = j->e->has_later_gap || s->path.is_superseded;
    }
    j->e->reached_ms = j->cut_ms != 0 ? j->cut_ms : reach_ms;
    return problem[0] != '\0' ? offer(j, problem, reach_ms) : DONE;
}

static void forget_plan(job *j)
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

static outcome plan(job *j)
{
    forget_plan(j);
    j->conf = cmd_extract_files_config(j->e, &j->catalog, j->cut_ms != 0 ? j->cut_ms : UINT64_MAX);
    if (j->conf == NULL) {
        return FAILED;
    }
    j->n_shards = mesh_conf_shards(j->conf);
    j->shards = mesh_alloc(j->n_shards * sizeof *j->shards + 1);
    j->results = cmd_workers_share(j->n_shards * sizeof *j->results);
    outcome planned = DONE;
    size_t needed = 0;
    for (uint32_t i = 0; i < j->n_shards && planned == DONE; i++) {
        j->shards[i].result = &j->results[i];
        j->results[i].err = MESH_AGAIN;
        planned = j->is_elsewhere[i] ? DONE : plan_shard(j, i);
        needed += !j->is_elsewhere[i];
    }
    if (planned == DONE && needed == 0) {
        cmd_args_fail("restore failed: the backups have every shard; leave out either them or --archive");
        return FAILED;
    }
    return planned == DONE ? check_reach(j) : planned;
}

/* ---- rebuilding ---- */

static int rebuild_shard(void *arg, size_t number)
{
    const job *j = arg;
    const cmd_extract_shard *shard = &j->shards[number];
    if (shard->base == NULL) {
        return 0;
    }
    cmd_storage *storage = cmd_storage_new(j->e->conf, NULL);
    if (cmd_storage_read_key(storage) == MESH_OK) {
        cmd_extract_shard_run(shard, storage, j->conf, j->e->dir, j->cut_ms);
    } else {
        snprintf(shard->result->why, sizeof shard->result->why, "%.1000s", cmd_storage_why(storage));
    }
    cmd_storage_destroy(&storage);
    const mesh_err err = shard->result->err;
    if (err != MESH_OK && !cmd_storage_is_damage(err)) {
        cmd_args_fail("restore failed: shard %zu: %s", number, shard->result->why);
    }
    return err != MESH_OK && !cmd_storage_is_damage(err);
}

static void print_progress(void *arg)
{
    job *j = arg;
    uint64_t done = 0, total = 0;
    for (size_t i = 0; i < j->n_shards; i++) {
        total += j->shards[i].base != NULL ? j->shards[i].base->base->parts + j->shards[i].path.n_steps : 0;
        done += j->results[i].objects_read;
    }
    if (mesh_clock_now().mono - j->printed_at >= PROGRESS_MS) {
        j->printed_at = mesh_clock_now().mono;
        fprintf(stderr, "shards: %" PRIu64 " of %" PRIu64 " objects applied\n", done, total);
    }
}

static outcome rebuild(job *j)
{
    char time[CMD_POINT_IN_TIME_SIZE];
    for (size_t i = 0; i < j->n_shards; i++) {
        const cmd_extract_shard *s = &j->shards[i];
        if (s->base != NULL) {
            printf("shard %zu: the base of %s, and %zu log objects\n", i,
                   cmd_point_in_time_format(time, (mesh_ms)s->base->base->time_ms), s->path.n_steps);
        }
    }
    j->printed_at = mesh_clock_now().mono;
    if (cmd_workers_run(
            &(cmd_workers){ "restore failed", j->n_shards, j->e->jobs, rebuild_shard, print_progress, j }) != 0) {
        return FAILED;
    }
    const cmd_extract_result *worst = NULL;
    bool repeats = false;
    for (size_t i = 0; i < j->n_shards; i++) {
        const cmd_extract_result *r = &j->results[i];
        if (r->is_base_damaged) {
            skip_base(j->shards[i].base, r->why);
            repeats = true;
        } else if (cmd_storage_is_damage(r->err) && (worst == NULL || r->good_ms < worst->good_ms)) {
            worst = r;
        }
    }
    return repeats ? REPEAT : worst != NULL ? offer(j, worst->why, mesh_min(worst->good_ms, j->e->reached_ms)) : DONE;
}

/* ---- slot moves ---- */

/* Steps back through the shards' changes until all have the same slot map. Returns the last time at which they did,
 * UINT64_MAX if they do at the end, or 0 if they never did after their bases. */
static uint64_t last_settled(const mesh_buf *changes, size_t *n, size_t n_shards)
{
    for (uint64_t time_ms = UINT64_MAX;;) {
        store_replay_change first = { 0 }, latest = { 0 };
        size_t latest_shard = 0, seen = 0;
        bool agree = true;
        for (size_t i = 0; i < n_shards; i++) {
            store_replay_change change;
            if (n[i] == 0) {
                continue;
            }
            memcpy(&change, changes[i].data + (n[i] - 1) * sizeof change, sizeof change);
            first = seen++ == 0 ? change : first;
            agree = agree && change.map != 0 && change.map == first.map;
            latest_shard = change.time_ms > latest.time_ms ? i : latest_shard;
            latest = change.time_ms > latest.time_ms ? change : latest;
        }
        if (agree && latest.time_ms <= time_ms) {
            return time_ms;
        }
        if (latest.time_ms == 0) {
            return 0;
        }
        time_ms = mesh_min(time_ms, latest.time_ms - 1);
        n[latest_shard]--;
    }
}

static outcome avoid_slot_moves(job *j)
{
    char path[STORE_BACKUP_PATH], time[CMD_POINT_IN_TIME_SIZE];
    mesh_buf *changes = mesh_alloc(j->n_shards * sizeof *changes);
    size_t *n = mesh_alloc(j->n_shards * sizeof *n);
    uint64_t base_ms = 0;
    for (size_t i = 0; i < j->n_shards; i++) {
        cmd_extract_shard_file(path, j->e->dir, CMD_EXTRACT_CHANGES, i);
        if (j->shards[i].base != NULL && mesh_file_read(path, CHANGES_MAX, &changes[i]) == MESH_OK) {
            n[i] = changes[i].size / sizeof(store_replay_change);
            base_ms = mesh_max(base_ms, j->shards[i].base->base->time_ms);
        }
    }
    const uint64_t settled_ms = last_settled(changes, n, j->n_shards);
    for (size_t i = 0; i < j->n_shards; i++) {
        mesh_buf_fini(&changes[i]);
    }
    free(changes);
    free(n);
    if (settled_ms == UINT64_MAX) {
        return DONE;
    }
    /* What happened before the latest base shows only in the log of an earlier one. */
    j->cut_ms = mesh_min(mesh_max(settled_ms, base_ms - 1), j->e->reached_ms - 1);
    printf("slots were moving between shards at that time; going back to %s\n",
           cmd_point_in_time_format(time, (mesh_ms)j->cut_ms));
    return REPEAT;
}

/* ---- the backup ---- */

static bool save_manifest(const job *j)
{
    char path[MESH_FILE_PATH], hex[STORE_BACKUP_HEX], why[MESH_FILE_PATH] = "";
    store_backup *backup = store_backup_new(j->conf);
    for (size_t i = 0; i < j->n_shards; i++) {
        backup->shards[i] = j->results[i].summary;
    }
    bool ok = cmd_contents_digest(cmd_contents_path(path, "%s/" CMD_CONTENTS_LIST, j->e->dir), hex);
    backup->contents = mesh_strdup(ok ? hex : "");
    ok = ok && store_backup_save(backup, j->e->dir, why, sizeof why) == MESH_OK;
    if (!ok) {
        cmd_args_fail("restore failed: %s", why[0] != '\0' ? why : strerror(errno));
    }
    store_backup_destroy(&backup);
    return ok;
}

static bool find_other_shards(job *j)
{
    char why[MESH_FILE_PATH] = "";
    for (size_t i = 0; i < j->e->n_backups; i++) {
        store_backup *backup = NULL;
        if (store_backup_load(j->e->backups[i], &backup, why, sizeof why) != MESH_OK) {
            cmd_args_fail("restore failed: %s", why);
            return false;
        }
        for (size_t shard = 0; shard < mesh_min(backup->n_shards, MESH_NODES_MAX); shard++) {
            j->is_elsewhere[shard] |= backup->shards[shard].present;
        }
        store_backup_destroy(&backup);
    }
    return true;
}

static outcome begin(job *j, cmd_storage *storage)
{
    j->catalog.storage = storage;
    if (cmd_storage_read_key(storage) != MESH_OK || cmd_catalog_open(&j->catalog, storage) != MESH_OK) {
        return storage_failed(j);
    }
    if (j->catalog.n_runs == 0) {
        cmd_args_fail("restore failed: %s contains no archive", cmd_storage_location(storage));
        return FAILED;
    }
    if (j->catalog.owner_damage != NULL) {
        fprintf(stderr, "parley: warning: %s, so the loss of the newest objects would go unnoticed\n",
                j->catalog.owner_damage);
    }
    if (!find_other_shards(j) || !cmd_backup_files_remove(j->e->dir)) {
        return FAILED;
    }
    if (mesh_file_make_dirs(j->e->dir) != MESH_OK) {
        cmd_args_fail("restore failed: %s: %s", j->e->dir, mesh_permission_strerror(j->e->dir));
        return FAILED;
    }
    return REPEAT;
}

bool cmd_extract_run(cmd_extract *e)
{
    job j = { .e = e, .cut_ms = e->at_ms };
    cmd_storage *storage = cmd_storage_new(e->conf, NULL);
    outcome state = begin(&j, storage);
    while (state == REPEAT) { /* each round has an earlier cut, or one base less */
        state = plan(&j);
        state = state == DONE ? rebuild(&j) : state;
        state = state == DONE ? avoid_slot_moves(&j) : state;
    }
    const bool ok = state == DONE && cmd_extract_files_mirrors(e, &j.catalog) &&
                    cmd_extract_files_undone(e, j.n_shards) && save_manifest(&j);
    forget_plan(&j);
    cmd_catalog_close(&j.catalog);
    cmd_storage_destroy(&storage);
    return ok;
}

/* ---- options and the result ---- */

bool cmd_extract_parse(cmd_extract *e, const cmd_location *location, const char *at, const char *jobs)
{
    char why[512];
    mesh_ms at_ms = 0;
    int64_t n_jobs;
    if (location->archive == NULL) {
        const bool is_unused = !cmd_location_is_given(location) && at == NULL && jobs == NULL;
        return is_unused || cmd_args_fail("--at, --jobs, --key and the options --s3-* need --archive") == 0;
    }
    if (at != NULL && !cmd_point_in_time_parse(at, mesh_clock_now().wall, &at_ms, why, sizeof why)) {
        cmd_args_fail("--at: %s", why);
        return false;
    }
    if (!cmd_args_int("jobs", jobs, mesh_later(sysconf(_SC_NPROCESSORS_ONLN), 1), 1, MESH_SLOTS, &n_jobs)) {
        return false;
    }
    *e = (cmd_extract){ .conf = mesh_conf_new(),
                        .at_ms = at != NULL ? (uint64_t)mesh_later(at_ms, 1) : 0,
                        .jobs = (size_t)n_jobs };
    if (!cmd_location_apply(location, e->conf, NULL)) {
        mesh_conf_destroy(&e->conf);
    }
    return e->conf != NULL;
}

bool cmd_extract_report(const cmd_extract *e)
{
    char from[MESH_FILE_PATH], to[MESH_FILE_PATH], time[CMD_POINT_IN_TIME_SIZE];
    const bool lists = e->at_ms != 0 || e->n_undone > 0;
    /* The record of the lines that were sent to an earlier restore would keep them from being sent to this one. */
    (void)unlink(cmd_contents_path(to, "%s/undone.sent", e->data));
    (void)unlink(cmd_contents_path(to, "%s/" CMD_UNDONE_FILE, e->data));
    if (lists && mesh_file_rename(cmd_contents_path(from, "%s/" CMD_UNDONE_FILE, e->dir), to) != MESH_OK) {
        cmd_args_fail("%s: %s", to, mesh_permission_strerror(to));
        return false;
    }
    printf("restored to %s\n", cmd_point_in_time_format(time, (mesh_ms)e->reached_ms));
    if (lists) {
        printf(
            "undone: %zu later erasures, deletions, bans and revocations, listed in %s; see docs/operations/undo.md\n",
            e->n_undone, to);
    }
    if (lists && e->has_later_gap) {
        fprintf(stderr, "parley: warning: the archive has a later gap or was adopted, so " CMD_UNDONE_FILE
                        " lacks the removals from there on\n");
    }
    return true;
}

void cmd_extract_finish(cmd_extract *e)
{
    (void)cmd_backup_files_remove(e->dir);
    mesh_conf_destroy(&e->conf);
}
