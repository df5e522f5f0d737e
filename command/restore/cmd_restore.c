/* `parley restore`: marks the directory, drafts the new config, verifies the backup against it, and then writes the
 * files, the config and the stores (see store/recovery/restore.c). An interrupted restore can repeat all of this. Only
 * the last step, which moves the stores into place, cannot be repeated; the mark records when that begins. */
#include <errno.h>
#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "command/archive/extract.h"
#include "command/archive/point_in_time.h"
#include "command/archive/undone.h"
#include "command/backup/backup_files.h"
#include "command/backup/contents.h"
#include "command/node/account.h"
#include "command/node/args.h"
#include "command/node/audit.h"
#include "command/node/conf_mount.h"
#include "command/node/conf_text.h"
#include "command/node/data.h"
#include "command/node/install.h"
#include "command/node/mount_point.h"
#include "command/node/next_steps.h"
#include "command/node/paths.h"
#include "command/node/roles.h"
#include "command/restore/restore_copy.h"
#include "command/restore/restore_files.h"
#include "command/restore/restore_mark.h"
#include "command/restore/restore_settings.h"
#include "command/restore/restore_shared.h"
#include "mesh/alloc.h"
#include "mesh/log.h"
#include "mesh/permission.h"
#include "mesh/text_file.h"
#include "store/recovery/restore.h"

#define CONF_MAX (1024u * 1024)
#define WHY_SIZE 5000

typedef struct restore_job {
    const char *name;   /* the archive or the first backup, as the operator has named it */
    const char *source; /* the directory of the first backup */
    const char *data;
    const char *archive, *at;                      /* the options of these names, or NULL */
    bool cluster, trial, newest, earlier_settings; /* likewise */
    uint8_t command[CMD_RESTORE_MARK_HASH];        /* a hash of all arguments */
    bool has_conf;                                 /* the operator has provided the config at `path` */
    bool is_conf_named;                            /* by --conf */
    cmd_restore_mark mark;
    cmd_extract extract;
    store_backup *backup; /* all parts combined */
    char path[MESH_FILE_PATH], draft[MESH_FILE_PATH], home[MESH_FILE_PATH], keys[MESH_FILE_PATH];
    /* the text of the existing config, of the backup's config and of the new config; each is NUL-terminated */
    mesh_buf own, saved, text;
    mesh_buf earlier;    /* likewise, the config of the restored time; has no bytes if that is unknown */
    mesh_conf *original; /* the backup's config; has no nodes if there is none */
    cmd_restore_files files;
    cmd_restore_copy copy;
} restore_job;

static bool failed(const char *path)
{
    cmd_args_fail("restore failed: %s: %s", path, mesh_permission_strerror(path));
    return false;
}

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

static bool check_contents(const restore_job *r, const store_backup *backup, const char *dir)
{
    if (dir != NULL && dir == r->files.scratch) {
        return cmd_contents_print_missing(dir);
    }
    return cmd_contents_check(backup, dir);
}

/* Loads and combines the manifests of all partial backups. Also verifies the config, secrets and uploaded files, which
 * come from one of the parts. */
static bool load(restore_job *r, const char *const *dirs, int n)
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

/* ---- the config ---- */

static bool read_text(const char *path, mesh_buf *text)
{
    const bool ok = path == NULL || mesh_text_file_read(path, CONF_MAX, text) == MESH_OK;
    mesh_buf_put(text, "", 1);
    return ok || failed(path);
}

/* Records a config that this restore writes where there was none. `text` is NUL-terminated. */
static bool note_created(restore_job *r, const mesh_buf *text, uint8_t hash[CMD_RESTORE_MARK_HASH])
{
    (void)crypto_generichash(hash, CMD_RESTORE_MARK_HASH, text->data, text->size - 1, NULL, 0);
    return !r->mark.is_open || cmd_restore_mark_save(&r->mark);
}

/* Deletes the config if this unfinished restore has created it, and the operator has not edited it since. The next
 * draft then follows the present options, and takes the source's present settings and secrets. */
