/* Bundles the config with the files that it refers to, and unpacks such a bundle. */
#include "command/archive/config_copy.h"

#include <errno.h>
#include <inttypes.h>
#include <sodium.h>
#include <stdlib.h>
#include <unistd.h>

#include "command/backup/conf_files.h"
#include "command/backup/contents.h"
#include "command/backup/media.h"
#include "command/node/args.h"
#include "command/node/conf_text.h"
#include "mesh/base/num.h"
#include "mesh/conf/environment.h"
#include "mesh/conf/notes.h"
#include "mesh/msg/owner.h"
#include "mesh/os/log.h"
#include "mesh/os/permission.h"
#include "mesh/text/utf8.h"
#include "store/kv/kv_rows.h"

#define DIR_NAME "config/"
#define MISSING "missing"
#define FILE_MAX (1024u * 1024)
#define READ_AGAIN_MS (3600 * 1000)
#define FIRST_LATE_MS (2 * 60 * 1000)      /* the first copy may be dated this long after the first base */
#define KIND_AT (sizeof DIR_NAME - 1 + 13) /* where -SHARDS-CLUSTER starts in a name */

static mesh_slice slice_of(const char *text)
{
    return (mesh_slice){ (const uint8_t *)text, strlen(text) };
}

static uint64_t time_of(const store_cold_object *object)
{
    return strtoull(object->name + strlen(DIR_NAME), NULL, 10);
}

static const char *kind_of(const store_cold_object *object)
{
    return object->name + mesh_min(KIND_AT, strlen(object->name));
}

/* Returns the position of the last copy from at_ms or before, or 0 if there is none. */
static size_t position_at(const cmd_storage_listing *listing, uint64_t at_ms)
{
    size_t i = 0;
    while (i + 1 < listing->n && time_of(&listing->objects[i + 1]) <= at_ms) {
        i++;
    }
    return i;
}

/* *previous_ms_p is 0 if the previous copy is unknown. */
static mesh_err get(cmd_storage *storage, const store_cold_object *object, uint64_t *previous_ms_p, mesh_slice *rows)
{
    const Store__ArchiveOwner *header = NULL;
    mesh_arena *arena = mesh_arena_new();
    const mesh_err err =
        cmd_storage_get_message(storage, object->name, &store__archive_owner__descriptor, arena, &header, rows);
    *previous_ms_p = err == MESH_OK ? header->config_ms : 0;
    mesh_arena_destroy(&arena);
    return err;
}

static mesh_err fail_missing(cmd_storage *storage, uint64_t time_ms)
{
    return cmd_storage_fail(storage, MESH_NOT_FOUND, DIR_NAME "%013" PRIu64 "-* is missing", time_ms);
}

static mesh_err check_first(cmd_storage *storage, const cmd_storage_listing *listing, uint64_t at_ms)
{
    if (listing->n > 0 && time_of(&listing->objects[0]) <= at_ms + FIRST_LATE_MS) {
        return MESH_OK;
    }
    return cmd_storage_fail(storage, MESH_NOT_FOUND, DIR_NAME " lacks the copy for the oldest base");
}

/* ---- archiving ---- */

static void add_missing(mesh_buf *rows, const char *what, const char *why)
{
    char text[MESH_FILE_PATH];
    store_kv_rows_put(rows, slice_of(MISSING), slice_of(cmd_contents_path(text, "%s: %s", what, why)));
}

typedef struct bundle {
    mesh_buf rows;
    mesh_slice previous;
} bundle;

/* A file that cannot be read counts as a secret, so the previous copy may have it in the other directory. */
static bool add_previous(bundle *b, const char *name)
{
    const size_t n = strlen(name);
    for (mesh_slice rest = b->previous, key, value; store_kv_rows_next(&rest, &key, &value) == MESH_OK;) {
        if (key.size > n && key.data[key.size - n - 1] == '/' && memcmp(key.data + key.size - n, name, n) == 0) {
            store_kv_rows_put(&b->rows, key, value);
            return true;
        }
    }
    return false;
}

