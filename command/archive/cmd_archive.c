/* `parley archive`: parses the options, and sets up an archive. */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "command/archive/adopt.h"
#include "command/archive/archiver.h"
#include "command/archive/catalog.h"
#include "command/archive/inspect.h"
#include "command/archive/location.h"
#include "command/backup/contents.h"
#include "command/node/account.h"
#include "command/node/args.h"
#include "command/node/audit.h"
#include "command/node/conf_mount.h"
#include "command/node/conf_text.h"
#include "command/node/data.h"
#include "command/node/mount_point.h"
#include "mesh/base/alloc.h"
#include "mesh/os/log.h"
#include "mesh/os/permission.h"
#include "mesh/os/text_file.h"

#define CONF_MAX (1024u * 1024)
#define KEY_NAME "backup.key"
#define TEST_OBJECT "test"

/* ---- init ---- */

static bool failed(const char *path)
{
    cmd_args_fail("%s: %s", path, mesh_permission_strerror(path));
    return false;
}

/* Writes, reads and deletes, so that a missing permission shows now. */
static mesh_err test_access(cmd_storage *storage)
{
    mesh_slice plain;
    mesh_err err = cmd_storage_put_message(storage, TEST_OBJECT, NULL, (mesh_slice){ 0 });
    if (err == MESH_OK) {
        err = cmd_storage_get(storage, TEST_OBJECT, &plain);
    }
    if (err == MESH_OK) {
        err = cmd_storage_delete(storage, TEST_OBJECT);
    }
    return err;
}

/* Also marks an empty location as an archive. */
static bool test_archive(const mesh_conf *conf)
{
    cmd_catalog catalog = { 0 };
    cmd_storage *storage = cmd_storage_new(conf, NULL);
    mesh_err err = cmd_storage_read_key(storage);
    if (err == MESH_OK) {
        err = cmd_catalog_open(&catalog, storage);
    }
    if (err == MESH_OK) {
        err = test_access(storage);
    }
    if (err == MESH_OK && catalog.owner == NULL && catalog.n_runs == 0) {
        const Store__ArchiveOwner nobody = STORE__ARCHIVE_OWNER__INIT;
        err = cmd_storage_put_message(storage, CMD_CATALOG_OWNER, &nobody, (mesh_slice){ 0 });
    }
    if (err != MESH_OK) {
        cmd_args_fail("%s%s", cmd_storage_why(storage),
                      err == MESH_DENIED ? "; name that key with --key, or choose an empty directory or prefix" : "");
    }
    cmd_catalog_close(&catalog);
    cmd_storage_destroy(&storage);
    return err == MESH_OK;
}

static bool make_dir(const mesh_conf *conf, const char *data)
{
    struct stat archive, own;
    const char *dir = mesh_conf_str(conf, "backup.dir");
    if (dir[0] == '\0') {
        return true;
    }
    if (!cmd_mount_point_check(dir)) {
        return false;
    }
    if (mesh_file_make_dirs(dir) != MESH_OK || stat(dir, &archive) != 0) {
        return failed(dir);
    }
    if (stat(data, &own) == 0 && own.st_dev == archive.st_dev) {
        fprintf(stderr, "parley: warning: %s is on the same disk as %s, so it does not survive the loss of that disk\n",
                dir, data);
    }
    return true;
}

/* The archive has no copy of a bucket, so the bucket must keep unused objects for as long. */
static void raise_trash_days(const mesh_conf *conf, mesh_buf *text, const char *section, mesh_buf *report)
{
    char setting[MESH_FILE_PATH];
    const char *days = mesh_conf_str(conf, "backup.keep_days");
    cmd_contents_path(setting, "%s.trash_days", section);
    if (mesh_conf_section_str(conf, section, "s3_url")[0] != '\0' &&
        mesh_conf_int(conf, setting) < mesh_conf_int(conf, "backup.keep_days")) {
        cmd_conf_text_set(text, setting, days);
        mesh_buf_printf(report, "raised %s to %s; restart the nodes for that to apply\n", setting, days);
    }
}