static bool discard_created(restore_job *r)
{
    uint8_t hash[CMD_RESTORE_MARK_HASH];
    const cmd_restore_state *state = &r->mark.state;
    mesh_buf text = { 0 };
    const bool is_read = !r->is_conf_named && mesh_text_file_read(r->path, CONF_MAX, &text) == MESH_OK;
    (void)crypto_generichash(hash, sizeof hash, text.data, text.size, NULL, 0);
    mesh_buf_fini(&text);
    if (!is_read ||
        (memcmp(hash, state->generated_conf, sizeof hash) != 0 && memcmp(hash, state->saved_conf, sizeof hash) != 0)) {
        return true;
    }
    r->has_conf = false;
    return (unlink(r->path) == 0 && mesh_file_sync(r->home) == MESH_OK) || failed(r->path);
}

static void skip_setting(void *saved, const char *name)
{
    fprintf(stderr, "parley: warning: skipped the backup's setting %s, which is unknown to this release\n", name);
    cmd_conf_text_remove(saved, name);
}

/* Reads the backup's config, without the settings of later releases. `path` is NULL if there is none. */
static bool read_saved(restore_job *r, const char *path)
{
    char why[512];
    if (!read_text(path, &r->saved)) {
        return false;
    }
    if (path != NULL && mesh_conf_load_known(r->original, path, skip_setting, &r->saved, why, sizeof why) != MESH_OK) {
        fprintf(stderr, "parley: warning: %s\n", why); /* an existing config may override the invalid value */
        mesh_conf_destroy(&r->original);
        r->original = mesh_conf_new();
    }
    return true;
}

/* Creates a data directory for `parley serve`. Only a trial copy may have several shards in it. */
static bool make_data(const restore_job *r)
{
    char why[512] = "";
    cmd_data_plan plan = { .dir = r->data,
                           .edges = 1,
                           .routers = 1,
                           .shards = (unsigned)r->backup->n_shards,
                           .replicas = 1,
                           .port = 8080,
                           .one_process = true };
    /* Leave the stricter token settings out of the generated config, so that the backup's config decides which tokens
     * are valid. */
    plan.lenient = r->files.dir != NULL;
    plan.restored = true;
    if ((r->backup->n_shards != 1 && !r->trial) || r->cluster) {
        cmd_args_fail("%s has no cluster.conf: create one with `parley init --shards %zu`", r->data,
                      r->backup->n_shards);
        return false;
    }
    if (cmd_data_create(&plan, why, sizeof why) != MESH_OK) {
        cmd_args_fail("%s", why);
        return false;
    }
    printf("created %s for `parley serve`%s\n", r->data,
           r->files.dir != NULL && r->trial ? ""
           : r->files.dir != NULL ? "; to get the cluster's nodes instead, restore into a new directory with --cluster"
                                  : " with a new token.key; replace it with the old token.key if you still have it");
    return true;
}

/* Prints the settings in which the new config deliberately differs from the backup's. */
static void print_differences(const restore_job *r)
{
    const mesh_setting *setting;
    for (unsigned i = 0; r->files.dir != NULL && (setting = mesh_conf_setting(i)) != NULL; i++) {
        char ours[MESH_SETTING_MAX + 1], theirs[MESH_SETTING_MAX + 1];
        const char *now = cmd_conf_text_get((char *)r->text.data, setting->name, ours) ? ours : setting->fallback;
        const char *was = cmd_conf_text_get((char *)r->saved.data, setting->name, theirs) ? theirs : setting->fallback;
        if (strcmp(now, was) != 0 && strcmp(setting->name, "cluster.hash_key") != 0) {
            printf("%s is \"%s\"; the backup has \"%s\"\n", setting->name, now, was);
        }
    }
}

/* Builds the new config in r->text, starting from the existing config if there is one, or else from the backup's
 * config. As an exception, a single-shard backup with no existing config gets a config for `parley serve`, unless
 * --cluster is given. So does any trial copy, which must not have the original's node addresses. */
