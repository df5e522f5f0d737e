/* Replaces the live database with the incoming one, which was fetched from a replica or restored from a backup. This
 * is called a switch. Every open first completes or rolls back an interrupted switch. store/kv/replace/kv_plan.c
 * chooses the steps, and store/kv/replace/kv_move.c moves the files.
 *
 * An incoming database is complete if it contains the file FINISHED. That file is removed first when the directory is
 * deleted, so a partly deleted database never looks complete.
 *
 * Older versions kept the incoming and outgoing databases next to the store's directory. Such leftovers are first moved
 * into the store's directory and then handled by the same steps. */
#include <assert.h>
#include <errno.h>
#include <ftw.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "mesh/os/file.h"
#include "store/kv/files/kv_files.h"
#include "store/kv/leveldb/kv_leveldb.h"
#include "store/kv/replace/kv_move.h"

#define FINISHED KV_INCOMING "/FINISHED"
#define BESIDE_INCOMING ".incoming"
#define BESIDE_OLD ".old"
#define DELETE_FDS 16

void store_kv_path_concat(char out[STORE_KV_PATH], const char *path, const char *suffix)
{
    int n = snprintf(out, STORE_KV_PATH, "%s%s", path, suffix);
    assert(n > 0 && n < STORE_KV_PATH);
}

static bool exists(const char *path, const char *suffix)
{
    char name[STORE_KV_PATH];
    store_kv_path_concat(name, path, suffix);
    return access(name, F_OK) == 0;
}

bool store_kv_is_finished(const char *path)
{
    return exists(path, FINISHED);
}

mesh_err store_kv_mark_finished(const char *path)
{
    char name[STORE_KV_PATH];
    store_kv_path_concat(name, path, FINISHED);
    mesh_err err = mesh_file_write(name, 0600, (mesh_slice){ 0 });
    store_kv_path_concat(name, path, KV_INCOMING);
    if (err == MESH_OK) {
        err = mesh_file_sync(name);
    }
    return err == MESH_OK ? mesh_file_sync(path) : err;
}

bool store_kv_is_half_restored(const char *path)
{
    char found[256];
    return exists(path, KV_INCOMING) && !store_kv_is_finished(path) && !exists(path, KV_OUTGOING) &&
           store_kv_move_state(path) == KV_STILL && !store_kv_files_any(path, found, sizeof found);
}

static int delete_one(const char *name, const struct stat *st, int type, struct FTW *ftw)
{
    (void)st;
    (void)type;
    (void)ftw;
    return remove(name) == 0 || errno == ENOENT ? 0 : -1;
}

/* Recursively deletes <path><suffix>, whether or not it is a directory. */
static mesh_err delete_tree(const char *path, const char *suffix)
{
    char name[STORE_KV_PATH];
    store_kv_path_concat(name, path, suffix);
    bool gone = nftw(name, delete_one, DELETE_FDS, FTW_DEPTH | FTW_PHYS) == 0 || errno == ENOENT;
    return gone ? mesh_file_sync_parent(name) : MESH_IO;
}

mesh_err store_kv_incoming_discard(const char *path)
{
    char name[STORE_KV_PATH];
    if (exists(path, BESIDE_INCOMING) && delete_tree(path, BESIDE_INCOMING) != MESH_OK) {
        return MESH_IO;
    }
    if (!exists(path, KV_INCOMING)) {
        return MESH_OK;
    }
    if (store_kv_is_finished(path)) {
        store_kv_path_concat(name, path, FINISHED);
        if (unlink(name) != 0) {
            return MESH_IO;
        }
        store_kv_path_concat(name, path, KV_INCOMING);
        mesh_err err = mesh_file_sync(name);
        if (err != MESH_OK) {
            return err;
        }
    }
    return delete_tree(path, KV_INCOMING);
}

/* ---- leftovers of older versions next to path ---- */

static mesh_err move_inside(const char *path, const char *beside, const char *inside)
{
    char from[STORE_KV_PATH], to[STORE_KV_PATH];
    if (!exists(path, beside)) {
        return MESH_OK;
    }
    store_kv_path_concat(from, path, beside);
    store_kv_path_concat(to, path, inside);
    if ((mkdir(path, 0700) != 0 && errno != EEXIST) || (exists(path, inside) && delete_tree(path, inside) != 0)) {
        return mesh_file_error();
    }
    if (rename(from, to) == 0) {
        return mesh_file_sync(path) == MESH_OK ? mesh_file_sync_parent(path) : MESH_IO;
    }
    /* The rename fails with EXDEV if `from` is on another file system. If `path` already has a database, the store does
     * not need `from`, so delete it instead of moving it. */
    return errno == EXDEV && exists(path, "/CURRENT") ? delete_tree(path, beside) : mesh_file_error();
}

