/* Scans LevelDB's write-ahead logs and manifests to find corruption that LevelDB would miss. Used by store_kv_open
 * before LevelDB opens a database, and by salvage before it truncates a torn write. */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "mesh/base/buf.h"
#include "mesh/os/file.h"
#include "mesh/os/hard_link.h"
#include "store/kv/files/kv_files.h"
#include "store/kv/files/kv_manifest.h"
#include "store/kv/files/kv_records.h"

/* ---- the manifest ---- */

/* Returns the number of the first write-ahead log that the manifest still needs, or 0 if unknown. */
static uint64_t manifest_log_number(const char *path)
{
    store_kv_manifest manifest = { 0 };
    const uint64_t number = store_kv_manifest_update(&manifest, path) == MESH_OK ? manifest.log_number : 0;
    store_kv_manifest_fini(&manifest);
    return number;
}

/* Returns true if an SSTable is shorter than the size recorded in the manifest. LevelDB detects missing SSTables at
 * open, but a truncated one only when it reads the missing part. */
static bool find_cut_table(const char *path, char *why, size_t why_size)
{
    store_kv_manifest manifest = { 0 };
    bool found = false;
    (void)!store_kv_manifest_update(&manifest, path); /* LevelDB reports an unreadable manifest */
    for (size_t i = 0; i < manifest.n && !found; i++) {
        const store_kv_table_file *table = manifest.files[i];
        char file[4096];
        struct stat st;
        snprintf(file, sizeof file, "%s/%06llu.ldb", path, (unsigned long long)table->number);
        if (stat(file, &st) == 0 && (uint64_t)st.st_size < table->size) {
            snprintf(why, why_size, "%s: truncated to %llu of %llu bytes", file, (unsigned long long)st.st_size,
                     (unsigned long long)table->size);
            found = true;
        }
    }
    store_kv_manifest_fini(&manifest);
    return found;
}

/* ---- the files of a database ---- */

uint64_t store_kv_files_log_of(const char *name)
{
    char *end;
    uint64_t n = strtoull(name, &end, 10);
    return end != name && strcmp(end, ".log") == 0 ? n : 0;
}

void store_kv_files_logs(const char *path, store_kv_files_range *logs)
{
    struct dirent **names;
    int n = scandir(path, &names, NULL, alphasort);
    *logs = (store_kv_files_range){ .first = manifest_log_number(path) };
    for (int i = 0; i < n; i++) {
        char file[4096];
        struct stat st;
        uint64_t number = store_kv_files_log_of(names[i]->d_name);
        snprintf(file, sizeof file, "%s/%s", path, names[i]->d_name);
        if (number > logs->newest && stat(file, &st) == 0 && st.st_size > 0) {
            logs->newest = number;
        }
        free(names[i]);
    }
    if (n >= 0) {
        free(names);
    }
}

static bool has_suffix(const char *name, const char *suffix)
{
    size_t n = strlen(name), s = strlen(suffix);
    return n > s && strcmp(name + n - s, suffix) == 0;
}

bool store_kv_files_is_data(const char *name)
{
    return has_suffix(name, ".ldb") || has_suffix(name, ".sst") || has_suffix(name, ".log") ||
           has_suffix(name, ".raft");
}

bool store_kv_files_is_needed(const char *name)
{
    return strcmp(name, "CURRENT") == 0 || strcmp(name, STORE_KV_FILES_FORMAT) == 0 ||
           strncmp(name, "MANIFEST-", 9) == 0 || store_kv_files_is_data(name);
}

bool store_kv_files_any(const char *path, char *name, size_t name_size)
{
    DIR *dir = opendir(path);
    bool any = false;
    for (struct dirent *e; dir != NULL && !any && (e = readdir(dir)) != NULL;) {
        any = store_kv_files_is_data(e->d_name);
        snprintf(name, name_size, "%s", any ? e->d_name : "");
    }
    if (dir != NULL) {
        closedir(dir);
    }
    return any;
}

/* A compaction that was running at the close leaves a file that the manifest does not list. Both databases may reuse
 * its number, and would then write to the same file. */
