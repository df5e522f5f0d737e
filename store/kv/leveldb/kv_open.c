/* Opens a LevelDB database with the store's options and integrity checks, and writes to it. Used for both the live
 * database and the one that receives a snapshot. */
#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "mesh/base/num.h"
#include "mesh/os/file.h"
#include "mesh/os/permission.h"
#include "mesh/os/system.h"
#include "store/kv/files/kv_fault.h"
#include "store/kv/files/kv_files.h"
#include "store/kv/files/kv_table_filter.h"
#include "store/kv/leveldb/kv_disk.h"
#include "store/kv/leveldb/kv_leveldb.h"

/* The SSTable size is half of LevelDB's write buffer size, within these bounds. With large files, even a large replica
 * stays within max_open_files. A store with a small buffer gets small files, whose compactions need less free disk
 * space. */
#define KV_TABLE_MIN (2u * 1024 * 1024)
#define KV_TABLE_MAX (32u * 1024 * 1024)

/* Returns true if a LevelDB error message, "IO error: FILE: REASON", means that the disk cannot read an existing file.
 * That counts as corruption. A failed write produces the same message, so this function reads FILE to distinguish the
 * two cases. Also returns true if FILE is an SSTable and REASON is "Invalid argument", which means that the file was
 * truncated. */
static bool cannot_be_read(const char *message)
{
    static const char begin[] = "IO error: ";
    char file[STORE_KV_PATH];
    const char *end = strstr(message, ": Input/output error");
    const char *cut = strstr(message, ".ldb: Invalid argument");
    end = cut != NULL ? cut + 4 : end;
    size_t size = end != NULL && strncmp(message, begin, sizeof begin - 1) == 0 ? (size_t)(end - message) : 0;
    if (size < sizeof begin || size - sizeof begin + 2 > sizeof file) {
        return false;
    }
    snprintf(file, sizeof file, "%.*s", (int)(size - sizeof begin + 1), message + sizeof begin - 1);
    mesh_buf bytes = { 0 };
    bool bad = cut != NULL || (mesh_file_read(file, SIZE_MAX, &bytes) != MESH_OK && errno == EIO);
    mesh_buf_fini(&bytes);
    if (bad) {
        store_kv_fault_mark(file);
    }
    return bad;
}

static mesh_err error_of(const char *message)
{
    if (strstr(message, strerror(ENOSPC)) != NULL || strstr(message, strerror(EFBIG)) != NULL ||
        strstr(message, strerror(EDQUOT)) != NULL) {
        return MESH_NO_SPACE;
    }
    return strncmp(message, "Corruption", 10) == 0 || cannot_be_read(message) ? MESH_CORRUPT : MESH_IO;
}

mesh_err store_kv_leveldb_error(char *message)
{
    if (message == NULL) {
        return MESH_OK;
    }
    mesh_err err = error_of(message);
    leveldb_free(message);
    return err;
}

static mesh_err check_log(const char *path, store_kv_log_damage *damage, char *why, size_t why_size)
{
    mesh_err err = kv_log_check(path, why, why_size);
    if (err == MESH_CORRUPT && damage != NULL) {
        damage->found = true;
        snprintf(damage->why, sizeof damage->why, "%s", why);
        return MESH_OK;
    }
    return err;
}

/* Rejects a corrupt database that LevelDB would open. If CURRENT is missing, LevelDB would create a new database and
 * hide the existing data. store/kv/files/kv_files.h and kv_log.h describe the other checks. Errors: MESH_CORRUPT,
 * MESH_IO. */
static mesh_err check_files(const char *path, store_kv_log_damage *damage, char *why, size_t why_size)
{
    char name[STORE_KV_PATH];
    snprintf(name, sizeof name, "%s/CURRENT", path);
    if (access(name, F_OK) == 0) {
        mesh_err err = store_kv_files_check(path, why, why_size);
        return err == MESH_OK ? check_log(path, damage, why, why_size) : err;
    }
    char found[256];
    if (store_kv_files_any(path, found, sizeof found)) {
        snprintf(why, why_size, "%s/CURRENT is missing, but %s exists", path, found);
        return MESH_CORRUPT;
    }
    /* There are no data files, so LevelDB will create a new database. If the directory is unusable, LevelDB reports
     * that itself. */
    return MESH_OK;
}

/* Checks the permissions that LevelDB needs: write access to the directory and LOCK, and read access to the other
 * files. With files owned by another user or a read-only mount, LevelDB would fail later with a less helpful
 * message. */
static mesh_err check_permissions(const char *path, char *why, size_t why_size)
{
    char file[STORE_KV_PATH + 256];
    mesh_err err = MESH_OK;
    DIR *dir = opendir(path);
    if (dir == NULL && errno != ENOENT) {
        snprintf(why, why_size, "%s: %s", path, mesh_permission_strerror(path));
        return MESH_IO;
    }
    for (const struct dirent *e; dir != NULL && err == MESH_OK && (e = readdir(dir)) != NULL;) {
        bool write = strcmp(e->d_name, ".") == 0 || strcmp(e->d_name, "LOCK") == 0;
        bool read = store_kv_files_is_needed(e->d_name);
        snprintf(file, sizeof file, "%s/%s", path, write && e->d_name[0] == '.' ? "" : e->d_name);
        if ((write || read) && access(file, write ? R_OK | W_OK : R_OK) != 0 && errno != ENOENT) {
            snprintf(why, why_size, "%s: %s", file, strerror(errno));
            err = MESH_IO;
        }
    }
    if (dir != NULL) {
        closedir(dir);
    }
    return err;
}

