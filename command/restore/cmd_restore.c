/* `parley restore`: marks the directory, drafts the new config, verifies the backup against it, and then writes the
 * files, the config and the stores (see store/recovery/restore.c). An interrupted restore can repeat all of this. Only
 * the last step, which moves the stores into place, cannot be repeated; the mark records when that begins. */
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "command/archive/extract.h"
#include "command/archive/point_in_time.h"
#include "command/backup/backup_files.h"
#include "command/backup/contents.h"
#include "command/node/account.h"
#include "command/node/args.h"
#include "command/node/audit.h"
#include "command/node/data.h"
#include "command/node/install.h"
#include "command/node/mount_point.h"
#include "command/node/paths.h"
#include "command/node/roles.h"
#include "command/restore/restore_conf.h"
#include "command/restore/restore_report.h"
#include "command/restore/restore_settings.h"
#include "command/restore/restore_shared.h"
#include "mesh/log.h"
#include "store/recovery/restore.h"

#define WHY_SIZE 5000

/* ---- the backup ---- */

static int newer_first(const void *a, const void *b)
{
    return strcmp((*(store_backup *const *)b)->time, (*(store_backup *const *)a)->time);
}

/* For --newest: leaves out the shards of `part` that a newer backup has already supplied. */
static void skip_older_shards(const store_backup *newer, store_backup *part)
{
    for (size_t i = 0; i < part->n_shards; i++) {
        part->shards[i].present &= newer == NULL || i >= newer->n_shards || !newer->shards[i].present;
        if (part->shards[i].present) {
            printf("shard %zu: from %s of %s\n", i, part->shards[i].dir, part->time);
        }
    }
}

static bool check_contents(const cmd_restore_job *r, const store_backup *backup, const char *dir)
{
    if (dir != NULL && dir == r->files.scratch) {
        return cmd_contents_print_missing(dir);
    }
    return cmd_contents_check(backup, dir);
}

/* Loads and combines the manifests of all partial backups. Also verifies the config, secrets and uploaded files, which
 * come from one of the parts. */
static bool load(cmd_restore_job *r, const char *const *dirs, int n)
{
    char why[WHY_SIZE] = "";
    store_backup *parts[MESH_NODES_MAX] = { 0 };
    size_t n_older = 0;
    bool ok = true;
    for (int i = 0; i < n && ok; i++) {
        ok = store_backup_load(dirs[i], &parts[i], why, sizeof why) == MESH_OK;
        for (size_t shard = 0; ok && shard < parts[i]->n_shards; shard++) {
            parts[i]->shards[shard].is_scratch = dirs[i] == r->files.scratch;
        }
    }
    if (ok && r->newest) {
        qsort(parts, (size_t)n, sizeof *parts, newer_first);
    }
    for (int i = 0; i < n; i++) {
        if (ok && r->newest) {
            skip_older_shards(r->backup, parts[i]);
        }
        if (ok && parts[i]->contents != NULL && r->files.dir == NULL) {
            r->files.dir = parts[i]->shards[0].dir;
        } else if (ok && parts[i]->contents != NULL && (r->newest || r->archive != NULL)) {
            r->files.older[n_older++] = parts[i]->shards[0].dir;
            ok = check_contents(r, parts[i], parts[i]->shards[0].dir);
        }
        ok = ok && store_backup_combine(&r->backup, &parts[i], why, sizeof why) == MESH_OK;
        store_backup_destroy(&parts[i]);
    }
    if (why[0] != '\0') {
        cmd_args_fail("restore failed: %s", why);
    }
    return ok && check_contents(r, r->backup, r->files.dir);
}

/* ---- command ---- */

static bool succeeds(mesh_err err, const char *why)
{
    if (err != MESH_OK) {
        cmd_args_fail("restore failed: %s", why[0] != '\0' ? why : mesh_err_name(err));
    }
    return err == MESH_OK;
}

/* For a refused restore. If the stores have data that it has not placed, they belong to a cluster that must be able to
 * start, so neither the mark nor a config that this process has generated may stay. */
static void yield_to_stores(cmd_restore_job *r, const mesh_conf *conf)
{
    char why[WHY_SIZE];
    if (!cmd_restore_mark_is_placing(&r->mark) && store_restore_check_empty(conf, why, sizeof why) == MESH_CONFLICT) {
        r->mark.keeps = false;
        if (!r->has_conf) {
            (void)cmd_restore_conf_discard(r);
        }
    }
}

/* Moves the complete databases into place, and removes the mark. */
static bool finish(cmd_restore_job *r, const mesh_conf *conf, bool was_interrupted)
{
    char why[WHY_SIZE] = "";
    cmd_account_enter(mesh_conf_str(conf, "store.path"));
    const mesh_err err = store_restore_place(conf, was_interrupted, why, sizeof why);
    cmd_account_leave();
    if (!succeeds(err, why)) {
        return false;
    }
    r->mark.keeps = false;
    if (!cmd_restore_mark_close(&r->mark)) {
        return false;
    }
    cmd_restore_report(r, mesh_conf_shards(conf));
    return true;
}

