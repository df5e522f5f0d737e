/* Runs the rounds of an extraction, and completes the backup. */
#include "command/archive/extract.h"

#include <errno.h>
#include <inttypes.h>
#include <sodium.h>
#include <stdlib.h>
#include <unistd.h>

#include "command/archive/adopt.h"
#include "command/archive/extract_job.h"
#include "command/archive/undone.h"
#include "command/backup/contents.h"
#include "command/backup/workers.h"
#include "command/node/args.h"
#include "command/node/point_in_time.h"
#include "mesh/base/alloc.h"
#include "mesh/base/num.h"
#include "mesh/os/permission.h"
#include "store/recovery/budget.h"

#define PROGRESS_MS 2000

typedef enum outcome { DONE, REPEAT, FAILED } outcome;

/* ---- rebuilding ---- */

static int rebuild_shard(void *arg, size_t number)
{
    const cmd_extract_job *j = arg;
    const cmd_extract_shard *shard = &j->shards[number];
    if (shard->base == NULL) {
        return 0;
    }
    cmd_storage *storage = cmd_storage_new(j->e->conf, NULL);
    cmd_storage_be_patient(storage);
    if (cmd_storage_read_key(storage) == MESH_OK) {
        cmd_extract_shard_run(shard, storage, j->conf, j->e->dir, j->cut_ms,
                              store_budget_share(mesh_min(j->e->jobs, j->n_shards)));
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
    cmd_extract_job *j = arg;
    uint64_t done = 0, total = 0;
    for (size_t i = 0; i < j->n_shards; i++) {
        total += j->shards[i].base != NULL ? j->shards[i].base->base->parts + j->shards[i].path.n_steps : 0;
        done += j->results[i].objects_done;
    }
    if (mesh_clock_now().mono - j->printed_at >= PROGRESS_MS) {
        j->printed_at = mesh_clock_now().mono;
        fprintf(stderr, "shards: %" PRIu64 " of %" PRIu64 " objects applied\n", done, total);
    }
}

static outcome rebuild(cmd_extract_job *j)
{
    char time[CMD_POINT_IN_TIME_SIZE];
    for (size_t i = 0; i < j->n_shards; i++) {
        const cmd_extract_shard *s = &j->shards[i];
        if (s->base != NULL) {
            printf("shard %zu: the base of %s, and %zu log objects\n", i,
                   cmd_point_in_time_format(time, (mesh_ms)s->base->base->time_ms), s->path.n_steps);
        }
    }
    j->e->has_begun = true;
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
            cmd_extract_plan_skip_base(j->shards[i].base, r->why);
            repeats = true;
        } else if (cmd_storage_is_damage(r->err) && (worst == NULL || r->good_ms < worst->good_ms)) {
            worst = r;
        }
    }
    if (repeats) {
        return REPEAT;
    }
    if (worst != NULL) {
        (void)cmd_extract_plan_offer(j, worst->why, mesh_min(worst->good_ms, j->e->report.reached_ms));
        return FAILED;
    }
    if (!cmd_extract_slots_are_settled(j)) {
        return REPEAT;
    }
    return DONE;
}

/* ---- the backup ---- */

static void print_digests(const cmd_extract_job *j)
{
    char hex[STORE_BACKUP_HEX];
    for (size_t i = 0; i < j->n_shards; i++) {
        const store_backup_shard *s = &j->results[i].summary;
        if (s->present) {
            printf("shard %zu rebuilt: index %" PRIu64 ", %" PRIu64 " rows, digest %s\n", i, s->index, s->rows,
                   sodium_bin2hex(hex, sizeof hex, s->digest, sizeof s->digest));
        }
    }
}

static bool save_manifest(const cmd_extract_job *j)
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

static bool find_other_shards(cmd_extract_job *j)
{
    char why[MESH_FILE_PATH] = "";
    for (size_t i = 0; i < j->e->n_backups; i++) {
        store_backup *backup = NULL;
        if (store_backup_load(j->e->backups[i], &backup, why, sizeof why) != MESH_OK) {
            cmd_args_fail("restore failed: %s", why);
            return false;
        }
        for (size_t shard = 0; shard < mesh_min(backup->n_shards, MESH_NODES_MAX); shard++) {
            const store_backup_shard *s = &backup->shards[shard];
            j->is_elsewhere[shard] |= s->present;
            j->is_complete[shard] |= s->present && s->era == j->ends[shard].era && s->index >= j->ends[shard].index;
        }
        store_backup_destroy(&backup);
    }
    return true;
}

