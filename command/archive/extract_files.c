/* Writes the config, the files and the list of undone removals of an extraction. */
#include "command/archive/extract_files.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <unistd.h>

#include "command/archive/config_copy.h"
#include "command/archive/extract_shard.h"
#include "command/archive/mirror.h"
#include "command/archive/point_in_time.h"
#include "command/archive/undone.h"
#include "command/backup/backup_files.h"
#include "command/backup/contents.h"
#include "command/backup/workers.h"
#include "command/node/account.h"
#include "command/node/args.h"
#include "command/node/conf_text.h"
#include "mesh/array.h"
#include "mesh/permission.h"
#include "store/kv/kv_rows.h"

#define FILE_WORKERS 8 /* they mostly wait for the archive */
#define PROGRESS_MS 5000

static bool failed(const char *path)
{
    cmd_args_fail("restore failed: %s: %s", path, mesh_permission_strerror(path));
    return false;
}

static FILE *open_contents(const char *dir, const char *mode)
{
    char path[MESH_FILE_PATH];
    FILE *file = fopen(cmd_contents_path(path, "%s/" CMD_CONTENTS_LIST, dir), mode);
    if (file == NULL) {
        (void)failed(path);
    }
    return file;
}

static bool close_contents(FILE *file)
{
    return (ferror(file) | fclose(file)) == 0 || failed(CMD_CONTENTS_LIST);
}

/* ---- the config ---- */

static void warn_of_config(void *arg, const char *what)
{
    (void)arg;
    fprintf(stderr, "parley: warning: %s; an earlier config may have keys that were revoked since\n", what);
}

/* Adds the archive's key, and points the config to the directory in which the archive is now. */
static bool complete_config(const cmd_extract *e, mesh_slice rows, mesh_buf *out)
{
    static const char key_name[] = "secrets/backup.key_file";
    const char *dir = mesh_conf_str(e->conf, "backup.dir"), *key_file = mesh_conf_str(e->conf, "backup.key_file");
    mesh_buf bytes = { 0 };
    for (mesh_slice name, value; store_kv_rows_next(&rows, &name, &value) == MESH_OK;) {
        char old[MESH_SETTING_MAX + 1];
        mesh_buf_clear(&bytes);
        mesh_buf_put(&bytes, value.data, value.size);
        mesh_buf_put(&bytes, "", 1);
        if (name.size == strlen(CMD_CONTENTS_CONF) && memcmp(name.data, CMD_CONTENTS_CONF, name.size) == 0 &&
            dir[0] != '\0' && cmd_conf_text_get((const char *)bytes.data, "backup.dir", old) && old[0] != '\0') {
            cmd_conf_text_set(&bytes, "backup.dir", dir);
        }
        store_kv_rows_put(out, name, (mesh_slice){ bytes.data, bytes.size - 1 });
    }
    mesh_buf_clear(&bytes);
    cmd_account_begin_read();
    const bool ok = mesh_file_read(key_file, MESH_FILE_PATH, &bytes) == MESH_OK || failed(key_file);
    cmd_account_end_read();
    store_kv_rows_put(out, (mesh_slice){ (const uint8_t *)key_name, strlen(key_name) }, mesh_buf_slice(&bytes));
    mesh_buf_fini(&bytes);
    return ok;
}

mesh_conf *cmd_extract_files_config(const cmd_extract *e, cmd_catalog *catalog, uint64_t at_ms)
{
    const cmd_config_copy_search search = { .at_ms = at_ms,
                                            .newest_ms = catalog->owner != NULL ? catalog->owner->config_ms : 0,
                                            .damaged = warn_of_config };
    mesh_buf archived = { 0 }, rows = { 0 };
    mesh_conf *conf = NULL;
    FILE *contents = NULL;
    if (cmd_config_copy_find(catalog->storage, &search, &archived) != MESH_OK) {
        cmd_args_fail("restore failed: %s", cmd_storage_why(catalog->storage));
    } else if (complete_config(e, mesh_buf_slice(&archived), &rows) && cmd_backup_files_clear(e->dir) &&
               (contents = open_contents(e->dir, "we")) != NULL) {
        conf = cmd_config_copy_extract(mesh_buf_slice(&rows), e->dir, contents);
    }
    if (conf != NULL && mesh_conf_str(conf, "cold.s3_url")[0] != '\0') {
        char date[CMD_CONTENTS_DATE];
        const int64_t age_days = e->at_ms != 0 ? (mesh_clock_now().wall - (mesh_ms)at_ms) / 86400000 : 0;
        fprintf(contents, "missing " CMD_CONTENTS_COLD_UNTIL "%s\n",
                cmd_contents_date(date, mesh_conf_int(conf, "cold.trash_days") - age_days));
    }
    if (contents != NULL && !close_contents(contents)) {
        mesh_conf_destroy(&conf);
    }
    mesh_buf_fini(&archived);
    mesh_buf_fini(&rows);
    return conf;
}

/* ---- uploaded files and segments ---- */

typedef struct copying {
    const cmd_extract *extract;
    bool has[CMD_MIRROR_KINDS];
    uint64_t *counts; /* shared; the files that each worker has written */
    mesh_ms printed_at;
    size_t worker;
    FILE *contents;
} copying;