static void add_file(void *arg, const cmd_conf_file *file)
{
    bundle *b = arg;
    mesh_buf *rows = &b->rows, bytes = { 0 };
    char name[MESH_FILE_PATH];
    if (strcmp(file->name, "backup.key_file") == 0) {
        return; /* a restore is given that key */
    }
    mesh_err err = mesh_file_read(file->path, FILE_MAX, &bytes);
    if (err == MESH_OK && rows->size + bytes.size > STORE_ARCHIVE_OBJECT_MAX - FILE_MAX) {
        err = MESH_TOO_BIG;
    }
    if (err == MESH_OK) {
        store_kv_rows_put(rows, slice_of(cmd_contents_path(name, "%s/%s", file->dir, file->name)),
                          mesh_buf_slice(&bytes));
    } else if (file->need != CMD_CONF_FILE_OPTIONAL || err != MESH_NOT_FOUND) {
        const char *why = err == MESH_TOO_BIG ? "it is too large" : strerror(errno);
        if (!add_previous(b, file->name) && file->need != CMD_CONF_FILE_NODE_KEY) {
            add_missing(rows, cmd_contents_path(name, "%s (%s)", file->name, file->path), why);
        }
    }
    mesh_buf_fini(&bytes);
}

/* The rows are useless without the cluster's name and hash key, so those are included even from the environment. */
static void add_conf(mesh_buf *rows, const mesh_conf *conf, mesh_slice saved)
{
    mesh_buf text = { 0 };
    const mesh_setting *setting;
    mesh_buf_put(&text, saved.data, saved.size);
    mesh_buf_put(&text, "", 1);
    for (unsigned i = 0; (setting = mesh_conf_setting(i)) != NULL; i++) {
        char variable[MESH_VARIABLE_SIZE];
        if (!cmd_conf_files_lack(setting->name, variable)) {
            continue;
        }
        if (strncmp(setting->name, "cluster.", 8) == 0 && (setting->flags & MESH_FACT_LOCAL) == 0) {
            cmd_conf_text_set(&text, setting->name, mesh_conf_str(conf, setting->name));
        } else {
            add_missing(rows, variable, "set in the environment, not in the config");
        }
    }
    const mesh_note *note;
    for (size_t i = 0; (note = mesh_notes_get(conf, MESH_NOTE_HOOK_VARIABLE, i)) != NULL; i++) {
        add_missing(rows, note->name, "set in the environment, not in the config");
    }
    store_kv_rows_put(rows, slice_of(CMD_CONTENTS_CONF), (mesh_slice){ text.data, text.size - 1 });
    mesh_buf_fini(&text);
}

static void log_missing(mesh_slice rows)
{
    for (mesh_slice key, value; store_kv_rows_next(&rows, &key, &value) == MESH_OK;) {
        char text[MESH_FILE_PATH];
        if (key.size == strlen(MISSING) && memcmp(key.data, MISSING, key.size) == 0) {
            mesh_log(MESH_WARN, "archive_lacks", "what=%s next=%s",
                     cmd_contents_path(text, "%.*s", (int)value.size, (const char *)value.data),
                     "keep it elsewhere; a restore will ask for it");
        }
    }
}

static mesh_err read_newest(cmd_config_copy *copy, cmd_storage *storage)
{
    cmd_storage_listing listing;
    mesh_slice rows;
    mesh_err err = cmd_storage_list(storage, DIR_NAME, &listing);
    if (listing.n > 0) {
        const store_cold_object *newest = &listing.objects[listing.n - 1];
        err = get(storage, newest, &copy->previous_ms, &rows);
        copy->time_ms = err != MESH_IO ? time_of(newest) : 0;
        if (err == MESH_OK) {
            mesh_utf8_format(copy->name.s, sizeof copy->name.s, "%s", newest->name);
            mesh_buf_put(&copy->rows, rows.data, rows.size);
        }
    }
    free(listing.objects);
    return err == MESH_IO ? err : MESH_OK;
}

void cmd_config_copy_fini(cmd_config_copy *copy)
{
    if (copy->rows.size > 0) {
        sodium_memzero(copy->rows.data, copy->rows.size);
    }
    mesh_buf_fini(&copy->rows);
}