/* This precedes the plan, so that the restore has at least what the fingerprints describe. */
static bool find_ends(cmd_extract_job *j)
{
    if (!j->e->may_adopt || j->e->at_ms != 0 || j->catalog.owner_damage != NULL) {
        return true;
    }
    for (uint32_t shard = 0; shard < cmd_catalog_shards(&j->catalog); shard++) {
        if (cmd_catalog_find_end(&j->catalog, shard, &j->ends[shard]) != MESH_OK) {
            cmd_args_fail("restore failed: %s", cmd_storage_why(j->catalog.storage));
            return false;
        }
        j->e->fingerprints[shard] = cmd_adopt_fingerprint(j->catalog.owner, &j->ends[shard]);
    }
    return true;
}

/* An adoption lets the archive's later history expire, so there must be none. A slot move can cause an earlier cut. */
static bool has_reached_ends(const cmd_extract_job *j)
{
    bool has_all = j->cut_ms == 0;
    for (size_t i = 0; i < j->n_shards; i++) {
        has_all &= j->ends[i].index != 0 && (!j->is_elsewhere[i] || j->is_complete[i]);
    }
    return has_all;
}

static bool begin(cmd_extract_job *j, cmd_storage *storage)
{
    if (cmd_storage_read_key(storage) != MESH_OK || cmd_catalog_open(&j->catalog, storage) != MESH_OK) {
        cmd_args_fail("restore failed: %s", cmd_storage_why(storage));
        return false;
    }
    if (j->catalog.n_runs == 0) {
        cmd_args_fail("restore failed: %s contains no archive", cmd_storage_location(storage));
        return false;
    }
    if (j->catalog.owner_damage != NULL) {
        fprintf(stderr, "parley: warning: %s, so the loss of the newest objects would go unnoticed\n",
                j->catalog.owner_damage);
    }
    return find_ends(j) && find_other_shards(j) &&
           (mesh_file_make_dirs(j->e->dir) == MESH_OK || cmd_extract_files_fail(j->e->dir));
}

bool cmd_extract_run(cmd_extract *e)
{
    cmd_extract_job j = { .e = e, .cut_ms = e->at_ms };
    cmd_storage *storage = cmd_storage_new(e->conf, NULL);
    cmd_storage_be_patient(storage);
    cmd_rebuild_prepare();
    const bool has_catalog = begin(&j, storage);
    outcome state = has_catalog ? REPEAT : FAILED;
    while (state == REPEAT) { /* each round has an earlier cut, or one base less */
        state = FAILED;
        if (cmd_extract_plan_make(&j)) {
            state = rebuild(&j);
        }
    }
    if (state == DONE) {
        print_digests(&j);
    }
    const bool ok = state == DONE && cmd_extract_files_mirrors(&j) && cmd_extract_files_undone(&j) && save_manifest(&j);
    e->report.has_list = e->at_ms != 0 || e->report.n_undone > 0;
    e->report.adopts = ok && has_reached_ends(&j);
    cmd_extract_plan_forget(&j);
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
    const size_t cpus = (size_t)mesh_later(sysconf(_SC_NPROCESSORS_ONLN), 1);
    if (!cmd_args_int("jobs", jobs, (int64_t)store_budget_workers(cpus, CMD_REBUILD_MIB), 1, MESH_SLOTS, &n_jobs)) {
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

bool cmd_extract_save_undone(const cmd_extract *e)
{
    char from[MESH_FILE_PATH], to[MESH_FILE_PATH];
    /* The record of the lines that were sent to an earlier restore would keep them from being sent to this one. */
    (void)unlink(cmd_contents_path(to, "%s/undone.sent", e->data));
    (void)unlink(cmd_contents_path(to, "%s/" CMD_UNDONE_FILE, e->data));
    cmd_contents_path(from, "%s/" CMD_UNDONE_FILE, e->dir);
    if (e->report.has_list && (mesh_file_sync(from) != MESH_OK || mesh_file_rename(from, to) != MESH_OK)) {
        cmd_args_fail("%s: %s", to, mesh_permission_strerror(to));
        return false;
    }
    return true;
}

bool cmd_extract_is_list_incomplete(const cmd_extract_report *report)
{
    return report->has_later_gap || report->has_later_damage;
}

void cmd_extract_print(const cmd_extract_report *report, const char *data)
{
    char time[CMD_POINT_IN_TIME_SIZE];
    printf("restored to %s\n", cmd_point_in_time_format(time, (mesh_ms)report->reached_ms));
    if (report->has_list) {
        printf("undone: %zu later erasures, deletions, bans and revocations, listed in %s/" CMD_UNDONE_FILE
               "; see docs/operations/undo.md\n",
               report->n_undone, data);
    }
    if (report->has_list && report->has_later_gap) {
        fprintf(stderr, "parley: warning: the archive has a later gap or was adopted, so " CMD_UNDONE_FILE
                        " lacks the removals from there on\n");
    }
}