static bool on_restored(void *arg, const char *path)
{
    const copying *c = arg;
    c->counts[c->worker]++;
    /* The workers append to one file, so each line must be a write of its own. */
    return cmd_contents_add(c->contents, c->extract->dir, path) && fflush(c->contents) == 0;
}

static void on_damaged(void *arg, const char *what)
{
    (void)arg;
    fprintf(stderr, "parley: warning: %s; its file is left out\n", what);
}

static int copy_shelves(void *arg, size_t worker)
{
    copying *c = arg;
    cmd_storage *storage = cmd_storage_new(c->extract->conf, NULL);
    c->worker = worker;
    c->contents = open_contents(c->extract->dir, "ae");
    mesh_err err = c->contents != NULL ? cmd_storage_read_key(storage) : MESH_CLOSED;
    for (cmd_mirror_kind kind = 0; kind < CMD_MIRROR_KINDS; kind++) {
        const cmd_mirror_restore restore = { kind,        c->extract->dir, (mesh_ms)c->extract->reached_ms,
                                             on_restored, on_damaged,      c };
        for (size_t i = worker; c->has[kind] && i < cmd_mirror_shelves(kind) && err == MESH_OK; i += FILE_WORKERS) {
            err = cmd_mirror_restore_shelf(&restore, storage, (unsigned)i);
        }
    }
    if (err != MESH_OK && c->contents != NULL) {
        cmd_args_fail("restore failed: %s", cmd_storage_why(storage));
    }
    cmd_storage_destroy(&storage);
    return c->contents == NULL || !close_contents(c->contents) || err != MESH_OK;
}

static void print_files(void *arg)
{
    copying *c = arg;
    uint64_t n = 0;
    for (size_t i = 0; i < FILE_WORKERS; i++) {
        n += c->counts[i];
    }
    if (mesh_clock_now().mono - c->printed_at >= PROGRESS_MS) {
        c->printed_at = mesh_clock_now().mono;
        fprintf(stderr, "files: %" PRIu64 " so far\n", n);
    }
}

bool cmd_extract_files_mirrors(const cmd_extract *e, const cmd_catalog *catalog)
{
    const Store__ArchiveOwner *owner = catalog->owner;
    char time[CMD_POINT_IN_TIME_SIZE], key[MESH_FILE_PATH];
    /* Without the owner object, only the listings tell which kinds of files there are. */
    copying c = { .extract = e,
                  .has = { owner == NULL || owner->has_media, owner == NULL || owner->has_cold },
                  .counts = cmd_workers_share(FILE_WORKERS * sizeof *c.counts),
                  .printed_at = mesh_clock_now().mono };
    if (owner != NULL && owner->files_ms + CMD_MIRROR_LAG_MS < e->reached_ms && (owner->has_media || owner->has_cold)) {
        fprintf(stderr, "parley: warning: the archive may lack files and segments from after %s\n",
                owner->files_ms != 0 ? cmd_point_in_time_format(time, (mesh_ms)owner->files_ms)
                                     : "its first copy began");
    }
    bool ok = true;
    if (access(cmd_contents_path(key, "%s/" CMD_CONTENTS_MEDIA_KEY, e->dir), F_OK) == 0 ||
        (owner != NULL && owner->has_media)) {
        FILE *contents = open_contents(e->dir, "ae");
        ok = contents != NULL && fputs("media\n", contents) != EOF && close_contents(contents);
    }
    ok = ok && cmd_workers_run(
                   &(cmd_workers){ "restore failed", FILE_WORKERS, FILE_WORKERS, copy_shelves, print_files, &c }) == 0;
    cmd_workers_unshare(c.counts, FILE_WORKERS * sizeof *c.counts);
    return ok;
}

/* ---- undone removals ---- */

typedef struct source {
    FILE *file;
    char *line; /* the next one; NULL at the end */
    size_t capacity;
} source;

static void advance(source *s)
{
    if (s->file == NULL || getline(&s->line, &s->capacity, s->file) < 0) {
        free(s->line);
        s->line = NULL;
    }
}

bool cmd_extract_files_undone(cmd_extract *e, size_t n_shards)
{
    static const size_t time_end = sizeof "{\"at\":\"" - 1 + CMD_POINT_IN_TIME_SIZE - 1;
    char path[STORE_BACKUP_PATH];
    source *sources = mesh_alloc(n_shards * sizeof *sources);
    for (size_t i = 0; i < n_shards; i++) {
        sources[i].file = fopen(cmd_extract_shard_file(path, e->dir, CMD_EXTRACT_UNDONE, i), "re");
        advance(&sources[i]);
    }
    FILE *out = fopen(cmd_contents_path(path, "%s/" CMD_UNDONE_FILE, e->dir), "we");
    for (source *first = sources; first != NULL;) {
        first = NULL;
        for (source *s = sources; s < sources + n_shards; s++) {
            first = s->line != NULL && (first == NULL || strncmp(s->line, first->line, time_end) < 0) ? s : first;
        }
        if (first != NULL) {
            e->n_undone += out != NULL && fputs(first->line, out) != EOF;
            advance(first);
        }
    }
    for (size_t i = 0; i < n_shards; i++) {
        if (sources[i].file != NULL) {
            (void)fclose(sources[i].file);
        }
    }
    free(sources);
    return (out != NULL && (ferror(out) | fclose(out)) == 0) || failed(path);
}