static bool draft_text(restore_job *r)
{
    char path[MESH_FILE_PATH], value[MESH_SETTING_MAX + 1];
    const char *saved = r->files.dir != NULL ? cmd_contents_path(path, "%s/" CMD_CONTENTS_CONF, r->files.dir) : NULL;
    if (!read_saved(r, saved)) {
        return false;
    }
    bool for_serve = r->trial || (r->backup->n_shards == 1 && !r->cluster);
    bool generated = !r->has_conf && (saved == NULL || (for_serve && !mesh_conf_one_process(r->original)));
    if (generated && !make_data(r)) {
        return false;
    }
    const bool has_conf = r->has_conf || generated;
    cmd_account_limit_reads(NULL);
    bool readable = read_text(has_conf ? r->path : NULL, &r->own);
    cmd_account_limit_reads(r->source);
    if (!readable || (generated && !note_created(r, &r->own, r->mark.state.generated_conf))) {
        return false;
    }
    const mesh_buf *base = has_conf ? &r->own : &r->saved;
    mesh_buf_put(&r->text, base->data, base->size);
    r->files.own = (const char *)r->own.data;
    (void)cmd_conf_text_get(r->files.own, "cluster.hash_key", value);
    r->files.same_cluster = strcmp(value, r->backup->hash_key) == 0;
    if (has_conf && !r->files.same_cluster) {
        cmd_conf_text_merge(&r->text, (const char *)r->saved.data);
    }
    if (r->trial && r->files.same_cluster && !cmd_conf_text_get(r->files.own, "cluster.trial", value)) {
        cmd_args_fail("restore failed: %s is the original's config; restore a trial copy into a new directory",
                      r->path);
        return false;
    }
    if (r->trial) {
        cmd_conf_text_set(&r->text, "cluster.trial", "1");
    }
    /* The hash key must stay the same, because the database keys of the rows depend on it. */
    cmd_conf_text_set(&r->text, "cluster.hash_key", r->backup->hash_key);
    if (cmd_conf_text_get((const char *)r->text.data, "cluster.tenants", value) ||
        strcmp(r->backup->tenants, "default") != 0) {
        cmd_conf_text_set(&r->text, "cluster.tenants", r->backup->tenants);
    }
    /* Do not copy store.path from the backup's config, because that directory may still hold the original stores. */
    if (!cmd_conf_text_get(r->files.own, "store.path", value) &&
        cmd_conf_text_get((const char *)r->text.data, "store.path", value)) {
        cmd_conf_text_set(&r->text, "store.path", "");
    }
    return true;
}

/* Finds the config of the restored time, and applies --earlier-settings. */
static bool compare_settings(restore_job *r)
{
    char path[MESH_FILE_PATH];
    const bool is_extracted = r->files.scratch != NULL && cmd_data_exists(r->files.scratch, CMD_EXTRACT_EARLIER_CONF);
    if (is_extracted &&
        !read_text(cmd_contents_path(path, "%s/" CMD_EXTRACT_EARLIER_CONF, r->files.scratch), &r->earlier)) {
        return false;
    }
    if (r->at == NULL && r->files.dir != NULL) {
        mesh_buf_put(&r->earlier, r->saved.data, r->saved.size);
    }
    if (r->earlier_settings && r->earlier.size == 0) {
        cmd_args_fail("restore failed: --earlier-settings needs the config of the restored time, which is missing");
        return false;
    }
    if (r->earlier_settings) {
        cmd_restore_settings_revert(&r->text, (const char *)r->earlier.data);
    }
    if (is_extracted) { /* print_differences covers the other cases */
        cmd_restore_settings_print((const char *)r->text.data, (const char *)r->earlier.data);
    }
    return true;
}

static bool is_changed(const restore_job *r)
{
    return strcmp((const char *)r->text.data, (const char *)r->own.data) != 0;
}

static bool write_draft(const restore_job *r)
{
    if (mesh_file_make_dirs(r->home) != MESH_OK || mesh_file_make_dirs(r->data) != MESH_OK) {
        return failed(r->draft);
    }
    if (mesh_file_write(r->draft, 0600, (mesh_slice){ r->text.data, r->text.size - 1 }) == MESH_OK) {
        return true;
    }
    if (r->files.own[0] != '\0') {
        return cmd_conf_mount_fail(r->path, (const char *)r->text.data);
    }
    return failed(r->draft);
}

/* Restoring the files adds their paths to the config. If that cannot be saved, no file must be written either. */
static bool can_save_conf(const restore_job *r, const mesh_conf *conf)
{
    if (cmd_conf_mount_can_replace(r->path)) {
        return true;
    }
    const int error = errno;
    cmd_restore_files files = r->files;
    files.dry_run = true;
    if (!cmd_restore_files_write(&files, conf)) {
        return false;
    }
    errno = error;
    return !is_changed(r) || cmd_conf_mount_fail(r->path, (const char *)r->text.data);
}