static bool is_listed(const store_kv_manifest *manifest, const char *name)
{
    const uint64_t number = has_suffix(name, ".ldb") ? strtoull(name, NULL, 10) : 0;
    for (size_t i = 0; i < manifest->n && number != 0; i++) {
        if (manifest->files[i]->number == number) {
            return true;
        }
    }
    return false;
}

mesh_err store_kv_files_clone(const char *from, const char *to)
{
    DIR *dir = mesh_file_make_dirs(to) == MESH_OK ? opendir(from) : NULL;
    if (dir == NULL) {
        return mesh_file_error();
    }
    store_kv_manifest manifest = { 0 };
    mesh_err err = store_kv_manifest_update(&manifest, from);
    for (const struct dirent *e; err == MESH_OK && (e = readdir(dir)) != NULL;) {
        char source[MESH_FILE_PATH], copy[MESH_FILE_PATH];
        snprintf(source, sizeof source, "%s/%s", from, e->d_name);
        snprintf(copy, sizeof copy, "%s/%s", to, e->d_name);
        const bool is_shared = is_listed(&manifest, e->d_name) && mesh_hard_link(source, copy);
        if (!is_shared && store_kv_files_is_needed(e->d_name)) {
            err = mesh_file_copy(source, copy, 0600);
        }
    }
    store_kv_manifest_fini(&manifest);
    closedir(dir);
    return err;
}

bool store_kv_files_in_use(const char *path)
{
    char file[4096];
    snprintf(file, sizeof file, "%s/LOCK", path);
    int fd = open(file, O_RDONLY | O_CLOEXEC);
    struct flock lock = { .l_type = F_WRLCK, .l_whence = SEEK_SET };
    bool held = fd >= 0 && fcntl(fd, F_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;
    if (fd >= 0) {
        close(fd);
    }
    return held;
}

static void describe(const char *file, const store_kv_records_found *found, char *why, size_t why_size)
{
    snprintf(why, why_size, "%s: %s at offset %llu of %llu%s", file, found->reason,
             (unsigned long long)found->bad_offset, (unsigned long long)found->size,
             found->valid_after ? ", valid records follow" : ", no valid records follow");
}

/* Scans the live write-ahead logs and the manifests until it finds a corrupt one. With fatal_only, skips the manifests
 * and accepts a torn last record in the newest log. */
static bool find_bad(const char *path, bool fatal_only, char *why, size_t why_size)
{
    store_kv_files_range logs;
    struct dirent **names;
    bool bad = false;
    store_kv_files_logs(path, &logs);
    int n = scandir(path, &names, NULL, alphasort);
    for (int i = 0; i < n; i++) {
        char file[4096];
        store_kv_records_found found;
        const char *name = names[i]->d_name;
        uint64_t number = store_kv_files_log_of(name);
        bool look = number > 0 ? number >= logs.first : !fatal_only && strncmp(name, "MANIFEST-", 9) == 0;
        snprintf(file, sizeof file, "%s/%s", path, name);
        if (!bad && look && store_kv_records_scan(file, &found) == MESH_OK && found.bad &&
            (!fatal_only || !found.cut || found.valid_after || number != logs.newest)) {
            describe(file, &found, why, why_size);
            bad = true;
        }
        free(names[i]);
    }
    if (n >= 0) {
        free(names);
    }
    return bad;
}

bool store_kv_files_find_bad(const char *path, char *why, size_t why_size)
{
    return find_bad(path, false, why, why_size);
}

mesh_err store_kv_files_check(const char *path, char *why, size_t why_size)
{
    char file[4096];
    uint64_t first = manifest_log_number(path);
    snprintf(file, sizeof file, "%s/%06llu.log", path, (unsigned long long)first);
    if (first > 0 && access(file, F_OK) != 0 && errno == ENOENT) {
        snprintf(why, why_size, "%s is missing", file);
        return MESH_CORRUPT;
    }
    return find_bad(path, true, why, why_size) || find_cut_table(path, why, why_size) ? MESH_CORRUPT : MESH_OK;
}