/* ---- recovering an interrupted switch ---- */

static kv_places look(const char *path)
{
    return (kv_places){ .db = exists(path, "/CURRENT"),
                        .old = exists(path, KV_OUTGOING),
                        .incoming = exists(path, KV_INCOMING),
                        .finished = store_kv_is_finished(path),
                        .moving = store_kv_move_state(path) };
}

static mesh_err take_step(const char *path, kv_step step)
{
    mesh_err err;
    switch (step) {
    case KV_DROP_OLD:
        return delete_tree(path, KV_OUTGOING);
    case KV_DROP_INCOMING:
        return store_kv_incoming_discard(path);
    case KV_MOVE_OUT:
        err = store_kv_move_out(path);
        return err == MESH_OK ? store_kv_move_reverse(path) : err;
    case KV_MOVE_IN:
        return store_kv_move_in(path, KV_INCOMING);
    case KV_MOVE_BACK:
        err = store_kv_move_in(path, KV_OUTGOING);
        return err == MESH_OK ? delete_tree(path, KV_OUTGOING) : err;
    case KV_STOP_MOVING:
        return store_kv_move_stop(path);
    default:
        return MESH_OK;
    }
}

static mesh_err refuse_in_use(const char *path, char *why, size_t why_size)
{
    snprintf(why, why_size, "%s " STORE_KV_IN_USE, path);
    return MESH_IO;
}

mesh_err store_kv_settle(const char *path, char *why, size_t why_size)
{
    static const char *const what[] = {
        [KV_DROP_OLD] = "cannot delete outgoing/",
        [KV_DROP_INCOMING] = "cannot delete incoming/",
        [KV_MOVE_OUT] = "cannot move the files to outgoing/",
        [KV_MOVE_IN] = "cannot move the files from incoming/ into place",
        [KV_MOVE_BACK] = "cannot move the files back from outgoing/",
        [KV_STOP_MOVING] = "cannot delete moving-*.log",
    };
    if (exists(path, BESIDE_OLD) || exists(path, BESIDE_INCOMING)) {
        if (store_kv_files_in_use(path)) {
            return refuse_in_use(path, why, why_size);
        }
        mesh_err err = move_inside(path, BESIDE_OLD, KV_OUTGOING);
        err = err == MESH_OK ? move_inside(path, BESIDE_INCOMING, KV_INCOMING) : err;
        if (err != MESH_OK) {
            snprintf(why, why_size, "%s.old or .incoming cannot be moved into %s: %s", path, path, strerror(errno));
            return err;
        }
    }
    for (;;) {
        kv_places places = look(path);
        kv_step step = store_kv_plan_next(&places);
        if (step == KV_SETTLED) {
            return MESH_OK;
        }
        /* Do not move or delete files while another process has the database open. That process may be writing the
         * incoming database. */
        if (store_kv_files_in_use(path)) {
            return refuse_in_use(path, why, why_size);
        }
        mesh_err err = take_step(path, step);
        if (err != MESH_OK) {
            snprintf(why, why_size, "%s: %s: %s", path, what[step],
                     err == MESH_CORRUPT ? "CURRENT is missing, but other files exist" : strerror(errno));
            return err;
        }
    }
}

mesh_err store_kv_switch(const char *path, char *why, size_t why_size)
{
    char incoming[STORE_KV_PATH];
    kv_places places = look(path);
    store_kv_path_concat(incoming, path, KV_INCOMING);
    if (!places.finished) {
        snprintf(why, why_size, "%s is missing or not finished", incoming);
        return MESH_NOT_FOUND;
    }
    mesh_err err = store_kv_files_check(incoming, why, why_size);
    if (err != MESH_OK) {
        return err;
    }
    if (places.db && places.old) {
        err = delete_tree(path, KV_OUTGOING);
    }
    if (err == MESH_OK && places.db) {
        err = take_step(path, KV_MOVE_OUT);
    }
    if (err != MESH_OK) {
        snprintf(why, why_size, "%s: cannot move the files to outgoing/: %s", path, strerror(errno));
        return err;
    }
    return store_kv_settle(path, why, why_size);
}