static bool write_stores(cmd_restore_job *r, const mesh_conf *conf)
{
    char why[WHY_SIZE] = "";
    cmd_restore_state *state = &r->mark.state;
    cmd_account_enter(mesh_conf_str(conf, "store.path"));
    const mesh_err err = store_restore_write(conf, r->backup, &state->counts, why, sizeof why);
    cmd_account_leave();
    if (!succeeds(err, why) || (r->archive != NULL && !cmd_extract_save_undone(&r->extract))) {
        return false;
    }
    state->extracted = r->extract.report;
    memcpy(state->placing, r->command, sizeof state->placing);
    return cmd_restore_mark_save(&r->mark);
}

static bool restore(cmd_restore_job *r, const mesh_conf *conf)
{
    char why[WHY_SIZE] = "";
    const mesh_ms began = mesh_clock_now().wall;
    if (r->trial && !cmd_restore_shared_check_trial(conf, r->data, r->files.own, r->original)) {
        return false;
    }
    if (!succeeds(store_restore_verify(conf, r->backup, why, sizeof why), why)) {
        yield_to_stores(r, conf);
        return false;
    }
    if (!r->mark.is_open && !cmd_restore_mark_open(&r->mark)) {
        return false;
    }
    r->files.bad_segments = (cmd_contents_lacks(r->backup, r->files.dir, true) & CMD_CONTENTS_LACKS_COLD) != 0;
    cmd_restore_conf_print_differences(r);
    if (r->earlier.size > 0) {
        cmd_restore_settings_warn(conf, (const char *)r->earlier.data);
    }
    if (!cmd_restore_conf_can_save(r, conf)) {
        return false;
    }
    r->mark.keeps = true;
    if (!cmd_restore_files_write(&r->files, conf) || !cmd_restore_conf_save(r)) {
        return false;
    }
    cmd_install_assign(r->home, began);
    return write_stores(r, conf) && finish(r, conf, false);
}

static int run(cmd_restore_job *r)
{
    int code = 1;
    mesh_conf *conf = cmd_restore_conf_draft(r);
    if (conf != NULL && cmd_roles_set_store_path(conf, r->data) && cmd_audit(r->data, "restore", r->name, "asked")) {
        code = cmd_audit_end(r->data, "restore", r->name, restore(r, conf) ? 0 : 1);
    }
    mesh_conf_destroy(&conf);
    return code;
}

static void choose_paths(cmd_restore_job *r, const char *conf_path, const char *keys)
{
    cmd_contents_path(r->path, "%s%s", conf_path != NULL ? conf_path : r->data,
                      conf_path != NULL ? "" : "/cluster.conf");
    cmd_contents_path(r->draft, "%s.next", r->path);
    const char *slash = strrchr(r->path, '/');
    cmd_contents_path(r->home, "%.*s", slash != NULL && slash != r->path ? (int)(slash - r->path) : 1,
                      slash != NULL ? r->path : ".");
    /* An installation with systemd units keeps the node keys next to the config. Otherwise they are in the data
     * directory. */
    const char *parent = cmd_data_exists(r->home, "keys") ? r->home : r->data;
    cmd_contents_path(r->keys, "%s%s", keys != NULL ? keys : parent, keys != NULL ? "" : "/keys");
    r->files = (cmd_restore_files){ .home = r->home, .keys = r->keys, .text = &r->text };
}

static int restore_backups(cmd_restore_job *r, const char *const *dirs, int n)
{
    r->source = dirs[0];
    cmd_account_limit_reads(r->source);
    if (!load(r, dirs, n)) {
        return 1;
    }
    return run(r);
}

/* Extracts the shards that the n backups in `dirs` lack into one more backup, and restores them all. */
static int restore_archive(cmd_restore_job *r, const char **dirs, int n)
{
    char dir[MESH_FILE_PATH];
    cmd_extract *extract = &r->extract;
    extract->dir = dirs[n] = cmd_contents_path(dir, "%s/" CMD_RESTORE_MARK_SCRATCH, r->data);
    extract->data = r->data;
    extract->backups = dirs;
    extract->n_backups = (size_t)n;
    const bool is_extracted = cmd_extract_run(extract);
    r->mark.keeps |= extract->has_begun;
    int code = 1;
    if (is_extracted && cmd_restore_copy_add(&r->copy, &dirs[n])) {
        r->files.scratch = dirs[n];
        code = restore_backups(r, dirs, n + 1);
    }
    if (!r->mark.is_open) { /* otherwise the mark decides */
        (void)cmd_backup_files_remove(dir);
    }
    return code;
}