static mesh_buf collect(const cmd_config_copy_source *source, mesh_slice previous)
{
    char path[MESH_FILE_PATH], key[MESH_FILE_PATH];
    bundle b = { .previous = previous };
    add_conf(&b.rows, source->conf, source->text);
    cmd_conf_files_each(source->conf, source->data, add_file, &b);
    const char *media = cmd_media_path(source->conf, source->data, path);
    if (media[0] != '\0') {
        cmd_contents_path(key, "%s/key", media);
        add_file(&b, &(cmd_conf_file){ key, "secrets", "media.key", CMD_CONF_FILE_REQUIRED });
    } else {
        (void)add_previous(&b, "media.key"); /* `parley serve` knows its directory only while that exists */
    }
    return b.rows;
}

static mesh_err put_object(cmd_storage *storage, const char *name, uint64_t previous_ms, const mesh_buf *rows)
{
    Store__ArchiveOwner header = STORE__ARCHIVE_OWNER__INIT;
    header.config_ms = previous_ms;
    return cmd_storage_put_message(storage, name, &header, mesh_buf_slice(rows));
}

static mesh_err repair(cmd_config_copy *copy, cmd_storage *storage, uint64_t now_ms)
{
    mesh_slice plain;
    const bool reads = llabs((mesh_ms)(now_ms - copy->read_ms)) >= READ_AGAIN_MS;
    mesh_err err = reads ? cmd_storage_get(storage, copy->name.s, &plain) : cmd_storage_probe(storage, copy->name.s);
    if (cmd_storage_is_damage(err)) {
        mesh_log(MESH_WARN, "archive_damaged", "what=%s next=%s", cmd_storage_why(storage),
                 "the archiver writes it again; check that no lifecycle rule expires the archive's objects");
        err = put_object(storage, copy->name.s, copy->previous_ms, &copy->rows);
    }
    if (err == MESH_OK && reads) {
        copy->read_ms = now_ms;
    }
    return err;
}

/* Makes `rows` the newest copy, and leaves the previous rows there. Its time is at least `time_ms`. */
static mesh_err put(cmd_config_copy *copy, cmd_storage *storage, const mesh_conf *conf, uint64_t time_ms,
                    mesh_buf *rows)
{
    store_archive_name name = { "" };
    time_ms = mesh_max(copy->time_ms + 1, time_ms);
    mesh_utf8_format(name.s, sizeof name.s, DIR_NAME "%013" PRIu64 "-%04zu-%08" PRIx32, time_ms, mesh_conf_shards(conf),
                     mesh_owner_cluster(mesh_conf_hash_key(conf)));
    const mesh_err err = put_object(storage, name.s, copy->time_ms, rows);
    if (err == MESH_OK) {
        const mesh_buf previous = copy->rows;
        copy->rows = *rows;
        *rows = previous;
        copy->previous_ms = copy->time_ms;
        copy->time_ms = time_ms;
        copy->awaits_base = false;
        copy->name = name;
        log_missing(mesh_buf_slice(&copy->rows));
    }
    return err;
}

static mesh_err put_if_due(cmd_config_copy *copy, cmd_storage *storage, const cmd_config_copy_source *source,
                           uint64_t now_ms)
{
    const mesh_conf *conf = source->conf;
    cmd_config_copy next = { .rows = collect(source, mesh_buf_slice(&copy->rows)) };
    mesh_err err = MESH_OK;
    if (access(mesh_conf_path(conf), R_OK) != 0) { /* the optional files may have vanished with it */
        err = cmd_storage_fail(storage, MESH_CLOSED, "%s: %s", mesh_conf_path(conf),
                               mesh_permission_strerror(mesh_conf_path(conf)));
    } else if (next.rows.size != copy->rows.size || memcmp(next.rows.data, copy->rows.data, next.rows.size) != 0) {
        err = put(copy, storage, conf, now_ms, &next.rows);
    } else if (copy->awaits_base || (copy->bases != 0 && source->bases != copy->bases)) {
        /* It is dated just after its twin. A clock that jumps ahead causes a base, and must not date all later copies.
         */
        err = put(copy, storage, conf, 0, &next.rows);
    }
    if (err == MESH_OK) {
        copy->bases = source->bases;
    }
    cmd_config_copy_fini(&next);
    return err;
}