/* Replaces the config with r->text, and keeps its owner and mode. An unchanged config is not rewritten, so it may be
 * read-only. */
static bool save_conf(restore_job *r)
{
    if (!is_changed(r)) {
        return true;
    }
    if (!r->has_conf && !note_created(r, &r->text, r->mark.state.saved_conf)) {
        return false;
    }
    if (!write_draft(r)) {
        return false;
    }
    if (!cmd_account_copy_access(r->path, r->draft)) {
        return failed(r->draft);
    }
    if (mesh_file_rename(r->draft, r->path) != MESH_OK) {
        cmd_conf_mount_fail(r->path, (const char *)r->text.data);
        (void)unlink(r->draft);
        return false;
    }
    printf("wrote %s\n", r->path);
    return true;
}

/* ---- the result ---- */

static void warn(void *arg, const char *what)
{
    (void)arg;
    fprintf(stderr, "parley: warning: %s\n", what);
}

static void warn_if_absent(const char *what, const char *path)
{
    if (path[0] != '\0' && access(path, F_OK) != 0) {
        fprintf(stderr, "parley: warning: %s: %s does not exist; put it in place before you start\n", what, path);
    }
}

/* Warns about everything that the restored config needs and does not have, and names the services that it uses. */
static void review_conf(const restore_job *r, const mesh_conf *conf)
{
    const mesh_setting *setting;
    (void)mesh_conf_check(conf, warn, NULL);
    for (unsigned i = 0; (setting = mesh_conf_setting(i)) != NULL; i++) {
        if (cmd_contents_dir_of(setting) != NULL && strcmp(setting->name, "edge.api_key_file") != 0 &&
            strcmp(setting->name, "edge.token_previous_key_file") != 0) {
            warn_if_absent(setting->name, mesh_conf_str(conf, setting->name));
        }
    }
    for (size_t i = 0; i < mesh_conf_webhooks(conf); i++) {
        warn_if_absent(mesh_conf_hook(conf, i)->name, mesh_conf_hook(conf, i)->secret_file);
    }
    if (r->archive != NULL) {
        cmd_restore_settings_check_archive(conf, r->extract.conf);
    }
    cmd_restore_shared_print(conf, r->data);
}

static void print_counts(const restore_job *r, const store_restore_counts *counts, size_t n_shards)
{
    for (size_t i = 0; i < MESH_HOOKS_MAX && counts->unknown_hooks[i][0] != '\0'; i++) {
        fprintf(stderr,
                "parley: warning: the webhook %s has pending events but is not in %s; add it before you start, or "
                "the stores delete them after three days\n",
                counts->unknown_hooks[i], r->path);
    }
    if (n_shards > 1) {
        printf("reconciled shards: %" PRIu64 " inbox positions rewound, %" PRIu64
               " of these chats removed from a user's list; %" PRIu64 " entries queued for redelivery\n",
               counts->rewound, counts->chats_removed, counts->redelivered);
    }
    if (cmd_data_exists(r->data, "hosts")) {
        printf("the bundles in %s/hosts are outdated; run `parley bundle` before you install them\n", r->data);
    }
}

static void print_steps(const restore_job *r, const mesh_conf *conf)
{
    cmd_next_steps steps = { .out = stdout };
    const cmd_extract_report *extracted = &r->mark.state.extracted;
    char *data = cmd_paths_quote(r->data);
    if (mesh_conf_one_process(conf)) {
        cmd_next_steps_add(&steps, "Start the server%s: parley serve --data %s%s", r->trial ? " on a free port" : "",
                           data, r->trial ? " --port 9090" : "");
    } else {
        cmd_next_steps_add(&steps,
                           "Copy each restored store to its host, if that is another one, and start all nodes.");
    }
    if (extracted->n_undone > 0) {
        cmd_next_steps_add(
            &steps, "Before users connect, send the lines of %s/" CMD_UNDONE_FILE " that were no mistake.", data);
    } else if (r->archive == NULL && !r->trial) {
        cmd_next_steps_add(&steps, "Before users connect, repeat the erasures and revocations made since the backup.");
    }
    cmd_next_steps_adopt(&steps, conf);
    free(data);
}

