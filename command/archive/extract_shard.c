/* Replays a shard up to the cut. It then replays the rest on a copy, because only applying a request shows whether it
 * has removed anything. */
#include "command/archive/extract_shard.h"

#include <dirent.h>
#include <errno.h>
#include <unistd.h>

#include "command/archive/undone.h"
#include "command/backup/backup_files.h"
#include "command/backup/contents.h"
#include "mesh/permission.h"
#include "mesh/utf8.h"
#include "store/kv/kv_files.h"

char *cmd_extract_shard_file(char out[STORE_BACKUP_PATH], const char *dir, const char *kind, size_t shard)
{
    return cmd_contents_path(out, "%s/%s-%zu", dir, kind, shard);
}

static mesh_err failed(cmd_storage *storage, const char *path)
{
    return cmd_storage_fail(storage, MESH_CLOSED, "%s: %s", path, mesh_permission_strerror(path));
}

/* Returns in *next_p the first step that has not been applied completely. The times in the entries count only after
 * the last object from before the cut, so that a clock that was once wrong does not end the replay early. */
static mesh_err replay_to_cut(const cmd_extract_shard *shard, cmd_rebuild *r, uint64_t cut_ms, size_t *next_p)
{
    const cmd_catalog_path *path = &shard->path;
    size_t whole = path->n_steps;
    while (cut_ms != 0 && whole > 0 && path->steps[whole - 1].through_ms > cut_ms) {
        whole--;
    }
    mesh_err err = MESH_OK;
    for (*next_p = 0; *next_p < path->n_steps; ++*next_p, shard->result->objects_read++) {
        r->replay.until_ms = *next_p >= whole ? cut_ms : 0;
        if ((err = cmd_rebuild_apply(r, &path->steps[*next_p])) != MESH_OK) {
            break;
        }
    }
    shard->result->good_ms = cmd_catalog_reach(shard->base, path, *next_p);
    const bool is_past_cut = cmd_storage_is_damage(err) && cut_ms != 0 && shard->result->good_ms >= cut_ms;
    return err == MESH_AGAIN || is_past_cut ? MESH_OK : err;
}

static mesh_err save_changes(cmd_rebuild *r, uint32_t shard)
{
    char path[STORE_BACKUP_PATH];
    size_t n;
    const store_replay_change *changes = store_replay_changes(&r->replay, &n);
    cmd_extract_shard_file(path, r->dir, CMD_EXTRACT_CHANGES, shard);
    return mesh_file_write(path, 0600, (mesh_slice){ (const uint8_t *)changes, n * sizeof *changes }) == MESH_OK
               ? MESH_OK
               : failed(r->storage, path);
}

/* Table files never change, so the copy shares them. */
static bool copy_database(const char *from, const char *to)
{
    char source[MESH_FILE_PATH], copy[MESH_FILE_PATH];
    DIR *dir = mesh_file_make_dirs(to) == MESH_OK ? opendir(from) : NULL;
    bool ok = dir != NULL;
    for (const struct dirent *entry; ok && (entry = readdir(dir)) != NULL;) {
        cmd_contents_path(source, "%s/%s", from, entry->d_name);
        cmd_contents_path(copy, "%s/%s", to, entry->d_name);
        ok = !store_kv_files_is_needed(entry->d_name) ||
             (strstr(entry->d_name, ".ldb") != NULL && link(source, copy) == 0) ||
             mesh_file_copy(source, copy, 0600) == MESH_OK;
    }
    if (dir != NULL) {
        (void)closedir(dir);
    }
    return ok;
}

static mesh_err replay_rest(const cmd_extract_shard *shard, cmd_rebuild *restored, cmd_rebuild *later, size_t next,
                            FILE *out)
{
    mesh_err err = cmd_rebuild_open(restored, shard->base->id.shard);
    err = err == MESH_OK ? cmd_rebuild_open(later, shard->base->id.shard) : err;
    cmd_undone undone = { .restored = restored->replay.fsm, .later = later->replay.fsm, .out = out };
    later->replay.answered = cmd_undone_note;
    later->replay.arg = &undone;
    for (; next < shard->path.n_steps && err == MESH_OK; next++, shard->result->objects_read++) {
        err = cmd_rebuild_apply(later, &shard->path.steps[next]);
    }
    if (cmd_storage_is_damage(err) || (err == MESH_OK && shard->path.damage[0] != '\0')) {
        fprintf(stderr, "parley: warning: %s, so " CMD_UNDONE_FILE " lacks the removals after it\n",
                err != MESH_OK ? cmd_storage_why(later->storage) : shard->path.damage);
        err = MESH_OK;
    }
    const mesh_err closed = cmd_rebuild_close(later);
    const mesh_err restored_closed = cmd_rebuild_close(restored);
    return err != MESH_OK ? err : closed != MESH_OK ? closed : restored_closed;
}

static mesh_err list_undone(const cmd_extract_shard *shard, cmd_rebuild *restored, size_t next)
{
    char path[STORE_BACKUP_PATH], scratch[STORE_BACKUP_PATH], from[STORE_BACKUP_PATH], to[STORE_BACKUP_PATH];
    const uint32_t number = shard->base->id.shard;
    cmd_extract_shard_file(scratch, restored->dir, "later", number);
    FILE *out = fopen(cmd_extract_shard_file(path, restored->dir, CMD_EXTRACT_UNDONE, number), "we");
    if (out == NULL) {
        return failed(restored->storage, path);
    }
    mesh_err err = MESH_OK;
    if (next < shard->path.n_steps || shard->path.damage[0] != '\0') {
        cmd_rebuild later = { .storage = restored->storage, .conf = restored->conf, .dir = scratch };
        const bool is_copied =
            cmd_backup_files_remove(scratch) &&
            copy_database(store_backup_path(from, restored->dir, number), store_backup_path(to, scratch, number));
        err = is_copied ? replay_rest(shard, restored, &later, next, out) : failed(restored->storage, scratch);
        (void)cmd_backup_files_remove(scratch);
    }
    return (ferror(out) | fclose(out)) != 0 && err == MESH_OK ? failed(restored->storage, path) : err;
}

void cmd_extract_shard_run(const cmd_extract_shard *shard, cmd_storage *storage, const mesh_conf *conf, const char *dir,
                           uint64_t cut_ms)
{
    cmd_extract_result *result = shard->result;
    const uint32_t number = shard->base->id.shard;
    cmd_rebuild r = { .storage = storage, .conf = conf, .dir = dir, .parts_loaded = &result->objects_read };
    size_t next = 0;
    mesh_err err = cmd_rebuild_load(&r, shard->base);
    result->is_base_damaged = cmd_storage_is_damage(err);
    err = err == MESH_OK ? replay_to_cut(shard, &r, cut_ms, &next) : err;
    err = err == MESH_OK ? save_changes(&r, number) : err;
    const mesh_err closed = cmd_rebuild_close(&r);
    err = err == MESH_OK ? closed : err;
    err = err == MESH_OK ? list_undone(shard, &r, next) : err;
    mesh_utf8_format(result->why, sizeof result->why, "%s", cmd_storage_why(storage));
    if (err == MESH_OK &&
        store_backup_read(dir, number, &result->summary, result->why, sizeof result->why) != MESH_OK) {
        err = MESH_CLOSED;
    }
    result->err = err;
}