mesh_err cmd_config_copy_update(cmd_config_copy *copy, cmd_storage *storage, const cmd_config_copy_source *source,
                                uint64_t now_ms)
{
    mesh_err err = MESH_OK;
    if (copy->time_ms == 0) {
        err = read_newest(copy, storage);
        copy->awaits_base = copy->rows.size > 0 && source->bases == 0;
    } else if (copy->rows.size > 0) {
        err = repair(copy, storage, now_ms);
    }
    if (err != MESH_OK || (copy->rows.size > 0 && source->bases == 0)) {
        return err;
    }
    return put_if_due(copy, storage, source, now_ms);
}

void cmd_config_copy_distrust(cmd_config_copy *copy)
{
    copy->read_ms = 0;
}

/* Returns when the oldest base was begun, or 0 if there is none. */
static uint64_t oldest_base_ms(const cmd_catalog *catalog)
{
    uint64_t oldest_ms = 0;
    for (size_t i = 0; i < catalog->n_runs; i++) {
        const cmd_catalog_run *run = &catalog->runs[i];
        if (run->has_base && (oldest_ms == 0 || run->id.id < oldest_ms)) {
            oldest_ms = run->id.id;
        }
    }
    return oldest_ms;
}

mesh_err cmd_config_copy_review(const cmd_catalog *catalog, void (*damaged)(void *arg, const char *what), void *arg)
{
    cmd_storage *storage = catalog->storage;
    const uint64_t from_ms = oldest_base_ms(catalog);
    cmd_storage_listing listing;
    mesh_err err = cmd_storage_list(storage, DIR_NAME, &listing);
    if (err == MESH_OK && listing.n > 0 && from_ms != 0 && check_first(storage, &listing, from_ms) != MESH_OK) {
        damaged(arg, cmd_storage_why(storage));
    }
    for (size_t i = 0; err != MESH_IO && i < listing.n; i++) {
        uint64_t previous_ms;
        mesh_slice rows;
        err = get(storage, &listing.objects[i], &previous_ms, &rows);
        if (cmd_storage_is_damage(err) && i + 1 < listing.n) {
            damaged(arg, cmd_storage_why(storage));
        }
        if (i > 0 && previous_ms > time_of(&listing.objects[i - 1]) && time_of(&listing.objects[i]) > from_ms) {
            (void)fail_missing(storage, previous_ms);
            damaged(arg, cmd_storage_why(storage));
        }
    }
    free(listing.objects);
    return err == MESH_IO ? err : MESH_OK;
}

mesh_err cmd_config_copy_is_of_cluster(cmd_storage *storage, const mesh_conf *conf, bool *is_same_p)
{
    cmd_storage_listing listing;
    const mesh_err err = cmd_storage_list(storage, DIR_NAME, &listing);
    const char *cluster = listing.n > 0 ? strrchr(listing.objects[listing.n - 1].name, '-') : NULL;
    *is_same_p = cluster != NULL && strtoul(cluster + 1, NULL, 16) == mesh_owner_cluster(mesh_conf_hash_key(conf));
    free(listing.objects);
    return err;
}

mesh_err cmd_config_copy_expire(cmd_storage *storage, uint64_t before_ms)
{
    cmd_storage_listing listing;
    mesh_err err = cmd_storage_list(storage, DIR_NAME, &listing);
    for (size_t i = 0; err == MESH_OK && i + 2 < listing.n && time_of(&listing.objects[i + 1]) < before_ms; i++) {
        err = cmd_storage_delete(storage, listing.objects[i].name);
    }
    free(listing.objects);
    return err;
}

/* ---- restoring ---- */

