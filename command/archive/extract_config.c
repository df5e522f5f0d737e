/* Writes the config and the secrets of an extraction, and points the config to the archive that is being restored. */
#include <stdlib.h>

#include "command/archive/config_copy.h"
#include "command/archive/extract_job.h"
#include "command/backup/backup_files.h"
#include "command/backup/contents.h"
#include "command/node/account.h"
#include "command/node/args.h"
#include "command/node/conf_text.h"
#include "store/kv/kv_rows.h"

#define FILE_MAX (1024u * 1024)
#define DAY_MS 86400000

/* The files that the options of the restore name. Only the first belongs to an archive in a directory. */
static const struct {
    const char *setting, *row;
} files[] = { { "backup.key_file", "secrets/backup.key_file" },
              { "backup.s3_key_file", "secrets/backup.s3_key_file" },
              { "backup.s3_ca_file", "files/backup.s3_ca_file" } };
#define N_FILES (sizeof files / sizeof *files)

static mesh_slice slice_of(const char *text)
{
    return (mesh_slice){ (const uint8_t *)text, strlen(text) };
}

static bool is_named(mesh_slice name, const char *text)
{
    return name.size == strlen(text) && memcmp(name.data, text, name.size) == 0;
}

/* Appends the text of the config in `rows`, and a NUL. Returns false if there is none. */
static bool read_text(mesh_slice rows, mesh_buf *text)
{
    for (mesh_slice name, value; store_kv_rows_next(&rows, &name, &value) == MESH_OK;) {
        if (is_named(name, CMD_CONTENTS_CONF)) {
            mesh_buf_put(text, value.data, value.size);
            mesh_buf_put(text, "", 1);
            return true;
        }
    }
    return false;
}

/* ---- the archive's location ---- */

static void set_or_remove(mesh_buf *text, const char *setting, const char *value)
{
    if (value[0] != '\0') {
        cmd_conf_text_set(text, setting, value);
    } else {
        cmd_conf_text_remove(text, setting);
    }
}

static void point_to_bucket(const mesh_conf *given, mesh_buf *text)
{
    static const char *const settings[] = { "backup.dir", "backup.s3_url", "backup.s3_prefix", "backup.s3_region",
                                            "backup.s3_credentials" };
    for (size_t i = 0; i < sizeof settings / sizeof *settings; i++) {
        const bool is_given = mesh_conf_is_explicit(given, settings[i]);
        set_or_remove(text, settings[i], is_given ? mesh_conf_str(given, settings[i]) : "");
    }
    for (size_t i = 1; i < N_FILES; i++) {
        const bool is_given = mesh_conf_str(given, files[i].setting)[0] != '\0';
        set_or_remove(text, files[i].setting, is_given ? files[i].setting : "");
    }
}

/* Returns true if the text now names another bucket. A directory does not replace a bucket, because it may only be a
 * download of it. */
static bool point_to_archive(const mesh_conf *given, mesh_buf *text)
{
    char dir[MESH_SETTING_MAX + 1], url[MESH_SETTING_MAX + 1], prefix[MESH_SETTING_MAX + 1];
    (void)cmd_conf_text_get((const char *)text->data, "backup.dir", dir);
    (void)cmd_conf_text_get((const char *)text->data, "backup.s3_url", url);
    (void)cmd_conf_text_get((const char *)text->data, "backup.s3_prefix", prefix);
    const char *given_url = mesh_conf_str(given, "backup.s3_url");
    if (given_url[0] == '\0') {
        if (dir[0] != '\0') {
            cmd_conf_text_set(text, "backup.dir", mesh_conf_str(given, "backup.dir"));
        }
        return false;
    }
    const bool is_same = strcmp(url, given_url) == 0 && strcmp(prefix, mesh_conf_str(given, "backup.s3_prefix")) == 0;
    if (is_same || (dir[0] == '\0' && url[0] == '\0')) {
        return false;
    }
    point_to_bucket(given, text);
    return true;
}

static bool add_file(const char *path, const char *row, mesh_buf *rows)
{
    mesh_buf bytes = { 0 };
    cmd_account_begin_read();
    const bool ok = mesh_file_read(path, FILE_MAX, &bytes) == MESH_OK || cmd_extract_files_fail(path);
    cmd_account_end_read();
    store_kv_rows_put(rows, slice_of(row), mesh_buf_slice(&bytes));
    mesh_buf_fini(&bytes);
    return ok;
}

