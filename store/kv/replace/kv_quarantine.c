/* Quarantines a corrupt or stale database by moving its files to a subdirectory, where an operator can inspect them.
 * The store then starts empty and recovers its rows from another replica.
 *
 * A crash during the move must not leave an empty directory that looks like a first start. The marker file LOST is
 * therefore made durable before any file moves. After such a crash, the next open moves the files back and finds the
 * same bad database, so the quarantine starts over. */
#include <assert.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "mesh/base/num.h"
#include "mesh/os/file.h"
#include "store/kv/leveldb/kv_leveldb.h"
#include "store/kv/replace/kv_move.h"

#define LOST "/LOST"
/* A second marker next to the directory, which remains if the directory is emptied. */
#define LOST_BESIDE ".lost"
#define QUARANTINE "quarantine-"
#define SAME_STAMP_MAX 10

/* Counts the directory entries that start with prefix. Skips names that end in ".old", because <name>.old holds extra
 * files that were quarantined together with <name>, and the pair counts as one database. */
static size_t count_names(const char *dir_name, const char *prefix)
{
    size_t n = 0;
    DIR *dir = opendir(dir_name);
    for (const struct dirent *e; dir != NULL && (e = readdir(dir)) != NULL;) {
        size_t size = strlen(e->d_name);
        n += strncmp(e->d_name, prefix, strlen(prefix)) == 0 &&
             strcmp(e->d_name + size - mesh_min(size, 4), ".old") != 0;
    }
    if (dir != NULL) {
        closedir(dir);
    }
    return n;
}

/* Counts the quarantined databases. They are subdirectories of `path`, but older versions put them in its parent
 * directory, so both places are searched. */
size_t store_kv_quarantines(const char *path)
{
    char parent[STORE_KV_PATH], prefix[STORE_KV_PATH];
    store_kv_path_concat(parent, path, "");
    char *slash = strrchr(parent, '/');
    store_kv_path_concat(prefix, slash != NULL ? slash + 1 : path, "." QUARANTINE);
    if (slash != NULL) {
        slash[slash == parent] = '\0';
    }
    return count_names(path, QUARANTINE) + count_names(slash != NULL ? parent : ".", prefix);
}

static mesh_err mark_lost(const char *path)
{
    char name[STORE_KV_PATH];
    store_kv_path_concat(name, path, LOST_BESIDE);
    mesh_err beside = mesh_file_write(name, 0600, (mesh_slice){ 0 });
    (void)beside; /* best effort: the parent directory may not be writable */
    store_kv_path_concat(name, path, LOST);
    return mesh_file_write(name, 0600, (mesh_slice){ 0 });
}

/* Finds an unused name: <path>/quarantine-<stamp>, with the suffix -1, -2 ... if necessary. */
static bool choose_name(const char *path, const char *stamp, char name[STORE_KV_PATH])
{
    for (int i = 0; i < SAME_STAMP_MAX; i++) {
        char number[16] = "";
        if (i > 0) {
            snprintf(number, sizeof number, "-%d", i);
        }
        int n = snprintf(name, STORE_KV_PATH, "%s/" QUARANTINE "%s%s", path, stamp, number);
        if (n <= 0 || (size_t)n + sizeof ".old" > STORE_KV_PATH) {
            return false;
        }
        if (access(name, F_OK) != 0) {
            return true;
        }
    }
    return false;
}

/* Renames <path>/outgoing to `to`, if it exists. */
static mesh_err keep_outgoing(const char *path, const char *to)
{
    char outgoing[STORE_KV_PATH];
    store_kv_path_concat(outgoing, path, KV_OUTGOING);
    mesh_err err = mesh_file_rename(outgoing, to);
    return err == MESH_NOT_FOUND ? MESH_OK : err;
}

mesh_err store_kv_quarantine(const char *path, const char *stamp, char *kept, size_t kept_size)
{
    char name[STORE_KV_PATH], old_name[STORE_KV_PATH + sizeof ".old"];
    if (store_kv_quarantines(path) >= STORE_QUARANTINES_MAX) {
        return MESH_FULL;
    }
    if (!choose_name(path, stamp, name)) {
        return MESH_IO;
    }
    mesh_err err = mark_lost(path);
    if (err == MESH_OK) {
        err = store_kv_incoming_discard(path);
    }
    /* An interrupted replacement of the database (store/kv/replace/kv_switch.c) can leave old files in <path>/outgoing.
     * Keep them as <name>.old. */
    if (err == MESH_OK) {
        snprintf(old_name, sizeof old_name, "%s.old", name);
        err = keep_outgoing(path, old_name);
    }
    if (err == MESH_OK) {
        err = store_kv_move_out(path);
    }
    if (err == MESH_OK) {
        err = keep_outgoing(path, name);
    }
    if (err == MESH_OK) {
        err = store_kv_move_stop(path);
        snprintf(kept, kept_size, "%s", name);
    }
    return err;
}

static bool exists(const char *path, const char *suffix)
{
    char name[STORE_KV_PATH];
    store_kv_path_concat(name, path, suffix);
    return access(name, F_OK) == 0;
}

bool store_kv_is_lost(const char *path)
{
    return exists(path, LOST) || exists(path, LOST_BESIDE);
}

static mesh_err unmark(const char *path, const char *suffix)
{
    char name[STORE_KV_PATH];
    store_kv_path_concat(name, path, suffix);
    return unlink(name) == 0 ? mesh_file_sync_parent(name) : errno == ENOENT ? MESH_OK : MESH_IO;
}

mesh_err store_kv_clear_lost(const char *path)
{
    mesh_err err = unmark(path, LOST_BESIDE);
    return err == MESH_OK ? unmark(path, LOST) : err;
}
