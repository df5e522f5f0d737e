/* Moves database files out of and into a store's directory, to replace the database or to quarantine it.
 *
 * LevelDB recognizes a database by its file CURRENT. That file is moved out first and moved in last, with syncs in
 * between, so a directory that contains CURRENT always contains all other files. */
#include "store/kv/replace/kv_move.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "mesh/os/file.h"
#include "store/kv/files/kv_files.h"
#include "store/kv/leveldb/kv_leveldb.h"

#define LEAVING "/moving-out.log"
#define ARRIVING "/moving-in.log"

static bool exists(const char *path, const char *suffix)
{
    char name[STORE_KV_PATH];
    store_kv_path_concat(name, path, suffix);
    return access(name, F_OK) == 0;
}

kv_moving store_kv_move_state(const char *path)
{
    return exists(path, ARRIVING) ? KV_ARRIVING : exists(path, LEAVING) ? KV_LEAVING : KV_STILL;
}

static mesh_err mark(const char *path, const char *suffix)
{
    char name[STORE_KV_PATH];
    store_kv_path_concat(name, path, suffix);
    int fd = open(name, O_WRONLY | O_CREAT | O_CLOEXEC, 0600); /* the marker has no content */
    return fd >= 0 && close(fd) == 0 ? mesh_file_sync_parent(name) : mesh_file_error();
}

static mesh_err delete_mark(const char *path, const char *suffix)
{
    char name[STORE_KV_PATH];
    store_kv_path_concat(name, path, suffix);
    return unlink(name) == 0 || errno == ENOENT ? MESH_OK : mesh_file_error();
}

mesh_err store_kv_move_stop(const char *path)
{
    mesh_err err = delete_mark(path, LEAVING);
    err = err == MESH_OK ? delete_mark(path, ARRIVING) : err;
    return err == MESH_OK ? mesh_file_sync(path) : err;
}

mesh_err store_kv_move_reverse(const char *path)
{
    char leaving[STORE_KV_PATH], arriving[STORE_KV_PATH];
    store_kv_path_concat(leaving, path, LEAVING);
    store_kv_path_concat(arriving, path, ARRIVING);
    return mesh_file_rename(leaving, arriving);
}

/* Returns true for lock and marker files and the disk space reserve. They belong to the store's directory, so they are
 * not moved with the database. */
static bool stays(const char *name)
{
    static const char *const names[] = { "LOCK", "LOST", "FINISHED", "RESERVE", &LEAVING[1], &ARRIVING[1] };
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        if (strcmp(name, names[i]) == 0) {
            return true;
        }
    }
    return false;
}

static mesh_err move_file(const char *from, const char *to, const char *name)
{
    char a[STORE_KV_PATH + 256], b[STORE_KV_PATH + 256];
    struct stat st;
    snprintf(a, sizeof a, "%s/%s", from, name);
    snprintf(b, sizeof b, "%s/%s", to, name);
    if (lstat(a, &st) != 0) {
        return errno == ENOENT ? MESH_OK : mesh_file_error();
    }
    return S_ISDIR(st.st_mode) || rename(a, b) == 0 ? MESH_OK : mesh_file_error();
}

static mesh_err sync_both(const char *from, const char *to)
{
    mesh_err err = mesh_file_sync(to);
    return err == MESH_OK ? mesh_file_sync(from) : err;
}

static mesh_err move_current(const char *from, const char *to)
{
    mesh_err err = move_file(from, to, "CURRENT");
    return err == MESH_OK ? sync_both(from, to) : err;
}

static mesh_err move_others(const char *from, const char *to)
{
    struct dirent **names;
    int n = scandir(from, &names, NULL, alphasort);
    mesh_err err = n < 0 ? mesh_file_error() : MESH_OK;
    for (int i = 0; i < n; i++) {
        if (err == MESH_OK && !stays(names[i]->d_name) && strcmp(names[i]->d_name, "CURRENT") != 0) {
            err = move_file(from, to, names[i]->d_name);
        }
        free(names[i]);
    }
    if (n >= 0) {
        free(names);
    }
    return err == MESH_OK ? sync_both(from, to) : err;
}

mesh_err store_kv_move_out(const char *path)
{
    char to[STORE_KV_PATH];
    store_kv_path_concat(to, path, KV_OUTGOING);
    mesh_err err = mkdir(to, 0700) == 0 || errno == EEXIST ? MESH_OK : mesh_file_error();
    err = err == MESH_OK ? mark(path, LEAVING) : err;
    err = err == MESH_OK ? move_current(path, to) : err;
    return err == MESH_OK ? move_others(path, to) : err;
}

mesh_err store_kv_move_in(const char *path, const char *from)
{
    char dir[STORE_KV_PATH], name[256];
    store_kv_path_concat(dir, path, from);
    mesh_err err = MESH_OK;
    if (store_kv_move_state(path) == KV_STILL) {
        if (store_kv_files_any(path, name, sizeof name)) {
            return MESH_CORRUPT;
        }
        err = mark(path, strcmp(from, KV_INCOMING) == 0 ? ARRIVING : LEAVING);
    }
    if (err == MESH_OK && exists(path, from)) {
        err = move_others(dir, path);
        err = err == MESH_OK ? move_current(dir, path) : err;
    }
    return err == MESH_OK ? store_kv_move_stop(path) : err;
}