static bool save_conf(const char *path, const mesh_buf *text)
{
    char draft[MESH_FILE_PATH];
    cmd_contents_path(draft, "%s.next", path);
    if (mesh_file_write(draft, 0600, (mesh_slice){ text->data, text->size - 1 }) == MESH_OK &&
        cmd_account_copy_access(path, draft) && mesh_file_rename(draft, path) == MESH_OK) {
        return true;
    }
    cmd_conf_mount_fail(path, (const char *)text->data);
    (void)unlink(draft);
    return false;
}

static void print_next_steps(const mesh_conf *conf, const char *data)
{
    printf("\nStore a copy of %s on another machine now, such as in your password manager.\n"
           "Without that key, the archive cannot be restored.\n\n",
           mesh_conf_str(conf, "backup.key_file"));
    if (mesh_conf_one_process(conf)) {
        printf("`parley serve` now archives by itself. `parley doctor --data %s` shows how far it is.\n", data);
    } else {
        printf("Next, keep `parley archive --data %s` running; see docs/operations/archive.md.\n", data);
    }
}

/* Applies the options to `conf` and to its text. Changes no file. */
static bool edit_conf(mesh_conf *conf, mesh_buf *text, const char *data, const cmd_location *location,
                      const char *keep_days)
{
    char key[MESH_FILE_PATH];
    int64_t days;
    if (!cmd_args_int("keep-days", keep_days, 0, 1, 36500, &days)) {
        return false;
    }
    if (keep_days != NULL &&
        mesh_conf_set(conf, "backup.keep_days", cmd_contents_path(key, "%" PRId64, days)) == MESH_OK) {
        cmd_conf_text_set(text, "backup.keep_days", key);
    }
    if (location->key == NULL && mesh_conf_str(conf, "backup.key_file")[0] == '\0' &&
        mesh_conf_set(conf, "backup.key_file", cmd_contents_path(key, "%s/" KEY_NAME, data)) == MESH_OK) {
        cmd_conf_text_set(text, "backup.key_file", KEY_NAME);
    }
    if (!cmd_location_apply(location, conf, text)) {
        return false;
    }
    cmd_conf_text_set(text, "backup.create", "off");
    return true;
}

static bool create_archive(const mesh_conf *conf, const char *data)
{
    if (!make_dir(conf, data)) {
        return false;
    }
    const char *key_file = mesh_conf_str(conf, "backup.key_file");
    const bool creates = access(key_file, F_OK) != 0 && errno == ENOENT;
    if (creates && cmd_seal_key_create(key_file) != MESH_OK) {
        return failed(key_file);
    }
    if (!test_archive(conf)) {
        if (creates) {
            (void)unlink(key_file);
        }
        return false;
    }
    return true;
}

static bool set_up(mesh_conf *conf, mesh_buf *text, const char *data, const cmd_location *location,
                   const char *keep_days)
{
    const char *path = mesh_conf_path(conf);
    char *old = mesh_strdup((const char *)text->data);
    mesh_buf report = { 0 };
    bool ok = edit_conf(conf, text, data, location, keep_days);
    raise_trash_days(conf, text, "cold", &report);
    raise_trash_days(conf, text, "media", &report);
    if (ok && cmd_conf_mount_can_replace(path)) {
        ok = create_archive(conf, data) && save_conf(path, text);
        mesh_buf_printf(&report, "wrote the section backup to %s\n", path);
    } else if (ok && strcmp(old, (const char *)text->data) == 0) { /* the operator has added the lines */
        ok = create_archive(conf, data);
        mesh_buf_printf(&report, "%s already has the section backup\n", path);
    } else if (ok) {
        ok = cmd_conf_mount_fail(path, (const char *)text->data);
    }
    if (ok) {
        (void)fwrite(report.data, 1, report.size, stdout);
    }
    mesh_buf_fini(&report);
    free(old);
    return ok;
}