/* Returns the existing config, or NULL if it is invalid. Prints no warnings, because it is loaded again later. */
static mesh_conf *peek_conf(const cmd_restore_job *r, char *why, size_t why_size)
{
    mesh_conf *conf = mesh_conf_new();
    if (mesh_conf_load(conf, r->path, why, why_size) != MESH_OK || !cmd_paths_resolve(conf, r->path) ||
        !cmd_roles_set_store_path(conf, r->data)) {
        mesh_conf_destroy(&conf);
    }
    return conf;
}

/* Records the time to restore, or takes it from an interrupted restore with the same --at. */
static bool begin(cmd_restore_job *r)
{
    char time[CMD_POINT_IN_TIME_SIZE];
    cmd_restore_state *state = &r->mark.state;
    if (r->at != NULL && state->at_ms != 0 && strcmp(state->at, r->at) == 0) {
        r->extract.at_ms = state->at_ms;
        printf("continuing the restore to %s\n", cmd_point_in_time_format(time, (mesh_ms)state->at_ms));
    }
    *state = (cmd_restore_state){ .at_ms = r->extract.at_ms };
    snprintf(state->at, sizeof state->at, "%s", r->at != NULL ? r->at : "");
    return cmd_restore_mark_save(&r->mark);
}

typedef enum start { FROM_SOURCE, FROM_PLACING, REFUSED } start;

/* Marks the directory, unless its stores have data: a cluster there must still be able to start. `conf` is the existing
 * config, if that is valid. `why` has the reason if it is not. */
static start mark_directory(cmd_restore_job *r, const mesh_conf *conf, char *why)
{
    if (cmd_data_exists(r->data, CMD_DATA_RESTORING) && !cmd_restore_mark_open(&r->mark)) {
        return REFUSED;
    }
    if (r->mark.is_open && conf != NULL && memcmp(r->mark.state.placing, r->command, sizeof r->command) == 0 &&
        store_restore_is_written(conf)) {
        return FROM_PLACING;
    }
    bool is_empty;
    if (r->has_conf) {
        is_empty = conf != NULL && store_restore_check_empty(conf, why, WHY_SIZE) == MESH_OK;
    } else {
        is_empty =
            (r->mark.is_open && !cmd_restore_mark_is_placing(&r->mark)) || !cmd_restore_mark_finds_store(&r->mark);
    }
    if (!is_empty && (r->archive == NULL || !r->has_conf)) {
        return FROM_SOURCE; /* the verification decides, with the settings that the backup adds */
    }
    if (!is_empty) { /* saves the operator from waiting for an archive that could not be restored afterwards */
        if (why[0] != '\0') {
            cmd_args_fail("restore failed: %s", why);
        }
        if (conf != NULL) {
            yield_to_stores(r, conf);
        }
        return REFUSED;
    }
    if ((!r->mark.is_open && !cmd_restore_mark_open(&r->mark)) || !cmd_restore_conf_discard(r) || !begin(r)) {
        return REFUSED;
    }
    return FROM_SOURCE;
}

static int restore_sources(cmd_restore_job *r, const char **dirs, int n)
{
    for (int i = 0; i < n; i++) {
        if (!cmd_restore_copy_add(&r->copy, &dirs[i])) {
            return 1;
        }
    }
    if (r->archive != NULL) {
        return restore_archive(r, dirs, n);
    }
    return restore_backups(r, dirs, n);
}

static int restore_all(cmd_restore_job *r, const char **dirs, int n)
{
    char why[WHY_SIZE] = "";
    if (!cmd_mount_point_check(r->data)) {
        return 1;
    }
    mesh_conf *conf = NULL;
    if (r->has_conf) {
        conf = peek_conf(r, why, sizeof why);
    }
    const start from = mark_directory(r, conf, why);
    int code = 1;
    if (from == FROM_PLACING) {
        code = cmd_audit_end(r->data, "restore", r->name, finish(r, conf, true) ? 0 : 1);
    } else if (from == FROM_SOURCE) {
        code = restore_sources(r, dirs, n);
    }
    mesh_conf_destroy(&conf);
    if (r->mark.is_open && r->mark.keeps) {
        fprintf(stderr, "parley: the restore into %s is unfinished; the next one there continues its work\n", r->data);
    }
    return code;
}

static void hash_command(int argc, char **argv, uint8_t hash[CMD_RESTORE_MARK_HASH])
{
    crypto_generichash_state state;
    (void)crypto_generichash_init(&state, NULL, 0, CMD_RESTORE_MARK_HASH);
    for (int i = 1; i < argc; i++) {
        (void)crypto_generichash_update(&state, (const uint8_t *)argv[i], strlen(argv[i]) + 1);
    }
    (void)crypto_generichash_final(&state, hash, CMD_RESTORE_MARK_HASH);
}