/* Copies the rows, with the location and the keys that the restore was given. */
static bool complete_rows(const mesh_conf *given, mesh_slice rows, mesh_buf *out)
{
    mesh_buf text = { 0 };
    const size_t n_files = read_text(rows, &text) && point_to_archive(given, &text) ? N_FILES : 1;
    for (mesh_slice name, value; store_kv_rows_next(&rows, &name, &value) == MESH_OK;) {
        bool is_replaced = false;
        for (size_t i = 0; i < n_files; i++) {
            is_replaced |= is_named(name, files[i].row);
        }
        if (is_named(name, CMD_CONTENTS_CONF)) {
            store_kv_rows_put(out, name, (mesh_slice){ text.data, text.size - 1 });
        } else if (!is_replaced) {
            store_kv_rows_put(out, name, value);
        }
    }
    mesh_buf_fini(&text);
    bool ok = true;
    for (size_t i = 0; i < n_files && ok; i++) {
        const char *path = mesh_conf_str(given, files[i].setting);
        ok = path[0] == '\0' || add_file(path, files[i].row, out);
    }
    return ok;
}

/* ---- the config of the restored time ---- */

static bool write_earlier(const cmd_extract_job *j)
{
    char path[MESH_FILE_PATH];
    mesh_buf rows = { 0 }, text = { 0 };
    bool ok = true;
    if (cmd_config_copy_read_at(j->catalog.storage, j->cut_ms, &rows) == MESH_IO) {
        cmd_args_fail("restore failed: %s", cmd_storage_why(j->catalog.storage));
        ok = false;
    } else if (read_text(mesh_buf_slice(&rows), &text)) {
        cmd_contents_path(path, "%s/" CMD_EXTRACT_EARLIER_CONF, j->e->dir);
        ok = mesh_file_write(path, 0600, (mesh_slice){ text.data, text.size - 1 }) == MESH_OK ||
             cmd_extract_files_fail(path);
    } else {
        fprintf(stderr, "parley: warning: the archive lacks the config of that time, so later changes of settings are "
                        "unknown\n");
    }
    mesh_buf_fini(&rows);
    mesh_buf_fini(&text);
    return ok;
}

/* ---- the newest config ---- */

static void warn_of_config(void *arg, const char *what)
{
    (void)arg;
    fprintf(stderr, "parley: warning: %s; an earlier config may have keys that were revoked since\n", what);
}

static bool remove_previous(const char *dir)
{
    static const char *const names[] = { "manifest", "secrets", "files", CMD_CONTENTS_CONF, CMD_EXTRACT_EARLIER_CONF };
    char path[MESH_FILE_PATH];
    bool ok = true;
    for (size_t i = 0; i < sizeof names / sizeof *names && ok; i++) {
        ok = cmd_backup_files_remove(cmd_contents_path(path, "%s/%s", dir, names[i]));
    }
    return ok;
}

static void note_cold_bucket(const cmd_extract_job *j, const mesh_conf *conf, FILE *contents)
{
    char date[CMD_CONTENTS_DATE];
    const int64_t age_days = j->e->at_ms != 0 ? (mesh_clock_now().wall - (mesh_ms)j->cut_ms) / DAY_MS : 0;
    fprintf(contents, "missing " CMD_CONTENTS_COLD_UNTIL "%s\n",
            cmd_contents_date(date, mesh_conf_int(conf, "cold.trash_days") - age_days));
}

mesh_conf *cmd_extract_config_write(const cmd_extract_job *j)
{
    const cmd_extract *e = j->e;
    const cmd_config_copy_search search = { .at_ms = j->cut_ms != 0 ? j->cut_ms : UINT64_MAX,
                                            .newest_ms = j->catalog.owner != NULL ? j->catalog.owner->config_ms : 0,
                                            .damaged = warn_of_config };
    mesh_buf archived = { 0 }, rows = { 0 };
    mesh_conf *conf = NULL;
    FILE *contents = NULL;
    if (cmd_config_copy_find(j->catalog.storage, &search, &archived) != MESH_OK) {
        cmd_args_fail("restore failed: %s", cmd_storage_why(j->catalog.storage));
    } else if (complete_rows(e->conf, mesh_buf_slice(&archived), &rows) && remove_previous(e->dir) &&
               (contents = cmd_extract_files_open_contents(e->dir, "we")) != NULL) {
        conf = cmd_config_copy_extract(mesh_buf_slice(&rows), e->dir, contents);
    }
    if (conf != NULL && mesh_conf_str(conf, "cold.s3_url")[0] != '\0') {
        note_cold_bucket(j, conf, contents);
    }
    if (contents != NULL && !cmd_extract_files_close_contents(contents)) {
        mesh_conf_destroy(&conf);
    }
    if (conf != NULL && e->at_ms != 0 && !write_earlier(j)) {
        mesh_conf_destroy(&conf);
    }
    mesh_buf_fini(&archived);
    mesh_buf_fini(&rows);
    return conf;
}