static int init(const char *data, const cmd_location *location, const char *keep_days)
{
    mesh_buf text = { 0 };
    mesh_conf *conf = cmd_data_conf_of(data);
    if (conf == NULL) {
        return 1;
    }
    bool ok = mesh_text_file_read(mesh_conf_path(conf), CONF_MAX, &text) == MESH_OK || failed(mesh_conf_path(conf));
    mesh_buf_put(&text, "", 1);
    if (mesh_conf_int(conf, "cluster.trial") != 0) {
        ok = cmd_args_fail("%s is a trial copy, which archives nothing", data) == 0;
    }
    if (ok && cmd_audit(data, "archive-init", location->archive, "asked")) {
        const int code = set_up(conf, &text, data, location, keep_days) ? 0 : 1;
        ok = cmd_audit_end(data, "archive-init", location->archive, code) == 0;
    } else {
        ok = false;
    }
    if (ok) {
        print_next_steps(conf, data);
    }
    mesh_buf_fini(&text);
    mesh_conf_destroy(&conf);
    return !ok;
}

/* ---- the command ---- */

/* With --archive, the config is not needed, and this host's directories are not compared. */
static int inspect(const char *data, const cmd_location *location, bool checks, const char *temp)
{
    mesh_conf *conf = location->archive != NULL ? mesh_conf_new() : cmd_data_conf_of(data);
    const cmd_inspect options = { .conf = conf, .data = location->archive == NULL ? data : NULL, .temp = temp };
    const int code = conf == NULL                                ? 1
                     : !cmd_location_apply(location, conf, NULL) ? CMD_EXIT_USAGE
                     : checks                                    ? cmd_inspect_check(&options)
                                                                 : cmd_inspect_list(&options);
    mesh_conf_destroy(&conf);
    return code;
}

int cmd_archive_run(int argc, char **argv)
{
    const char *data = "data", *to = NULL, *keep_days = NULL, *temp = NULL, *force = NULL, *supervised = NULL;
    const char *word = "run";
    cmd_location location = { 0 };
    const cmd_option options[] = {
        { "data", "DIR", "cluster data directory (default: data)", &data },
        { "to", "DIR|URL", "init: where to archive; a directory on another disk, or a bucket", &to },
        { "keep-days", "N", "init: days for which any point in time can be restored (default: 14)", &keep_days },
        CMD_LOCATION_OPTIONS(location),
        { "temp", "DIR", "check: where to rebuild a shard (default: $TMPDIR, or else /var/tmp)", &temp },
        { "force", NULL, "adopt: also from a running archiver, or over another cluster's history", &force },
        { "supervised", NULL, "used by `parley serve`, which stops its archiver through standard input", &supervised },
        { NULL, NULL, NULL, NULL },
    };
    const cmd_args args = {
        "parley archive [init|list|check|adopt] [options]",
        "Continuously copies the cluster's log, snapshots, config and files to an encrypted archive, from which\n"
        "`parley restore --archive` restores any point in time. Without a subcommand, it runs until SIGTERM.\n"
        "`parley serve` does that by itself.\n"
        "  init   create the key, test the archive, and add it to the config\n"
        "  list   print the times that can be restored\n"
        "  check  read every object, replay the log, and compare the result with the later bases\n"
        "  adopt  let a restored or salvaged cluster continue in the archive\n"
        "list and check need either --data, or --archive and --key. They exit with status 1 if they find damage.",
        options,
        &word,
        0,
        1
    };
    int code;
    if (cmd_args_parse(&args, argc, argv, &code) < 0) {
        return code;
    }
    mesh_log_setup("archive", MESH_ERROR);
    location.archive = to != NULL ? to : location.archive;
    if (strcmp(word, "init") == 0) {
        return location.archive != NULL
                   ? init(data, &location, keep_days)
                   : cmd_args_fail("--to is required: a directory on another disk, or a bucket URL");
    }
    if (strcmp(word, "list") == 0 || strcmp(word, "check") == 0) {
        return inspect(data, &location, strcmp(word, "check") == 0, temp);
    }
    if (strcmp(word, "run") != 0 && strcmp(word, "adopt") != 0) {
        return cmd_args_fail("unknown subcommand '%s' (usage: %s)", word, args.usage);
    }
    if (cmd_location_is_given(&location)) {
        return cmd_args_fail("this command uses the archive of the config; set that with `parley archive init`");
    }
    return strcmp(word, "run") == 0 ? cmd_archiver_run(data, supervised != NULL) : cmd_adopt_run(data, force != NULL);
}