static void free_job(cmd_restore_job *r)
{
    cmd_restore_copy_fini(&r->copy);
    (void)cmd_restore_mark_close(&r->mark);
    store_backup_destroy(&r->backup);
    mesh_conf_destroy(&r->extract.conf);
    mesh_conf_destroy(&r->original);
    mesh_buf_fini(&r->own);
    mesh_buf_fini(&r->saved);
    mesh_buf_fini(&r->text);
    mesh_buf_fini(&r->earlier);
}

int cmd_restore_run(int argc, char **argv)
{
    const char *data = NULL, *conf_path = NULL, *keys = NULL, *keep_keys = NULL, *new_keys = NULL, *cluster = NULL;
    const char *trial = NULL, *newest = NULL, *at = NULL, *jobs = NULL, *earlier = NULL, *words[MESH_NODES_MAX];
    cmd_location location = { 0 };
    const cmd_option options[] = {
        { "data", "DIR", "data directory of the new cluster (required)", &data },
        { "conf", "FILE", "config file (default: cluster.conf in the data directory)", &conf_path },
        { "keys", "DIR", "directory of the node keys (default: keys next to the config, or in the data directory)",
          &keys },
        { "keep-keys", NULL, "generate no node keys, because the other hosts still have theirs", &keep_keys },
        { "new-keys", NULL, "generate the missing node keys even if this host still has some of the config's keys",
          &new_keys },
        { "cluster", NULL, "recreate the nodes of a one-shard cluster instead of setting up DIR for `parley serve`",
          &cluster },
        { "trial", NULL, "create a copy that only reads the original's buckets, and calls no webhook or push service",
          &trial },
        { "newest", NULL, "take each shard from the newest BACKUP that has it, as after the loss of one shard",
          &newest },
        CMD_LOCATION_OPTIONS(location),
        { "at", "TIME", "with --archive: the time to restore, such as '2030-01-31 14:04' (default: the latest)", &at },
        { "earlier-settings", NULL, "use the settings of the restored time, such as store.keep_days, not the newest",
          &earlier },
        { "jobs", "N", "with --archive: rebuild at most N shards at once (default: the number of CPUs)", &jobs },
        { NULL, NULL, NULL, NULL },
    };
    const cmd_args args = {
        "parley restore BACKUP... --data DIR | --archive DIR|URL --key FILE [--at TIME] --data DIR",
        "Restores the data, config, secrets and uploaded files of a backup, or of one partial backup per shard.\n"
        "With --archive, restores an archive (`parley archive`) instead, or the shards that the backups lack.\n"
        "The stores must be empty. If DIR has a config, its nodes are used, and it must have as many shards as the\n"
        "backup. Otherwise a backup of one shard is set up for `parley serve`, and a larger one keeps its nodes.\n"
        "Lost node keys are generated. The first store of each shard receives the data, and the other stores copy\n"
        "it when they start. All devices resync. To continue an interrupted restore, run the same command again.",
        options,
        words,
        0,
        MESH_NODES_MAX - 1
    };
    int code;
    int n = cmd_args_parse(&args, argc, argv, &code);
    if (n < 0) {
        return code;
    }
    if (n == 0 && location.archive == NULL) {
        return cmd_args_fail("missing argument: a backup, or --archive (usage: %s)", args.usage);
    }
    if (data == NULL || strlen(n > 0 ? words[0] : data) > STORE_BACKUP_PATH - 64) {
        return cmd_args_fail("--data is missing or the backup path is too long (usage: %s)", args.usage);
    }
    if (keep_keys != NULL && new_keys != NULL) {
        return cmd_args_fail("--keep-keys and --new-keys cannot be used together");
    }
    cmd_extract extract = { 0 };
    if (!cmd_extract_parse(&extract, &location, at, jobs)) {
        return CMD_EXIT_USAGE;
    }
    mesh_log_setup("restore", MESH_ERROR);
    cmd_restore_job r = { .name = location.archive != NULL ? location.archive : words[0],
                          .archive = location.archive,
                          .at = at,
                          .extract = extract,
                          .earlier_settings = earlier != NULL,
                          .data = data,
                          .mark = { .data = data },
                          .copy = { .data = data },
                          .cluster = cluster != NULL,
                          .trial = trial != NULL,
                          .original = mesh_conf_new() };
    hash_command(argc, argv, r.command);
    choose_paths(&r, conf_path, keys);
    cmd_account_share(conf_path != NULL ? r.home : NULL);
    cmd_account_share(keys);
    r.newest = newest != NULL;
    r.files.keep_keys = keep_keys != NULL;
    r.files.new_keys = new_keys != NULL;
    r.is_conf_named = conf_path != NULL;
    r.has_conf = r.is_conf_named || access(r.path, F_OK) == 0;
    code = restore_all(&r, words, n);
    free_job(&r);
    return code;
}