mesh_err cmd_config_copy_find(cmd_storage *storage, const cmd_config_copy_search *search, mesh_buf *rows)
{
    cmd_storage_listing listing;
    mesh_err err = cmd_storage_list(storage, DIR_NAME, &listing);
    const size_t then = position_at(&listing, search->at_ms);
    if (err == MESH_OK && (listing.n > 0 ? time_of(&listing.objects[listing.n - 1]) : 0) < search->newest_ms) {
        (void)fail_missing(storage, search->newest_ms);
        search->damaged(search->arg, cmd_storage_why(storage));
    }
    for (size_t i = listing.n; i > 0 && err == MESH_OK; i--) {
        const store_cold_object *object = &listing.objects[i - 1];
        const bool fits = rows->size == 0 && strcmp(kind_of(object), kind_of(&listing.objects[then])) == 0;
        mesh_slice body;
        err = fits || search->reads_all ? cmd_storage_get_message(storage, object->name, NULL, NULL, NULL, &body) : err;
        if (err == MESH_OK && fits) {
            mesh_buf_put(rows, body.data, body.size);
        } else if (cmd_storage_is_damage(err)) {
            search->damaged(search->arg, cmd_storage_why(storage));
            err = MESH_OK;
        }
    }
    free(listing.objects);
    return err == MESH_OK && rows->size == 0
               ? cmd_storage_fail(storage, MESH_NOT_FOUND, DIR_NAME " has no intact copy of the config")
               : err;
}

mesh_err cmd_config_copy_read_at(cmd_storage *storage, uint64_t at_ms, mesh_buf *rows)
{
    cmd_storage_listing listing;
    mesh_slice body;
    uint64_t previous_ms = 0;
    mesh_err err = cmd_storage_list(storage, DIR_NAME, &listing);
    const size_t then = position_at(&listing, at_ms);
    if (err == MESH_OK) {
        err = check_first(storage, &listing, at_ms);
    }
    if (err == MESH_OK && then + 1 < listing.n &&
        get(storage, &listing.objects[then + 1], &previous_ms, &body) == MESH_IO) {
        err = MESH_IO;
    }
    if (err == MESH_OK && previous_ms > time_of(&listing.objects[then]) && previous_ms <= at_ms) {
        err = fail_missing(storage, previous_ms);
    }
    if (err == MESH_OK) {
        err = get(storage, &listing.objects[then], &previous_ms, &body);
    }
    if (err == MESH_OK) {
        mesh_buf_put(rows, body.data, body.size);
    }
    free(listing.objects);
    return err;
}

static bool write_row(const char *dir, const char *name, mesh_slice bytes, FILE *contents)
{
    char path[MESH_FILE_PATH], parent[MESH_FILE_PATH];
    if (strcmp(name, MISSING) == 0) {
        return contents == NULL || fprintf(contents, "missing %.*s\n", (int)bytes.size, (const char *)bytes.data) > 0;
    }
    if (contents == NULL && strcmp(name, CMD_CONTENTS_CONF) != 0) {
        return true;
    }
    cmd_contents_path(path, "%s/%s", dir, name);
    cmd_contents_path(parent, "%.*s", (int)(strlen(dir) + 1 + (strchr(name, '/') != NULL ? strcspn(name, "/") : 0)),
                      path);
    errno = EINVAL;
    const bool ok = strstr(name, "..") == NULL && mesh_file_make_dirs(parent) == MESH_OK &&
                    mesh_file_write(path, 0600, bytes) == MESH_OK &&
                    (contents == NULL || cmd_contents_add(contents, dir, name));
    if (!ok) {
        cmd_args_fail("%s: %s", path, mesh_permission_strerror(path));
    }
    return ok;
}

static void ignore(void *arg, const char *setting)
{
    (void)arg;
    (void)setting;
}

mesh_conf *cmd_config_copy_extract(mesh_slice rows, const char *dir, FILE *contents)
{
    char text[MESH_FILE_PATH], why[512] = "";
    for (mesh_slice key, value; store_kv_rows_next(&rows, &key, &value) == MESH_OK;) {
        if (!write_row(dir, cmd_contents_path(text, "%.*s", (int)key.size, (const char *)key.data), value, contents)) {
            return NULL;
        }
    }
    mesh_conf *conf = mesh_conf_new();
    cmd_contents_path(text, "%s/" CMD_CONTENTS_CONF, dir);
    if (mesh_conf_load_known(conf, text, ignore, NULL, why, sizeof why) != MESH_OK) {
        cmd_args_fail("the archived config is invalid: %s", why);
        mesh_conf_destroy(&conf);
    } else if (mesh_conf_shards(conf) == 0) {
        cmd_args_fail("the archived config is invalid: it has no store");
        mesh_conf_destroy(&conf);
    }
    return conf;
}