static int tables_max(const store_kv_options *options, uint64_t table_memory)
{
    if (options->max_open_files != 0) {
        return options->max_open_files;
    }
    return store_kv_disk_tables_max(options->memory, table_memory, mesh_system_file_limit());
}

static void set_options(kv_database *base, const store_kv_options *options)
{
    base->table_bytes = mesh_min(mesh_max(options->write_buffer / 2, KV_TABLE_MIN), KV_TABLE_MAX);
    /* LevelDB reads the limit on open files once, in the process's first call of leveldb_options_create. */
    base->tables_max = (uint64_t)tables_max(options, store_kv_format_memory(base, base->table_bytes));
    base->block_cache = options->block_cache;
    base->options = leveldb_options_create();
    base->cache = leveldb_cache_create_lru((size_t)options->block_cache);
    base->bloom = store_kv_table_filter_policy(&base->is_v2);
    leveldb_options_set_create_if_missing(base->options, 1);
    leveldb_options_set_paranoid_checks(base->options, 1);
    leveldb_options_set_write_buffer_size(base->options, (size_t)options->write_buffer);
    base->write_buffer = options->write_buffer;
    base->write_buffer_max = options->write_buffer_max;
    leveldb_options_set_max_file_size(base->options, (size_t)base->table_bytes);
    leveldb_options_set_max_open_files(base->options, (int)base->tables_max);
    leveldb_options_set_cache(base->options, base->cache);
    leveldb_options_set_filter_policy(base->options, base->bloom);
    base->read = leveldb_readoptions_create();
    leveldb_readoptions_set_verify_checksums(base->read, 1);
    base->scan = leveldb_readoptions_create();
    leveldb_readoptions_set_verify_checksums(base->scan, 1);
    leveldb_readoptions_set_fill_cache(base->scan, 0);
    base->write = leveldb_writeoptions_create();
    leveldb_writeoptions_set_sync(base->write, 1);
}

static mesh_err open_leveldb(kv_database *base, const char *path, char *why, size_t why_size)
{
    char *message = NULL;
    base->db = leveldb_open(base->options, path, &message);
    if (message == NULL) {
        return MESH_OK;
    }
    const mesh_err err = error_of(message);
    if (strstr(message, "IO error: lock ") != NULL &&
        (strstr(message, strerror(EAGAIN)) != NULL || strstr(message, "already held") != NULL)) {
        snprintf(why, why_size, "%s " STORE_KV_IN_USE, path);
    } else if (err != MESH_CORRUPT || !store_kv_files_find_bad(path, why, why_size)) {
        snprintf(why, why_size, "%s", message);
    }
    leveldb_free(message);
    return err;
}

/* The manifest is read first, because LevelDB starts to compact as soon as it is open. */
static mesh_err open_and_repair(kv_database *base, const char *path, char *why, size_t why_size)
{
    store_kv_manifest before = { 0 };
    (void)!store_kv_manifest_update(&before, path); /* LevelDB reports an unreadable manifest */
    mesh_err err = open_leveldb(base, path, why, why_size);
    if (err == MESH_OK) {
        err = store_kv_split_keys_repair(base, &before, path);
        if (err != MESH_OK) {
            snprintf(why, why_size, "%s: the first write failed: %s", path, mesh_err_name(err));
        }
    }
    store_kv_manifest_fini(&before);
    return err;
}

mesh_err store_kv_database_open(kv_database *base, const char *path, const store_kv_options *options, char *why,
                                size_t why_size)
{
    *base = (kv_database){ 0 };
    mesh_err err = check_permissions(path, why, why_size);
    err = err == MESH_OK ? store_kv_fault_check(path, why, why_size) : err;
    err = err == MESH_OK ? check_files(path, options->log_damage, why, why_size) : err;
    if (err != MESH_OK) {
        return err;
    }
    store_kv_format_open(base, path);
    set_options(base, options);
    pthread_mutex_init(&base->write_lock, NULL);
    err = options->read_only ? open_leveldb(base, path, why, why_size) : open_and_repair(base, path, why, why_size);
    if (err != MESH_OK) {
        store_kv_database_close(base);
    }
    return err;
}

mesh_err store_kv_database_write(kv_database *base, leveldb_writebatch_t *batch)
{
    pthread_mutex_lock(&base->write_lock);
    if (base->write_error == MESH_OK) {
        char *message = NULL;
        leveldb_write(base->db, base->write, batch, &message);
        base->write_error = store_kv_leveldb_error(message);
    }
    const mesh_err err = base->write_error;
    pthread_mutex_unlock(&base->write_lock);
    return err;
}

void store_kv_database_close(kv_database *base)
{
    if (base->options == NULL) {
        return;
    }
    if (base->db != NULL) {
        leveldb_close(base->db);
    }
    store_kv_format_close(base);
    leveldb_writeoptions_destroy(base->write);
    leveldb_readoptions_destroy(base->scan);
    leveldb_readoptions_destroy(base->read);
    pthread_mutex_destroy(&base->write_lock);
    leveldb_options_destroy(base->options);
    leveldb_filterpolicy_destroy(base->bloom);
    leveldb_cache_destroy(base->cache);
    *base = (kv_database){ 0 };
}