static void print_result(const restore_job *r, size_t n_shards)
{
    const cmd_restore_state *state = &r->mark.state;
    mesh_conf *conf = cmd_data_conf(r->path);
    if (conf != NULL) {
        review_conf(r, conf);
    }
    if (r->archive != NULL) {
        cmd_extract_print(&state->extracted, r->data);
    }
    print_counts(r, &state->counts, n_shards);
    if (conf != NULL) {
        print_steps(r, conf);
    }
    printf("restore done: %" PRIu64 " rows, %zu shards in %s; start the cluster\n", state->counts.rows, n_shards,
           r->data);
    mesh_conf_destroy(&conf);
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
static void yield_to_stores(restore_job *r, const mesh_conf *conf)
{
    char why[WHY_SIZE];
    if (!cmd_restore_mark_is_placing(&r->mark) && store_restore_check_empty(conf, why, sizeof why) == MESH_CONFLICT) {
        r->mark.keeps = false;
        if (!r->has_conf) {
            (void)discard_created(r);
        }
    }
}

/* Moves the complete databases into place, and removes the mark. */
static bool finish(restore_job *r, const mesh_conf *conf, bool was_interrupted)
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
    print_result(r, mesh_conf_shards(conf));
    return true;
}

static bool write_stores(restore_job *r, const mesh_conf *conf)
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

static bool restore(restore_job *r, const mesh_conf *conf)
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
    print_differences(r);
    if (r->earlier.size > 0) {
        cmd_restore_settings_warn(conf, (const char *)r->earlier.data);
    }
    if (!can_save_conf(r, conf)) {
        return false;
    }
    r->mark.keeps = true;
    if (!cmd_restore_files_write(&r->files, conf) || !save_conf(r)) {
        return false;
    }
    cmd_install_assign(r->home, began);
    return write_stores(r, conf) && finish(r, conf, false);
}

static int run(restore_job *r)
{
    if (!draft_text(r) || !compare_settings(r) || (is_changed(r) && !write_draft(r))) {
        return 1;
    }
    int code = 1;
    mesh_conf *conf = cmd_data_conf_to_restore(is_changed(r) ? r->draft : r->path);
    (void)unlink(r->draft);
    if (conf != NULL && cmd_roles_set_store_path(conf, r->data) && cmd_audit(r->data, "restore", r->name, "asked")) {
        code = cmd_audit_end(r->data, "restore", r->name, restore(r, conf) ? 0 : 1);
    }
    mesh_conf_destroy(&conf);
    return code;
}

static void choose_paths(restore_job *r, const char *conf_path, const char *keys)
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

static int restore_backups(restore_job *r, const char *const *dirs, int n)
{
    r->source = dirs[0];
    cmd_account_limit_reads(r->source);
    if (!load(r, dirs, n)) {
        return 1;
    }
    return run(r);
}

/* Extracts the shards that the n backups in `dirs` lack into one more backup, and restores them all. */
static int restore_archive(restore_job *r, const char **dirs, int n)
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
static mesh_conf *peek_conf(const restore_job *r, char *why, size_t why_size)
{
    mesh_conf *conf = mesh_conf_new();
    if (mesh_conf_load(conf, r->path, why, why_size) != MESH_OK || !cmd_paths_resolve(conf, r->path) ||
        !cmd_roles_set_store_path(conf, r->data)) {
        mesh_conf_destroy(&conf);
    }
    return conf;
}

/* Records the time to restore, or takes it from an interrupted restore with the same --at. */
static bool begin(restore_job *r)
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
static start mark_directory(restore_job *r, const mesh_conf *conf, char *why)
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
    if ((!r->mark.is_open && !cmd_restore_mark_open(&r->mark)) || !discard_created(r) || !begin(r)) {
        return REFUSED;
    }
    return FROM_SOURCE;
}

static int restore_sources(restore_job *r, const char **dirs, int n)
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

static int restore_all(restore_job *r, const char **dirs, int n)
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

static void free_job(restore_job *r)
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
    restore_job r = { .name = location.archive != NULL ? location.archive : words[0],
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
