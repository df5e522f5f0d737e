/* `parley restore`: marks the directory, drafts the new config, verifies the backup against it, and then writes the
 * files, the config and the stores (see store/recovery/restore.c). An interrupted restore can repeat all of this. Only
 * the last step, which moves the stores into place, cannot be repeated; the mark records when that begins. */
#include <sodium.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "command/archive/extract.h"
#include "command/backup/backup_files.h"
#include "command/backup/contents.h"
#include "command/node/account.h"
#include "command/node/args.h"
#include "command/node/audit.h"
#include "command/node/data.h"
#include "command/node/mount_point.h"
#include "command/restore/restore_load.h"
#include "command/restore/restore_start.h"
#include "command/restore/restore_write.h"
#include "mesh/os/log.h"
#include "store/recovery/restore.h"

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
    if (!cmd_restore_load(r, dirs, n)) {
        return 1;
    }
    return cmd_restore_write(r);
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
    if (!cmd_mount_point_check(r->data)) {
        return 1;
    }
    mesh_conf *conf = NULL;
    const cmd_restore_from from = cmd_restore_start(r, &conf);
    int code = 1;
    if (from == CMD_RESTORE_FROM_PLACING) {
        code = cmd_audit_end(r->data, "restore", r->name, cmd_restore_write_finish(r, conf, true) ? 0 : 1);
    } else if (from == CMD_RESTORE_FROM_SOURCE) {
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
    const char *no_adopt = NULL;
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
        { "no-adopt", NULL, "with --archive: archive nothing until `parley archive adopt`, as after --at", &no_adopt },
        { "earlier-settings", NULL, "use the settings of the restored time, such as store.keep_days, not the newest",
          &earlier },
        { "jobs", "N", "with --archive: rebuild at most N shards at once (default: as CPUs and memory allow)", &jobs },
        { NULL, NULL, NULL, NULL },
    };
    const cmd_args args = {
        "parley restore BACKUP... --data DIR | --archive DIR|URL --key FILE [--at TIME] --data DIR",
        "Restores the data, config, secrets and uploaded files of a backup, or of one partial backup per shard.\n"
        "With --archive, restores an archive (`parley archive`) instead, or the shards that the backups lack.\n"
        "A cluster that is restored from the archive's newest state adopts the archive by itself.\n"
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
    extract.may_adopt = no_adopt == NULL && trial == NULL;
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
